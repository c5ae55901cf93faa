import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { IncomingDatabase } from "./incoming-database.ts";

function receiving(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), "incoming-"));
  const database = new IncomingDatabase(directory);
  t.after(() => database.drop().then(() => rmSync(directory, { recursive: true })));
  const write = (bytes: Uint8Array) => new Promise<void>((resolve) => database.write(bytes, resolve));
  return { directory, database, write };
}

test("snapshot chunks that arrive during a write are written in order", async (t) => {
  const { directory, database, write } = receiving(t);
  const chunks = Array.from({ length: 3000 }, (_, i) => randomBytes(i % 50));
  const writes = [];
  for (const [i, chunk] of chunks.entries()) {
    writes.push(write(chunk));
    if (i % 1300 === 0) await new Promise(setImmediate);
  }
  await Promise.all(writes);
  assert.equal(database.waitingBytes, 0);
  assert.deepEqual(readFileSync(join(directory, readdirSync(directory)[0]!)), Buffer.concat(chunks));
});

for (const [method, bytes] of [
  ["writev", 1],
  ["datasync", 32 * 1024 * 1024],
] as const)
  test(`a database is not kept after a failed ${method}`, async (t) => {
    const { directory, database, write } = receiving(t);
    const handle = await open(directory);
    t.mock.method(Object.getPrototypeOf(handle), method, () => Promise.reject(new Error("EIO")), {
      times: 1,
    });
    await handle.close();
    await write(new Uint8Array(bytes));
    await write(new Uint8Array(1));
    assert.equal(database.waitingBytes, 0);
    await assert.rejects(database.keep(1), /EIO/);
  });
