/**
 * Standard output for commands that must go on while nobody reads it. Node blocks the whole process
 * when it writes to a stopped terminal, or to a full pipe that a child process has inherited.
 */

import { write } from "node:fs";

let previous = Promise.resolve();

/**
 * Resolves when the bytes have been written, after those of earlier calls, or the write has failed.
 * `hasChildren`: whether the command runs programs that share its output.
 */
export function writeInBackground(bytes: Uint8Array, hasChildren = false): Promise<void> {
  const { stdout } = process;
  const mayBlock = (hasChildren || stdout.isTTY) && process.platform !== "win32";
  previous = previous.then(async () => {
    const written = mayBlock ? await writeInThread(bytes) : 0;
    // The stream waits for a descriptor that does not block, and reports errors.
    if (written < bytes.length)
      await new Promise((resolve) => stdout.write(bytes.subarray(written), resolve));
  });
  return previous;
}

function writeInThread(bytes: Uint8Array): Promise<number> {
  return new Promise((resolve) => write(1, bytes, (error, written) => resolve(error ? 0 : written)));
}
