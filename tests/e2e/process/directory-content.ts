/** Reads the contents of a directory, so that a test can detect changes. */

import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** Names and contents of all files, without the unused end of the log. */
export function contentOf(dir: string): Record<string, string> {
  const content: Record<string, string> = {};
  for (const name of readdirSync(dir, { recursive: true }).map(String)) {
    const path = join(dir, name);
    if (statSync(path).isFile())
      content[name] = readFileSync(path)
        .subarray(0, 1 << 20)
        .toString("latin1");
  }
  return content;
}
