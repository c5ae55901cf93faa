import assert from "node:assert/strict";
import { test } from "node:test";
import { decodePutRequest } from "@etcd-ts/proto";
import fc from "fast-check";
import { messagePlan } from "./message-plan.ts";
import { type RequestOutcome, RequestReader, readRequest } from "./request-reader.ts";

const MESSAGE_BYTES_MAX = 10_000;

const formOf = (type: string, textMode = false) => ({
  plan: messagePlan(`etcdserverpb.${type}`),
  textMode,
  messageBytesMax: MESSAGE_BYTES_MAX,
});

function rejection(outcome: RequestOutcome): string {
  assert.ok(outcome.kind === "rejected");
  return `${outcome.status.code} ${outcome.status.message}`;
}

/** Reads an endless input. Returns the largest memory in use, and how much was read. */
function readEndless(type: string, start: string, more: string) {
  const reader = new RequestReader(formOf(type));
  const chunk = Buffer.from(more);
  reader.read(Buffer.from(start), 0);
  let heldBytes = 0;
  let readBytes = 0;
  for (; !reader.isDone && readBytes < 1e7; readBytes += chunk.length) {
    reader.read(chunk, 0);
    heldBytes = Math.max(heldBytes, reader.heldBytes);
  }
  return { heldBytes, readBytes, rejected: rejection(reader.end()) };
}

test("a value of the maximum message size is accepted in all forms of base64", () => {
  const value = Buffer.alloc(MESSAGE_BYTES_MAX - 6, 0xff);
  const base64 = value.toString("base64");
  for (const text of [
    base64,
    base64.replaceAll("=", ""),
    value.toString("base64url"),
    base64.replaceAll("/", "\\/"),
    base64.replaceAll("/", "\\u002f").slice(0, 24_000),
  ]) {
    const outcome = readRequest(Buffer.from(`{"key":"YQ","value":"${text}"}`), formOf("PutRequest"));
    assert.ok(outcome.kind === "request", text.slice(0, 20));
    const put = decodePutRequest(outcome.message);
    assert.ok(value.subarray(0, put.value.length).equals(put.value) && put.value.length > 2900);
  }
});

test("an oversized message is rejected with its size, however large", () => {
  for (const bytes of [MESSAGE_BYTES_MAX - 5, 29_000, 200_000]) {
    const value = Buffer.alloc(bytes, 0xff).toString("base64");
    const size = 3 + 1 + (bytes < 16_384 ? 2 : 3) + bytes;
    const text = `8 grpc: received message larger than max (${size} vs. ${MESSAGE_BYTES_MAX})`;
    const body = `{"key":"YQ==","value":"${value}"}`;
    assert.equal(rejection(readRequest(Buffer.from(body), formOf("PutRequest"))), text);
    const escaped = body.replaceAll("/", "\\/");
    assert.equal(rejection(readRequest(Buffer.from(escaped), formOf("PutRequest"))), text);
  }
});

test("endless JSON is rejected with little buffering", () => {
  const cases = {
    string: readEndless("WatchRequest", '{"create_request":{"key":"', "A".repeat(1000)),
    unknown: readEndless("PutRequest", '{"x":"', "A".repeat(1000)),
    space: readEndless("PutRequest", "", " ".repeat(1000)),
    number: readEndless("RangeRequest", '{"limit":1', "0".repeat(1000)),
    list: readEndless("TxnRequest", '{"success":[{}', ",{}".repeat(300)),
    name: readEndless("RangeRequest", '{"', "a".repeat(1000)),
  };
  for (const [name, { heldBytes, readBytes, rejected }] of Object.entries(cases)) {
    assert.ok(heldBytes <= 10 * MESSAGE_BYTES_MAX, `${name} holds ${heldBytes} bytes`);
    assert.ok(readBytes <= 33 * MESSAGE_BYTES_MAX, `${name} reads ${readBytes} bytes`);
    assert.match(rejected, /^8 (grpc: received message larger than max|http: request body too large)/, name);
  }
});

test("overlong numbers are rejected without being evaluated", () => {
  for (const limit of [`${"9".repeat(7e6)}`, `"${"9".repeat(7e6)}"`, `1${"0".repeat(5000)}e-5000`]) {
    const form = { ...formOf("RangeRequest"), messageBytesMax: 2 ** 21 };
    const text = rejection(readRequest(Buffer.from(`{"limit":${limit}}`), form));
    assert.match(text, /^3 proto: \(line 1:10\): invalid value for int64 field limit: ["\d]\d*\.\.\.$/);
    assert.ok(text.length < 1200);
  }
});

test("nested messages have the right lengths, at any depth", () => {
  const nest = (depth: number) => `${'{"success":[{"request_txn":'.repeat(depth)}{}${"}]}".repeat(depth)}`;
  const form = formOf("TxnRequest");
  let expected: Buffer = Buffer.alloc(0);
  for (let depth = 1; depth <= 1500; depth++) {
    expected = lengthDelimited(0x12, lengthDelimited(0x22, expected));
    if (depth > 3 && depth % 500 !== 0) continue;
    const outcome = readRequest(Buffer.from(nest(depth)), form);
    assert.ok(outcome.kind === "request" && outcome.message.equals(expected), `depth ${depth}`);
  }
});

function lengthDelimited(tag: number, bytes: Buffer): Buffer {
  const head = [tag];
  let rest = bytes.length;
  for (; rest > 0x7f; rest >>>= 7) head.push((rest & 0x7f) | 0x80);
  return Buffer.concat([Buffer.from([...head, rest]), bytes]);
}

/** Similar enough to requests that many of them are valid. */
const nearlyRequest = fc
  .array(
    fc.constantFrom(
      ...'{ } [ ] , : " \\ 1 -0.5 1e2 null true'.split(" "),
      ...['"key":', '"value":', '"limit":', '"success":', '"request_put":', '"compare":', '"sort_order":'],
      ...[
        '"YQ=="',
        '"YWI"',
        '"-_8"',
        '"DESCEND"',
        '"\\u0059Q"',
        '"\\ud800"',
        '"日本"',
        "\n",
        '{"key":"YQ=="}',
      ],
    ),
    { maxLength: 20 },
  )
  .map((parts) => parts.join(""));

test("JSON request parsing does not depend on chunk boundaries", () => {
  const type = fc.constantFrom("RangeRequest", "PutRequest", "TxnRequest", "WatchRequest");
  const text = fc.oneof(
    nearlyRequest,
    nearlyRequest.map((inner) => `{"success":[${inner}]}`),
  );
  fc.assert(
    fc.property(type, text, fc.boolean(), fc.integer({ min: 1, max: 9 }), (name, json, textMode, bytes) => {
      const body = Buffer.from(json);
      const form = formOf(name, textMode);
      const reader = new RequestReader(form);
      for (let at = 0; at < body.length && !reader.isDone; at += bytes) {
        reader.read(Buffer.from(body.subarray(at, at + bytes)), 0);
      }
      assert.deepEqual(reader.end(), readRequest(body, form));
    }),
    { numRuns: 2000 },
  );
});
