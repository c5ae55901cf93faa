import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { type LogFields, SILENT_LOGGER } from "@etcd-ts/base";
import { AuditFile, type AuditFileOptions } from "./audit-file.ts";

const ROTATION = { maxsize: 1, maxage: 0, maxbackups: 0, localtime: false, compress: false };

let directory: string;
let logged: string[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "etcd-ts-audit-"));
  logged = [];
});
afterEach(() => {
  rmSync(directory, { recursive: true });
});

function open(options: Partial<AuditFileOptions> = {}): AuditFile {
  const note = (_place: string, message: string, fields?: LogFields) =>
    logged.push(`${message} ${fields?.["lost-lines"] ?? fields?.reason}`);
  return new AuditFile({
    path: join(directory, "audit.log"),
    rotation: ROTATION,
    log: { ...SILENT_LOGGER, error: note, warn: note },
    lostLine: (count) => `lost ${count}\n`,
    onFailure: assert.fail,
    ...options,
  });
}

test("audit lines are written in order across rotated files, and flushed on close", async () => {
  const file = open();
  const expected = Array.from({ length: 30_000 }, (_, i) => `line ${i} ${"x".repeat(80)}\n`);
  for (const line of expected) file.write(line);
  await file.close();
  const names = readdirSync(directory).sort();
  assert.ok(names.length > 1);
  for (const name of names) {
    const { size, mode } = statSync(join(directory, name));
    assert.ok(size <= 1024 * 1024);
    assert.equal(mode & 0o777, 0o600);
  }
  // The names of old files sort by time, and before the current one.
  assert.equal(names.map((name) => readFileSync(join(directory, name), "utf8")).join(""), expected.join(""));
  assert.deepEqual(logged, []);
});

test("audit lines beyond the queue limit are dropped, and both logs report how many", async () => {
  const file = open({ backlogMax: 300_000 });
  const line = `${"x".repeat(99)}\n`;
  // All in one turn, so that the thread cannot respond in between.
  for (let i = 0; i < 10_000; i++) file.write(line);
  await file.close();
  const written = readFileSync(join(directory, "audit.log"), "utf8").split("\n").slice(0, -1);
  const lost = Number(written.pop()!.slice("lost ".length));
  assert.ok(lost > 0);
  assert.equal(written.length + lost, 10_000);
  assert.deepEqual(logged, [
    "dropped audit log lines the disk is too slow",
    `resumed writing the audit log ${lost}`,
  ]);
});

test("a failing disk drops audit lines and does not stop the server", {
  skip: !hasFullDevice(),
}, async () => {
  symlinkSync("/dev/full", join(directory, "audit.log"));
  const file = open();
  file.write("a line\n");
  await file.close();
  assert.deepEqual(logged, ["dropped audit log lines write failed"]);
});

function hasFullDevice(): boolean {
  return statSync("/dev/full", { throwIfNoEntry: false }) !== undefined;
}
