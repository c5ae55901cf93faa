/** Tests readers that do not read, such as a pipe that nobody empties. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { drainOutputs, FdOutput } from "./fd-output.ts";

const dir = mkdtempSync(join(tmpdir(), "etcd-output-"));
after(() => rmSync(dir, { recursive: true }));

const BACKLOG_BYTES = 10_000;

/**
 * Opens both ends of a pipe. A writer waits or gets an error if it is full, depending on `flags`.
 */
function pipe(name: string, flags: number): { readonly fd: number; read(): string } {
  const path = join(dir, name);
  execFileSync("mkfifo", [path]);
  const reader = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const fd = openSync(path, constants.O_RDWR | flags);
  after(() => [reader, fd].forEach(closeSync));
  return { fd, read: () => readAll(reader) };
}

function readAll(fd: number): string {
  const bytes = Buffer.alloc(1024 * 1024);
  let length = 0;
  try {
    for (;;) length += readSync(fd, bytes, length, bytes.length - length, null);
  } catch {
    return bytes.toString("utf8", 0, length); // The pipe is empty.
  }
}

for (const [name, flags] of [
  ["waits", 0],
  ["says that it is full", constants.O_NONBLOCK],
] as const)
  describe(`a full pipe that ${name}`, () => {
    test("a full pipe does not block, and log lines beyond the limit are dropped, counted and reported", () => {
      const { fd, read } = pipe(name.replaceAll(" ", "-"), flags);
      const droppedLine = (count: number) => `dropped ${count}\n`;
      const output = new FdOutput(fd, { droppedLine, backlogBytesMax: BACKLOG_BYTES });
      const lines = Array.from({ length: 2000 }, (_, i) => `${String(i).padStart(99)}\n`);
      for (const line of lines) output.write(line);
      let text = read();
      for (let chunk = text; chunk !== ""; text += chunk) {
        output.drain();
        chunk = read();
      }
      output.write("last\n");
      drainOutputs();
      text += read();
      const kept = text.indexOf("dropped") / 100;
      assert.ok(kept >= BACKLOG_BYTES / 100 && kept < lines.length, String(kept));
      assert.equal(text, `${lines.slice(0, kept).join("")}dropped ${lines.length - kept}\nlast\n`);
    });
  });
