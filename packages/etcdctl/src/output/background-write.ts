/**
 * Output for commands that must go on while nobody reads it. Node blocks the whole process
 * when it writes to a stopped terminal, or to a full pipe that a child process has inherited.
 */

import { write } from "node:fs";

/** The last write to each stream. */
const previous = { stdout: Promise.resolve(), stderr: Promise.resolve() };

/**
 * Resolves when the bytes have been written, after those of earlier calls, or the write has failed.
 * `hasChildren`: whether the command runs programs that share its output.
 */
export function writeInBackground(
  bytes: Uint8Array,
  hasChildren = false,
  name: keyof typeof previous = "stdout",
): Promise<void> {
  const stream = process[name];
  const mayBlock = (hasChildren || stream.isTTY) && process.platform !== "win32";
  previous[name] = previous[name].then(async () => {
    const written = mayBlock ? await writeInThread(stream.fd, bytes) : 0;
    // The stream waits for a descriptor that does not block, and reports errors.
    if (written < bytes.length)
      await new Promise((resolve) => stream.write(bytes.subarray(written), resolve));
  });
  return previous[name];
}

function writeInThread(fd: number, bytes: Uint8Array): Promise<number> {
  return new Promise((resolve) => write(fd, bytes, (error, written) => resolve(error ? 0 : written)));
}
