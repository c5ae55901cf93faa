import assert from "node:assert/strict";
import { totalmem } from "node:os";
import { test } from "node:test";
import {
  bufferBytesOf,
  clientBytesOf,
  logBytesOf,
  memoryOfProcess,
  valueBytesOf,
} from "./real-memory-limits.ts";

const MB = 1024 * 1024;

test("the value cache size is the flag, or half of the remaining memory up to 2 GiB", () => {
  assert.equal(valueBytesOf(100, 512 * MB), 100 * MB);
  assert.equal(valueBytesOf(0, 512 * MB), 64 * MB);
  assert.equal(valueBytesOf(0, 16_384 * MB), 2048 * MB);
  assert.equal(valueBytesOf(8000, 16_384 * MB), 8000 * MB);
  assert.equal(valueBytesOf(0, 128 * MB), 2 * MB);
});

test("buffers shrink with the memory limit", () => {
  const megabytes = [64, 128, 512, 65_536].map((limit) => bufferBytesOf(limit * MB) / MB);
  assert.deepEqual(megabytes, [2, 2, 50, 256]);
});

test("the client memory budget is the flag, or an eighth of the memory within bounds", () => {
  assert.equal(clientBytesOf(2000, 512 * MB), 2000 * MB);
  assert.equal(clientBytesOf(0, 128 * MB), 16 * MB);
  assert.equal(clientBytesOf(0, 256 * MB), 64 * MB);
  assert.equal(clientBytesOf(0, 2048 * MB), 256 * MB);
  assert.equal(clientBytesOf(0, 65_536 * MB), 1024 * MB);
});

test("the retained log follows the memory without an upper bound", () => {
  const megabytes = [128, 512, 2048, 9216].map((memory) => logBytesOf(memory * MB) / MB);
  assert.deepEqual(megabytes, [2, 50, 256, 2048]);
});

test("the memory limit of a process never exceeds the machine's memory", () => {
  assert.ok(memoryOfProcess() > 0 && memoryOfProcess() <= totalmem());
});
