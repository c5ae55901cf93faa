import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createKeyValue,
  createRangeRequest,
  createResponseHeader,
  decodeCompare,
  decodeLeaseGrantRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
  decodeWatchRequest,
  encodeKeyValue,
  encodeRangeResponse,
  encodeResponseHeader,
  type RangeRequest,
  type Status,
} from "@etcd-ts/proto";
import fc from "fast-check";
import { JsonPrinter } from "./json-printer.ts";
import { type MessagePlan, messagePlan } from "./message-plan.ts";
import { readRequest } from "./request-reader.ts";

/** Returns the request in wire form, or the error. */
function onlyRequest(body: Buffer, plan: MessagePlan, textMode: boolean): Buffer | Status {
  const outcome = readRequest(body, { plan, textMode, messageBytesMax: 2 ** 21 });
  if (outcome.kind === "rejected") return outcome.status;
  return outcome.kind === "nothing" ? Buffer.alloc(0) : outcome.message;
}

function wireToJson(plan: MessagePlan, message: Buffer, textMode: boolean): string {
  const printer = new JsonPrinter({ plan, textMode, htmlSafe: false, before: "", after: "" }, [message]);
  const json = printer.next();
  assert.ok(printer.isDone);
  return json;
}

function wire(type: string, json: string, textMode = false): Buffer {
  const request = onlyRequest(Buffer.from(json), messagePlan(`etcdserverpb.${type}`), textMode);
  assert.ok(Buffer.isBuffer(request), Buffer.isBuffer(request) ? "" : request.message);
  return request;
}

function rejection(type: string, json: string | Buffer): string {
  const request = onlyRequest(Buffer.from(json), messagePlan(`etcdserverpb.${type}`), false);
  assert.ok(!Buffer.isBuffer(request));
  return request.message;
}

function range(json: string): RangeRequest {
  return decodeRangeRequest(wire("RangeRequest", json));
}

test("JSON fields match either spelling, unknown ones are ignored, and null is absent", () => {
  const expected = createRangeRequest({ key: Buffer.from("a"), rangeEnd: Buffer.from("z"), countOnly: true });
  for (const json of [
    '{"key":"YQ==","range_end":"eg==","count_only":true}',
    '{"key":"YQ==","rangeEnd":"eg==","countOnly":true,"nonsense":{"deep":[1,"}"]}}',
    '{"\\u006bey":"YQ==","rangeEnd":"eg==","countOnly":true,"limit":null}',
  ]) {
    assert.deepEqual({ ...range(json), key: "a", rangeEnd: "z" }, { ...expected, key: "a", rangeEnd: "z" });
  }
});

test("an empty body is an empty message", () => {
  assert.equal(wire("RangeRequest", " \n").length, 0);
});

test("64-bit numbers keep their value", () => {
  const id = decodeLeaseGrantRequest(wire("LeaseGrantRequest", '{"ID":"9223372036854775807","TTL":-5}'));
  assert.deepEqual([id.id, id.ttl], [9223372036854775807n, -5]);
  for (const limit of ["1", '"1"', "1.0", "1e0", '"1e0"', "10e-1", "0.1e1"]) {
    assert.equal(range(`{"limit":${limit}}`).limit, 1);
  }
});

test("an invalid number is reported as it was written", () => {
  for (const limit of ["1.5", '" 1"', '""', '"0x1"', "true", '"9223372036854775808"', "1e99"]) {
    const reason = `proto: (line 1:10): invalid value for int64 field limit: ${limit}`;
    assert.equal(rejection("RangeRequest", `{"limit":${limit}}`), reason);
  }
  assert.match(rejection("RangeRequest", '{"limit":[1]}'), /field limit: \[$/);
});

test("bytes fields accept both base64 alphabets, with full padding or none", () => {
  const keys = { '"_-8="': "ffef", '"/+8="': "ffef", '"YQ"': "61", '""': "", '"YQ==\\n\\n\\n\\n"': "61" };
  for (const [json, hex] of Object.entries(keys)) {
    assert.equal(Buffer.from(range(`{"key":${json}}`).key).toString("hex"), hex);
  }
  for (const json of ['"YQ="', '"a!b"', "5", "[97]", '"YQ\\n=="', '"Y"']) {
    assert.match(rejection("RangeRequest", `{"key":${json}}`), /invalid value for bytes field key: /);
  }
});

test("enums are accepted by name or number, and unknown names are ignored", () => {
  const order = (json: string) => range(`{"sort_order":${json}}`).sortOrder;
  assert.deepEqual(['"DESCEND"', "2", '"descend"', '"2"', "7", "-1"].map(order), [2, 2, 0, 0, 7, -1]);
});

test("a duplicate field, or two members of a oneof, are rejected", () => {
  assert.equal(
    rejection("RangeRequest", '{"key":"YQ==","key":"Yg=="}'),
    'proto: (line 1:15): duplicate field "key"',
  );
  assert.equal(
    rejection("TxnRequest", '{"compare":[{"key":"YQ==","target":"VERSION","version":"1","value":"MQ=="}]}'),
    'proto: (line 1:60): error parsing "value", oneof etcdserverpb.Compare.target_union is already set',
  );
});

test("a member of a oneof that is zero is set", () => {
  assert.equal(decodeCompare(wire("Compare", '{"version":"0"}')).targetUnion, "version");
  assert.equal(decodeWatchRequest(wire("WatchRequest", '{"progress_request":{}}')).case, "progressRequest");
});

test("nested messages are transcoded", () => {
  const json = '{"success":[{"request_txn":{"success":[{"request_put":{"key":"YQ==","value":"MQ=="}}]}}]}';
  const [op] = decodeTxnRequest(wire("TxnRequest", json)).success;
  assert.ok(op?.case === "requestTxn" && op.value.success[0]?.case === "requestPut");
});

test("unexpected JSON tokens are rejected", () => {
  const cases: Record<string, string> = {
    null: "(line 1:1): unexpected token null",
    "[]": "(line 1:1): unexpected token [",
    '{"success":[null]}': "(line 1:13): unexpected token null",
    '{"success":{"request_range":{}}}': "(line 1:12): unexpected token {",
    '{\n"success":[\n{"request_range":"YQ=="}]}': '(line 3:18): unexpected token "YQ=="',
  };
  for (const [json, reason] of Object.entries(cases)) {
    assert.equal(rejection("TxnRequest", json), `proto: syntax error ${reason}`);
  }
  assert.equal(
    rejection("RangeRequest", Buffer.from('{"\xff":1}', "latin1")),
    "proto: syntax error (line 1:2): invalid UTF-8 in string",
  );
});

test("responses use declared names and order, omit defaults, and quote 64-bit numbers", () => {
  const header = createResponseHeader({ clusterId: 2n ** 64n - 1n, revision: 3 });
  const pair = createKeyValue({
    key: Buffer.from("a"),
    value: Buffer.from([0xff]),
    createRevision: 2,
    lease: -1n,
  });
  const response = { header, kvs: [encodeKeyValue(pair)], more: true, count: 1 };
  const json = wireToJson(
    messagePlan("etcdserverpb.RangeResponse"),
    Buffer.from(encodeRangeResponse(response as Parameters<typeof encodeRangeResponse>[0])),
    false,
  );
  assert.equal(
    json,
    '{"header":{"cluster_id":"18446744073709551615","revision":"3"},' +
      '"kvs":[{"key":"YQ==","create_revision":"2","value":"/w==","lease":"-1"}],"more":true,"count":"1"}',
  );
});

test("text mode prints UTF-8 keys and values as text, and marks others as base64", () => {
  const put = decodePutRequest(wire("PutRequest", '{"key":"grün","value":{"base64":"/w=="}}', true));
  assert.deepEqual([Buffer.from(put.key).toString(), [...put.value]], ["grün", [0xff]]);
  const pair = encodeKeyValue(createKeyValue({ key: put.key, value: put.value }));
  const json = wireToJson(messagePlan("mvccpb.KeyValue"), Buffer.from(pair), true);
  assert.equal(json, '{"key":"grün","value":{"base64":"/w=="}}');
});

test("JSON transcoding round-trips", () => {
  const plan = messagePlan("etcdserverpb.ResponseHeader");
  const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
  const number = fc.maxSafeInteger();
  fc.assert(
    fc.property(id, id, number, fc.maxSafeNat(), (clusterId, memberId, revision, raftTerm) => {
      const bytes = Buffer.from(encodeResponseHeader({ clusterId, memberId, revision, raftTerm }));
      const again = onlyRequest(Buffer.from(wireToJson(plan, bytes, false)), plan, false);
      assert.deepEqual(again, bytes);
    }),
  );
});

test("any body gets a response and causes no exception", () => {
  const plan = messagePlan("etcdserverpb.TxnRequest");
  const bodies = fc.oneof(
    fc.uint8Array(),
    fc.json().map((text) => Buffer.from(text)),
  );
  fc.assert(
    fc.property(bodies, (body) => {
      const outcome = onlyRequest(Buffer.from(body), plan, false);
      assert.ok(Buffer.isBuffer(outcome) || outcome.code === 3);
    }),
  );
});
