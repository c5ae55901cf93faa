/** Admission of the whole method table, over the in-process transport, with auth enabled. */

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { asBuffer, collectGarbage, SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { type CallOrigin, LocalStreamCall, LocalUnaryCall, Router } from "@etcd-ts/grpc";
import {
  AuthService,
  bytesField,
  createDeleteRangeRequest,
  createPutRequest,
  createTxnRequest,
  createWatchCreateRequest,
  decodeAuthenticateResponse,
  decodeInternalRaftRequest,
  decodeWatchResponse,
  ElectionService,
  ERRORS,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  type Method,
  PermissionType,
  RaftRequestField,
  type Service,
  services,
  type WatchCreateRequest,
  WatchService,
} from "@etcd-ts/proto";
import { AuditTrail } from "../audit/audit-trail.ts";
import { KeyRangeSet } from "../auth/key-range-set.ts";
import { Passwords, type PasswordWork } from "../auth/passwords.ts";
import { encodeProposals } from "../proposal/encode-proposals.ts";
import { RequestIds } from "../proposal/request-ids.ts";
import { addMethods } from "../rpc/admission.ts";
import { callerWith } from "../testing/caller.ts";
import { LoneMember } from "../testing/lone-member.ts";
import { methodTable } from "./method-table.ts";

const auth = AuthService.methods;
const kv = KVService.methods;
const key = utf8Bytes("k");
const FUTURE_TOKEN = "abcdefghijklmnop.99999";

let lone: LoneMember;
let router: Router;
let audited: Record<string, unknown>[];

beforeEach(() => {
  lone = new LoneMember();
  const { member } = lone;
  Object.defineProperty(member.logins, "takesCertificates", { value: true });
  audited = [];
  const audit = new AuditTrail(
    (line) => audited.push(JSON.parse(line)),
    () => "",
  );
  const work: PasswordWork = {
    check: (password, hash, then) => member.atTurnEnd(() => then(password === hash)),
    hash: (password, then) => member.atTurnEnd(() => then(password)),
  };
  const context = { member, audit, passwords: new Passwords(work) };
  router = new Router({ tracer: audit });
  addMethods(router, methodTable(context), context);
  for (const name of ["root", "ann"]) call(auth.userAdd, { name, password: "p" });
  call(auth.userGrantRole, { user: "root", role: "root" });
  assert.equal(call(auth.authEnable, {}).error, "");
});

/** `error` is empty after a success, and undefined while the call is open. */
function call<Request>(
  method: Method<Request>,
  request: Partial<NoInfer<Request>> | Buffer,
  origin: CallOrigin = callerWith(),
) {
  const bytes = Buffer.isBuffer(request)
    ? request
    : asBuffer(method.request.encode(method.request.create(request)));
  const seen = { error: undefined as string | undefined, messages: [] as Buffer[] };
  const open =
    method.kind === "unary"
      ? new LocalUnaryCall(router, method.path, origin, ({ error, message }) => {
          seen.error = error?.message ?? "";
          if (message !== undefined) seen.messages.push(Buffer.concat(message));
        })
      : new LocalStreamCall(router, method.path, origin, {
          queuedBytes: 0,
          onMessage: (message) => seen.messages.push(message),
          onEndOfCall({ message }) {
            seen.error = message;
          },
          onReady() {},
        });
  open.start(bytes);
  if (open instanceof LocalStreamCall) open.deliver(bytes);
  lone.settle();
  return Object.assign(seen, { open });
}

function logIn(name: string): CallOrigin {
  const { messages } = call(auth.authenticate, { name, password: "p" });
  return callerWith({ token: decodeAuthenticateResponse(messages[0]!).token });
}

function watch(request: Partial<WatchCreateRequest>, origin: CallOrigin) {
  const method = WatchService.methods.watch;
  const bytes = method.request.encode({ case: "createRequest", value: createWatchCreateRequest(request) });
  return call(method, asBuffer(bytes), origin);
}

test("a caller without token or certificate can use only the public methods, and writes no entry", () => {
  const leader = { name: key, key, rev: 1, lease: 1n };
  const success = [{ case: "requestPut", value: createPutRequest({ key }) }];
  const fields = { key, leader, success, peerUrls: ["http://127.0.0.1:2"] };
  const { committedIndex } = lone.member.status;
  const others = (services as readonly Service[])
    .flatMap(({ methods }) => Object.values(methods))
    .filter((method) => call(method, fields).error !== ERRORS.userEmpty.message)
    .map(({ path }) => path.split(".").at(-1));
  // Observe and Watch report a denial in other ways, which are tested below.
  assert.deepEqual(others.sort(), [
    "Auth/AuthStatus",
    "Auth/Authenticate",
    "Election/Observe",
    "Health/Check",
    "Health/List",
    "Health/Watch",
    "Watch/Watch",
  ]);
  assert.equal(lone.member.status.committedIndex, committedIndex);
});

test("a health check that requires a leader fails at a member without one", () => {
  Object.defineProperty(lone.member, "hasLeader", { value: false });
  const { check } = HealthService.methods;
  assert.equal(call(check, {}).error, "");
  assert.equal(call(check, {}, callerWith({ hasleader: "true" })).error, ERRORS.noLeader.message);
});

test("a user's denied writes stay out of the log", () => {
  const ann = logIn("ann");
  const { committedIndex } = lone.member.status;
  for (const { error } of [
    call(kv.put, { key }, ann),
    call(kv.deleteRange, { key }, ann),
    call(auth.roleAdd, { name: "r" }, ann),
  ])
    assert.equal(error, ERRORS.permissionDenied.message);
  assert.equal(lone.member.status.committedIndex, committedIndex);
});

test("a grant that would not lower a permission fails, and succeeds after a revocation", () => {
  const [root, rangeEnd] = [logIn("root"), utf8Bytes("l")];
  const readOnly = { name: "r", perm: { permType: PermissionType.READ, key, rangeEnd } };
  call(auth.roleAdd, { name: "r" }, root);
  for (const perm of [{ rangeEnd: new Uint8Array(0) }, { permType: PermissionType.READWRITE }])
    assert.equal(
      call(auth.roleGrantPermission, { name: "r", perm: { ...readOnly.perm, ...perm } }, root).error,
      "",
    );
  const ann = logIn("ann");
  const { committedIndex } = lone.member.status;
  assert.equal(call(auth.roleGrantPermission, readOnly, root).error, ERRORS.permissionNotReplaced.message);
  assert.equal(call(auth.roleGrantPermission, readOnly, ann).error, ERRORS.permissionDenied.message);
  assert.equal(lone.member.status.committedIndex, committedIndex);

  // An entry that was proposed nevertheless has upstream's effect, but does not report success.
  call(auth.authDisable, {}, root);
  const proposed = lone.propose(RaftRequestField.authRoleGrantPermission, readOnly);
  lone.settle();
  assert.equal(proposed.error, ERRORS.permissionNotReplaced);
  assert.equal(lone.member.auth.permissionsOf("r")!.length, 3);

  call(auth.roleRevokePermission, { role: "r", key, rangeEnd });
  assert.equal(call(auth.roleGrantPermission, readOnly).error, "");
});

test("the keys of a lease are not shown if auth was enabled while the leader was asked", (t) => {
  call(auth.authDisable, {}, logIn("root"));
  lone.grant(7n, 100);
  const { forwarder } = lone.member;
  const send = t.mock.method(forwarder, "send", () => {});
  const query = call(LeaseService.methods.leaseTimeToLive, { id: 7n, keys: true });
  send.mock.restore();
  call(auth.authEnable, {});
  call(kv.put, { key, lease: 7n }, logIn("root"));
  forwarder.send(send.mock.calls[0]!.arguments[0]!);
  lone.settle();
  assert.equal(query.error, ERRORS.userEmpty.message);
});

test("a queued compaction is denied if the revocation of its caller's role has overtaken it", () => {
  const root = logIn("root");
  call(auth.userGrantRole, { user: "ann", role: "root" }, root);
  call(kv.put, { key }, root);
  const ann = logIn("ann");
  lone.isStalled = true;
  for (let i = 0; i < 20; i++) call(kv.put, { key, value: new Uint8Array(1_000_000) }, ann);
  const compaction = call(kv.compact, { revision: 2 }, ann);
  const revocation = call(auth.userRevokeRole, { name: "ann", role: "root" }, root);
  lone.isStalled = false;
  lone.settle();
  assert.equal(revocation.error, "");
  assert.equal(compaction.error, ERRORS.permissionDenied.message);
});

test("an anonymous txn without keys succeeds, and stays out of the log", () => {
  const { committedIndex } = lone.member.status;
  const { error, messages } = call(
    kv.txn,
    { success: [{ case: "requestTxn", value: createTxnRequest({}) }] },
    callerWith(),
  );
  assert.equal(error, "");
  assert.equal(kv.txn.response.decode(messages[0]!).responses[0]?.case, "responseTxn");
  assert.equal(lone.member.status.committedIndex, committedIndex);
});

/** Each width adds a level of nested txns. The innermost ones delete a key. */
function nestedDeletes(...widths: number[]) {
  return widths.reduce(
    (value, width) => createTxnRequest({ success: Array(width).fill({ case: "requestTxn", value }) }),
    createTxnRequest({ success: [{ case: "requestDeleteRange", value: createDeleteRangeRequest({ key }) }] }),
  );
}

test("a txn is not decoded if it has too many operations in total, or is large and from no user", (t) => {
  const root = logIn("root");
  const { mock } = t.mock.method(kv.txn.request, "decode");
  assert.equal(call(kv.txn, nestedDeletes(25, 25, 25), root).error, ERRORS.tooManyOps.message);
  const large = nestedDeletes(60, 60);
  assert.equal(call(kv.txn, large).error, ERRORS.userEmpty.message);
  assert.equal(call(kv.txn, large, callerWith({ token: "invalid" })).error, ERRORS.invalidAuthToken.message);
  const forged = call(kv.txn, large, callerWith({ token: FUTURE_TOKEN }));
  lone.pass(lone.member.requestTimeoutMs + 1000);
  assert.equal(forged.error, ERRORS.invalidAuthToken.message);
  assert.equal(mock.callCount(), 0);
  assert.equal(call(kv.txn, large, root).error, "");
  assert.equal(mock.callCount(), 1);
});

test("a large txn is screened, decoded, validated and proposed in separate turns", (t) => {
  const origin = logIn("root");
  const steps = [
    t.mock.method(kv.txn.request, "decode"),
    t.mock.method(lone.member, "hasQuotaFor"),
    t.mock.method(lone.member, "propose"),
  ];
  const bytes = asBuffer(kv.txn.request.encode(nestedDeletes(60, 60)));
  new LocalUnaryCall(router, kv.txn.path, origin, () => {}).start(bytes);
  for (const expected of ["000", "100", "110", "111"]) {
    assert.equal(steps.map(({ mock }) => mock.callCount()).join(""), expected);
    lone.turn();
  }
});

test("only a user's write beyond the quota raises the alarm", (t) => {
  const root = logIn("root");
  t.mock.method(lone.member, "hasQuotaFor", () => false);
  for (const origin of [callerWith(), callerWith({ token: FUTURE_TOKEN }), root]) {
    assert.equal(call(kv.put, { key }, origin).error, ERRORS.noSpace.message);
    assert.equal(lone.member.alarms.list(0).length, origin === root ? 1 : 0);
  }
});

test("a request that repeats a field too often is rejected", () => {
  const lease = Buffer.alloc(900_000, Buffer.from([24, 1]));
  assert.match(call(kv.put, lease).error!, /too many fields/);
  assert.match(call(kv.txn, asBuffer(bytesField(2, bytesField(2, lease)))).error!, /too many fields/);
});

test("an ordinary txn is validated before its caller is checked", () => {
  assert.equal(call(kv.txn, nestedDeletes(129)).error, ERRORS.tooManyOps.message);
});

test("the decoded operations of a waiting txn count toward the budget of its client", () => {
  let held = 0;
  const origin = {
    ...callerWith({ token: FUTURE_TOKEN }),
    hold(bytes: number) {
      held += bytes;
    },
  };
  call(kv.txn, nestedDeletes(60, 60), origin);
  assert.ok(held > 2_000_000, `${held} bytes`);
  lone.pass(lone.member.requestTimeoutMs + 1000);
  assert.equal(held, 0);
});

test("a watch is checked for its revision first, and then for its caller", () => {
  const reason = (startRevision: number, origin: CallOrigin) =>
    decodeWatchResponse(watch({ key, startRevision }, origin).messages[0]!).cancelReason;
  for (const token of ["invalid", FUTURE_TOKEN])
    assert.equal(reason(-1, callerWith({ token })), ERRORS.compacted.message);
  assert.match(reason(0, callerWith({ token: "invalid" })), /invalid auth token/);
  assert.match(reason(0, callerWith()), /user name is empty/);
});

test("stream requests that wait for a token count toward the budget, and pause the stream", () => {
  let held = 0;
  const origin = {
    ...callerWith({ token: FUTURE_TOKEN }),
    hold(bytes: number) {
      held += bytes;
    },
  };
  const large = { key: Buffer.alloc(1_500_000, 1) };
  const stream = watch(large, origin).open as LocalStreamCall;
  call(kv.rangeStream, large, origin);
  assert.deepEqual([held > 3_000_000, stream.takesRequests], [true, false]);
  lone.pass(lone.member.requestTimeoutMs + 1000);
  assert.deepEqual([held, stream.takesRequests], [0, true]);
});

test("a cancelled call that waited for a token does not stay in memory", async () => {
  const cancelled = [kv.put, kv.range, kv.rangeStream, LockService.methods.unlock].map((method: Method) => {
    const { open, error } = call(method, { key }, callerWith({ token: FUTURE_TOKEN }));
    assert.equal(error, undefined);
    open.cancel();
    return new WeakRef(open);
  });
  lone.settle();
  await nextTurn();
  collectGarbage();
  assert.deepEqual(
    cancelled.flatMap((it) => it.deref()?.path ?? []),
    [],
  );
});

test("the audit log shows the executed request, despite repeated, unknown and long fields", () => {
  const root = logIn("root");
  const { encode } = auth.userGrantRole.request;
  const unknown = Buffer.from(`7a12${"00".repeat(18)}`.repeat(500), "hex");
  const parts = [encode({ user: "ann", role: "viewer" }), unknown, encode({ user: "", role: "root" })];
  assert.equal(call(auth.userGrantRole, Buffer.concat(parts), root).error, "");
  assert.equal(audited.at(-1)!.request, 'user:"ann" role:"root"');
  call(auth.userGrantRole, { user: "x".repeat(20_000), role: "root" }, root);
  assert.match(String(audited.at(-1)!.request), /role:"root"$/);
});

test("a lock or election call has one audit line, with its user and the real code", () => {
  const ann = logIn("ann");
  audited.length = 0;
  assert.deepEqual(call(ElectionService.methods.observe, { name: key }, { ...ann }).messages, []);
  call(LockService.methods.unlock, { key }, { ...ann });
  assert.deepEqual(
    audited.map(({ user, code }) => `${user} ${code}`),
    ["ann PermissionDenied", "ann PermissionDenied"],
  );
  assert.equal(router.find(kv.deleteRange.path)!.counters.started, 0);
});

test("long and invalid API versions do not become metric labels", () => {
  for (const version of ["3.7", "v".repeat(65), "\xff"])
    call(kv.range, { key }, callerWith({ "client-api-version": version }));
  assert.deepEqual(
    lone.member.metrics.requestCounters.map(({ version }) => version),
    ["unknown", "3.7"],
  );
});

test("entries hold canonical encodings at every depth, whatever the client sent", (t) => {
  const root = logIn("root");
  const { mock } = t.mock.method(lone.member, "propose");
  const cases: readonly (readonly [Method, sent: string, logged: string])[] = [
    // An explicit empty range end: alone, in a nested txn, and in a comparison.
    [kv.deleteRange, "0a016b1200", "0a016b"],
    [kv.txn, "120b220912071a050a016b1200", "1209220712051a030a016b"],
    [kv.txn, "0a061a016b82040012051a030a016b", "0a031a016b12051a030a016b"],
    // A oneof that is set twice, a wrong wire type, a repeated field, an unknown field.
    [kv.txn, "120a12030a016b1a030a016b", "12051a030a016b"],
    [kv.put, "0a016b1001", "0a016b"],
    [kv.put, "0a01610a016b7a0100", "0a016b"],
    [auth.roleRevokePermission, "0a017212016b1a00", "0a017212016b"],
    // An overlong varint, and a revision that is clamped when it is decoded.
    [kv.compact, "088100", "0801"],
    [kv.compact, "08ffffffffffffffff7f", "08ffffffffffffff0f"],
  ];
  for (const [method, sent, logged] of cases) {
    mock.resetCalls();
    call(method, Buffer.from(sent, "hex"), root);
    const [entry] = encodeProposals([mock.calls[0]!.arguments[0]], new RequestIds(1n, new SeededRandom(1)));
    assert.equal(asBuffer(decodeInternalRaftRequest(entry!.data!).body).toString("hex"), logged, sent);
  }
});

const lease = LeaseService.methods;
const LEASE = 7n;
const LEASE_KEYS = 100;
const leasedPut = (name: string) => createPutRequest({ key: utf8Bytes(name), lease: LEASE });

/** Ann may use the prefix `app/`. */
function withLargeLease() {
  const root = logIn("root");
  const perm = { permType: PermissionType.READWRITE, key: utf8Bytes("app/"), rangeEnd: utf8Bytes("app0") };
  call(auth.roleAdd, { name: "app" }, root);
  call(auth.roleGrantPermission, { name: "app", perm }, root);
  call(auth.userGrantRole, { user: "ann", role: "app" }, root);
  grantLargeLease("app/", root);
  return { root, ann: logIn("ann") };
}

function grantLargeLease(prefix: string, root: CallOrigin): void {
  call(lease.leaseGrant, { id: LEASE, ttl: 600 }, root);
  const puts = Array.from({ length: LEASE_KEYS }, (_, i) => leasedPut(`${prefix}${i}`));
  const success = puts.map((value) => ({ case: "requestPut" as const, value }));
  assert.equal(call(kv.txn, { success }, root).error, "");
}

test("requests about a lease do not check each of its keys again, also while keys are attached", (t) => {
  const { ann } = withLargeLease();
  const lookups = (["has", "covers"] as const).map((name) => t.mock.method(KeyRangeSet.prototype, name).mock);
  const rounds = 20;
  for (let i = 0; i < rounds; i++) {
    const success = [{ case: "requestPut" as const, value: leasedPut(`app/txn${i}`) }];
    assert.equal(call(kv.put, leasedPut(`app/put${i}`), ann).error, "");
    assert.equal(call(kv.txn, { success }, ann).error, "");
    assert.equal(call(lease.leaseKeepAlive, { id: LEASE }, ann).messages.length, 1);
    assert.equal(call(lease.leaseLeases, {}, ann).error, "");
  }
  assert.equal(call(lease.leaseRevoke, { id: LEASE }, ann).error, "");
  const count = lookups[0]!.callCount() + lookups[1]!.callCount();
  assert.ok(count <= 2 * LEASE_KEYS + 20 * rounds, `${count} lookups`);
});

test("the permission to renew a lease follows its keys, a reuse of its ID, and the user's roles", () => {
  const { root, ann } = withLargeLease();
  const renew = () => call(lease.leaseKeepAlive, { id: LEASE }, ann).error ?? "renewed";
  const denied = ERRORS.permissionDenied.message;
  const replaceLease = (prefix: string) => {
    call(lease.leaseRevoke, { id: LEASE }, root);
    grantLargeLease(prefix, root);
  };
  assert.equal(renew(), "renewed");
  call(kv.put, leasedPut("app0"), root);
  assert.equal(renew(), denied);
  call(kv.put, { key: utf8Bytes("app0") }, root);
  assert.equal(renew(), "renewed");
  replaceLease("secret/");
  assert.equal(renew(), denied);
  replaceLease("app/");
  assert.equal(renew(), "renewed");
  call(auth.userRevokeRole, { name: "ann", role: "app" }, root);
  assert.equal(renew(), denied);
});

test("an alarm takes precedence over a denial, as it does at apply", () => {
  lone.member.raiseNoSpace(() => {});
  lone.settle();
  assert.equal(call(kv.put, { key }).error, ERRORS.noSpace.message);
});
