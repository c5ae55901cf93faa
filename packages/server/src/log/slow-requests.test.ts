import assert from "node:assert/strict";
import { test } from "node:test";
import { type LazyLogFields, type Logger, resolveFields, utf8Bytes } from "@etcd-ts/base";
import type { UnaryCall } from "@etcd-ts/grpc";
import {
  createKeyValue,
  createPutRequest,
  createRangeRequest,
  createRangeResponse,
  createTxnRequest,
  encodeKeyValue,
  encodePutRequest,
  encodeRangeRequest,
  encodeRangeResponse,
  encodeTxnRequest,
} from "@etcd-ts/proto";
import { SlowRequests } from "./slow-requests.ts";

function world(applyMs: number, unaryMs: number) {
  const reported: Record<string, unknown>[] = [];
  const traces: Record<string, unknown>[] = [];
  const warn = (_caller: string, message: string, fields?: LazyLogFields) =>
    reported.push({ message, ...resolveFields(fields) });
  const info = (_caller: string, message: string, fields?: LazyLogFields) =>
    traces.push({ message, ...resolveFields(fields) });
  const slow = new SlowRequests(
    { warn, info } as unknown as Logger,
    { applyMs, unaryMs },
    () => 0,
    (ms) => `${ms} ms ago`,
  );
  return { reported, traces, slow };
}

function callOf(path: string): UnaryCall {
  return { path, peer: { address: "127.0.0.1:7" } } as unknown as UnaryCall;
}

const RANGE = Buffer.from(encodeRangeRequest(createRangeRequest({ key: utf8Bytes("a") })));
const KV = encodeKeyValue(createKeyValue({ key: utf8Bytes("a"), value: utf8Bytes("1") }));
const RESPONSE = encodeRangeResponse(createRangeResponse({ kvs: [KV, KV], count: 2 }));

test("a slow range is logged twice: as a read, and with its statistics", () => {
  const { reported, slow } = world(100, 300);
  slow.onSlow(callOf("/etcdserverpb.KV/Range"), RANGE, 350, RESPONSE, "");
  assert.deepEqual(reported, [
    {
      message: "apply request took too long",
      took: "350ms",
      "expected-duration": "100ms",
      prefix: "read-only range ",
      request: 'key:"a"',
      response: `range_response_count:2 size:${RESPONSE.length}`,
    },
    {
      message: "request stats",
      "start time": "350 ms ago",
      "time spent": "350ms",
      remote: "127.0.0.1:7",
      "response type": "/etcdserverpb.KV/Range",
      "request count": 0,
      "request size": 3,
      "response count": 2,
      "response size": RESPONSE.length,
      "request content": 'key:"a"',
    },
  ]);
  assert.equal(slow.slowApplies, 1);
});

test("the measurements of etcdctl top are not slow requests", () => {
  const { reported, slow } = world(100, 300);
  for (const path of ["/etcdtspb.Usage/Clients", "/etcdtspb.Usage/Prefixes"])
    slow.onSlow(callOf(path), Buffer.alloc(0), 5000, undefined, "");
  assert.deepEqual(reported, []);
});

test("a slow rejected request is logged with its error, and one between the thresholds only once", () => {
  const { reported, slow } = world(100, 300);
  slow.onSlow(callOf("/etcdserverpb.KV/Range"), RANGE, 200, undefined, "etcdserver: timed out");
  assert.equal(reported.length, 1);
  assert.equal(reported[0]!.error, "etcdserver: timed out");
  assert.equal(reported[0]!.response, "");
});

test("a slow txn that writes is not logged as a read, and the branch not taken is not counted", () => {
  const { reported, slow } = world(100, 300);
  const requestPut = createPutRequest({ key: utf8Bytes("a"), value: utf8Bytes("1") });
  const txn = createTxnRequest({ success: [{ case: "requestPut", value: requestPut }] });
  slow.onSlow(callOf("/etcdserverpb.KV/Txn"), Buffer.from(encodeTxnRequest(txn)), 400, new Uint8Array(0), "");
  assert.equal(reported.length, 1);
  assert.equal(reported[0]!["request count"], 0);
  assert.equal(
    reported[0]!["request content"],
    'compare:<> success:<request_put:<key:"a" value_size:1 >> failure:<>',
  );
});

test("slow calls of other methods are logged without counts", () => {
  const { reported, slow } = world(100, 300);
  slow.onSlow(callOf("/etcdserverpb.Lease/LeaseGrant"), Buffer.from([8, 1]), 301, new Uint8Array(4), "");
  const { "request count": count, "request size": size, "request content": content } = reported[0]!;
  assert.deepEqual({ count, size, content }, { count: -1, size: -1, content: "" });
});

test("an entry that took long to apply is logged as it is in the log", () => {
  const { reported, slow } = world(100, 300);
  const put = encodePutRequest(createPutRequest({ key: utf8Bytes("a"), value: utf8Bytes("1") }));
  const data = Uint8Array.from([0x22, put.length, ...put, 0xa2, 0x06, 0x02, 0x08, 0x07]);
  slow.onApplied({ data, tookMs: 101, responseBytes: 28, error: "" });
  assert.equal(reported[0]!.request, 'header:<ID:7> put:<key:"a" value_size:1 >');
  assert.equal(reported[0]!.response, "size:28");
});

test("calls over 100 ms log a trace, whatever the thresholds", () => {
  const { reported, traces, slow } = world(500, 500);
  slow.onSlow(callOf("/etcdserverpb.KV/Range"), RANGE, 99, RESPONSE, "");
  slow.onSlow(callOf("/etcdserverpb.KV/Range"), RANGE, 120, RESPONSE, "");
  assert.deepEqual(reported, []);
  assert.deepEqual(traces, [
    {
      message: "trace",
      trace_id: 1,
      operation: "range",
      detail: "{range_begin:a; range_end:; response_count:2; response_revision:0; }",
      duration: "120ms",
      start: "120 ms ago",
      end: "0 ms ago",
      steps: [],
      step_count: 0,
    },
  ]);
});
