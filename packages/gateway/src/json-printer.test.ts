import assert from "node:assert/strict";
import { test } from "node:test";
import { createKeyValue, createResponseHeader, encodeKeyValue, encodeRangeResponse } from "@etcd-ts/proto";
import fc from "fast-check";
import { JsonPrinter } from "./json-printer.ts";
import { PIECE_CHARACTERS } from "./limits.ts";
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
  const pieces: string[] = [];
  while (!printer.isDone) pieces.push(printer.next());
  assert.equal(printer.heldBytes, 0);
  return pieces;
}

function shown(pieces: readonly string[]): Shown {
  const text = pieces.join("");
  assert.match(text.slice(0, 2) + text.slice(-2), /^<\{\}>$/);
  return JSON.parse(text.slice(1, -1));
}

test("a long answer comes in pieces of bounded length", () => {
  const values = [Buffer.alloc(1_000_000, 1), Buffer.alloc(0), Buffer.alloc(49_153, 2), Buffer.alloc(5, 3)];
  const pieces = print([rangeOf(values)]);
  assert.ok(pieces.length > 15);
  for (const piece of pieces) assert.ok(piece.length < 2.1 * PIECE_CHARACTERS);
  const { kvs, count } = shown(pieces);
  assert.equal(count, "4");
  assert.deepEqual(
    kvs.map(({ value }) => value ?? ""),
    values.map((value) => value.toString("base64")),
  );
});

test("long text is not cut within a character", () => {
  const text = `a${"日本 \n😀".repeat(40_000)}`;
  const pieces = print([rangeOf([Buffer.from(text), Buffer.alloc(100_000, 0xff)])], true);
  assert.ok(pieces.length > 3);
  const { kvs } = shown(pieces);
  assert.equal(kvs[0]?.value, text);
  assert.deepEqual(kvs[1]?.value, { base64: Buffer.alloc(100_000, 0xff).toString("base64") });
});

test("it does not matter in which parts the answer lies", () => {
  const answer = rangeOf([Buffer.from("one"), Buffer.alloc(300, 7), Buffer.from("three")]);
  const whole = print([answer]);
  const cuts = fc.array(fc.integer({ min: 0, max: answer.length }), { maxLength: 8 });
  fc.assert(
    fc.property(cuts, (places) => {
      const ends = [...places.sort((a, b) => a - b), answer.length];
      const parts = ends.map((end, i) => answer.subarray(ends[i - 1] ?? 0, end));
      assert.deepEqual(print(parts), whole);
    }),
  );
});
