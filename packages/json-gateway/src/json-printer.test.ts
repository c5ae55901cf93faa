import assert from "node:assert/strict";
import { test } from "node:test";
import { createKeyValue, createResponseHeader, encodeKeyValue, encodeRangeResponse } from "@etcd-ts/proto";
import fc from "fast-check";
import { JsonPrinter } from "./json-printer.ts";
import { CHUNK_CHARACTERS } from "./limits.ts";
import { messagePlan } from "./message-plan.ts";

const plan = messagePlan("etcdserverpb.RangeResponse");

interface Shown {
  kvs: { key: string; value: string | { base64: string } }[];
  count: string;
}

function rangeOf(values: readonly Uint8Array[]): Buffer {
  const kvs = values.map((value, i) => encodeKeyValue(createKeyValue({ key: Buffer.from(`k${i}`), value })));
  const header = createResponseHeader({ clusterId: 2n ** 63n, revision: 2 ** 50 });
  return Buffer.from(encodeRangeResponse({ header, kvs, more: false, count: kvs.length }));
}

function print(parts: readonly Uint8Array[], textMode = false): string[] {
  const printer = new JsonPrinter({ plan, textMode, htmlSafe: false, before: "<", after: ">" }, parts);
  const chunks: string[] = [];
  while (!printer.isDone) chunks.push(printer.next());
  assert.equal(printer.heldBytes, 0);
  return chunks;
}

function shown(chunks: readonly string[]): Shown {
  const text = chunks.join("");
  assert.match(text.slice(0, 2) + text.slice(-2), /^<\{\}>$/);
  return JSON.parse(text.slice(1, -1));
}

test("a long response comes in chunks of bounded length", () => {
  const values = [Buffer.alloc(1_000_000, 1), Buffer.alloc(0), Buffer.alloc(49_153, 2), Buffer.alloc(5, 3)];
  const chunks = print([rangeOf(values)]);
  assert.ok(chunks.length > 15);
  for (const chunk of chunks) assert.ok(chunk.length < 2.1 * CHUNK_CHARACTERS);
  const { kvs, count } = shown(chunks);
  assert.equal(count, "4");
  assert.deepEqual(
    kvs.map(({ value }) => value ?? ""),
    values.map((value) => value.toString("base64")),
  );
});

test("long text is not split within a character", () => {
  const text = `a${"日本 \n😀".repeat(40_000)}`;
  const chunks = print([rangeOf([Buffer.from(text), Buffer.alloc(100_000, 0xff)])], true);
  assert.ok(chunks.length > 3);
  const { kvs } = shown(chunks);
  assert.equal(kvs[0]?.value, text);
  assert.deepEqual(kvs[1]?.value, { base64: Buffer.alloc(100_000, 0xff).toString("base64") });
});

test("the output does not depend on how the response is chunked", () => {
  const response = rangeOf([Buffer.from("one"), Buffer.alloc(300, 7), Buffer.from("three")]);
  const whole = print([response]);
  const cuts = fc.array(fc.integer({ min: 0, max: response.length }), { maxLength: 8 });
  fc.assert(
    fc.property(cuts, (places) => {
      const ends = [...places.sort((a, b) => a - b), response.length];
      const parts = ends.map((end, i) => response.subarray(ends[i - 1] ?? 0, end));
      assert.deepEqual(print(parts), whole);
    }),
  );
});
