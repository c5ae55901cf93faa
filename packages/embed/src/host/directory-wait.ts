/**
 * Waits while another process has the data directory locked, for as long as it takes. It is logged
 * at once, and after ten seconds with the original's line. Everything that was read from the
 * directory before must be read again.
 */

import type { StartLines } from "./start-lines.ts";

const TELL_AGAIN_MS = 10_000;

export class DirectoryWait {
  hasWaited = false;
  private readonly lines: StartLines;
  private readonly path: string;
  private timer: NodeJS.Timeout | undefined;

  /** `path` is that of the database, whose lock protects the whole directory. */
  constructor(lines: StartLines, path: string) {
    this.lines = lines;
    this.path = path;
  }

  begin(): void {
    this.hasWaited = true;
    this.lines.directoryInUse(this.path);
    const beganAtMs = performance.now();
    const tell = () => this.lines.directoryStillInUse(this.path, performance.now() - beganAtMs);
    this.timer = setTimeout(tell, TELL_AGAIN_MS);
  }

  end(): void {
    clearTimeout(this.timer);
  }
}
