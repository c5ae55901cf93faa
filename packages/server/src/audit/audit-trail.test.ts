import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { Code } from "@etcd-ts/grpc";
import {
  AuthService,
  createAuthenticateRequest,
  createAuthUserAddRequest,
  createCampaignRequest,
  createCompare,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  createWatchCreateRequest,
  ElectionService,
  KVService,
  type Method,
  type TxnRequest,
  WatchService,
} from "@etcd-ts/proto";
import { callerWith } from "../testing/caller.ts";
import { AuditTrail } from "./audit-trail.ts";

const SECRET = "s3cret";
const TOKEN = "abcdefghijklmnop.7";

function newTrail() {
  const lines: string[] = [];
  const trail = new AuditTrail(
    (line) => lines.push(line),
    () => "now",
  );
  return { trail, lines };
}

/** The audit line of a call by `user`. An empty name means that auth is disabled. */
function lineOf<Request>(
  method: Method<Request>,
  request: Request,
  code: Code = Code.OK,
  user = "ann",
): Record<string, unknown> {
  const { trail, lines } = newTrail();
  const call = { ...callerWith({ token: TOKEN }), path: method.path };
  const span = trail.begin(call);
  trail.onRequest(call, method, request, user !== "");
  call.caller = user;
  span.end(code);
  assert.equal(lines.length, 1);
  const [line = ""] = lines;
  assert.ok(line.endsWith("}\n"));
  for (const hidden of [SECRET, Buffer.from(SECRET).toString("base64"), TOKEN])
    assert.ok(!line.includes(hidden), line);
  return JSON.parse(line) as Record<string, unknown>; // Every line is a JSON object.
}

const { put, range, txn } = KVService.methods;
const key = utf8Bytes("fruit");
const value = utf8Bytes(SECRET);

test("an audit line has the user, the address, the call, its keys and the outcome", () => {
  assert.deepEqual(lineOf(put, createPutRequest({ key, value })), {
    time: "now",
    user: "ann",
    remote: "@",
    method: "/etcdserverpb.KV/Put",
    writes: [{ key: "fruit" }],
    code: "OK",
  });
  const rejection = lineOf(
    range,
    createRangeRequest({ key, rangeEnd: utf8Bytes("g") }),
    Code.PermissionDenied,
  );
  assert.deepEqual(
    [rejection.reads, rejection.code],
    [[{ key: "fruit", range_end: "g" }], "PermissionDenied"],
  );
});

test("the audit line of a txn has the keys of both branches, of compares, and of nested txns", () => {
  const of = (letter: string) => utf8Bytes(letter);
  const inner = createTxnRequest({
    success: [{ case: "requestDeleteRange", value: { key: of("c"), rangeEnd: of("d"), prevKv: false } }],
  });
  const request = createTxnRequest({
    compare: [createCompare({ key: of("a"), targetUnion: { case: "value", value } } as object)],
    success: [{ case: "requestPut", value: createPutRequest({ key: of("b"), value }) }],
    failure: [
      { case: "requestTxn", value: inner },
      { case: "requestRange", value: createRangeRequest({ key: of("e") }) },
    ],
  });
  const { reads, writes } = lineOf(txn, request);
  assert.deepEqual(reads, [{ key: "a" }, { key: "e" }]);
  assert.deepEqual(writes, [{ key: "b" }, { key: "c", range_end: "d" }]);
});

test("the audit log has binary keys in base64, and marks truncated keys and key lists", () => {
  const line = (bytes: Uint8Array) => lineOf(put, createPutRequest({ key: bytes, value })).writes;
  assert.deepEqual(line(Uint8Array.of(0xff, 0)), [{ key_base64: "/wA=" }]);
  assert.deepEqual(line(utf8Bytes("a".repeat(5000))), [{ key: "a".repeat(1024), key_bytes: 5000 }]);
  const success: TxnRequest["success"] = Array.from({ length: 130 }, () => ({
    case: "requestPut",
    value: createPutRequest({ key, value }),
  }));
  for (const code of [Code.OK, Code.Canceled])
    for (const user of ["ann", ""])
      assert.equal((lineOf(txn, createTxnRequest({ success }), code, user).writes as unknown[]).length, 130);
  const many = lineOf(txn, createTxnRequest({ success }), Code.PermissionDenied);
  assert.deepEqual([(many.writes as unknown[]).length, many.keys_not_shown], [100, 30]);
});

test("the audit log shows other requests without passwords and values", () => {
  const { userAdd, authenticate } = AuthService.methods;
  const added = lineOf(
    userAdd,
    createAuthUserAddRequest({ name: "bob", password: SECRET, hashedPassword: SECRET }),
  );
  assert.equal(added.request, 'name:"bob"');
  const login = lineOf(authenticate, createAuthenticateRequest({ name: "bob", password: SECRET }));
  assert.equal(login.request, 'name:"bob"');
  const campaign = lineOf(
    ElectionService.methods.campaign,
    createCampaignRequest({ name: key, lease: 7n, value }),
  );
  assert.equal(campaign.request, 'name:"fruit" lease:7');
  const large = lineOf(userAdd, createAuthUserAddRequest({ name: "b".repeat(10_000) }));
  assert.equal(large.request, `name:"${"b".repeat(1024)}"`);
  assert.ok((large.request_bytes as number) > 10_000);
});

test("an undecodable request still gets an audit line", () => {
  const { trail, lines } = newTrail();
  trail.begin({ ...callerWith(), path: put.path }).end(Code.Internal);
  assert.equal(JSON.parse(lines[0]!).code, "Internal");
});

test("each watch gets an audit line when it is accepted or rejected", () => {
  const { trail, lines } = newTrail();
  const call = { ...callerWith(), path: WatchService.methods.watch.path, caller: "ann" };
  trail.onWatch(call, createWatchCreateRequest({ key }), Code.PermissionDenied);
  assert.deepEqual(JSON.parse(lines[0]!).reads, [{ key: "fruit" }]);
});
