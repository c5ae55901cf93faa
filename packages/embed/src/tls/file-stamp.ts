/** Identifies the state of a file, so that a change can be detected without reading it. */

import { statSync } from "node:fs";

export function fileStamp(path: string): string {
  const stat = statSync(path, { throwIfNoEntry: false });
  return stat === undefined ? "none" : `${stat.ino}-${stat.mtimeMs}-${stat.size}`;
}
