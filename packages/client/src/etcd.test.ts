/** What a real server cannot be made to do on demand, over the in-process transport. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { GrpcServer, LocalChannel } from "@etcd-ts/grpc";
import {
  AuthService,
  Code,
  createEvent,
  createKeyValue,
  createResponseHeader,
  createWatchResponse,
  decodeWatchRequest,
  ERRORS,
  encodeEvent,
  encodeKeyValue,
  encodeWatchResponse,
  KVService,
  LeaseService,
  LockService,
  RangeResponseCodec,
  type Status,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { createClient } from "./connect.ts";
import { channelTo } from "./endpoint.ts";
import { noop, nowMs } from "./runtime/timers.ts";
import { ResumableWatch } from "./watch/resumable-watch.ts";

const header = (revision: number) => createResponseHeader({ revision });
const event = (modRevision: number) =>
  encodeEvent(createEvent({ kv: encodeKeyValue(createKeyValue({ modRevision })) }));

function setUp(t: TestContext) {
  const server = new GrpcServer({});
  const current = RangeResponseCodec.encode(RangeResponseCodec.create({ header: header(100) }));
  server.addUnary(KVService.methods.range.path, (call) => call.respond(current));
  const etcd = createClient({ channel: () => new LocalChannel(server) });
  t.after(() => etcd.close());
  return { server, etcd };
}

test("a watch resumes after its last complete event or progress, and never earlier", async (t) => {
  const { server, etcd } = setUp(t);
  const streams: Partial<WatchResponse>[][] = [
    [{ header: header(100), events: [event(7)] }],
    [{ fragment: true, events: [event(9)] }],
    [{ fragment: true, events: [event(9)] }, { events: [event(9)] }, { header: header(20) }],
    [{ header: header(3) }],
    [{ header: header(50), events: [event(7)] }, { events: [event(9), event(21)] }],
  ];
  const starts: number[] = [];
  server.addStream(WatchService.methods.watch.path, (call) => ({
    onMessage(message) {
      const request = decodeWatchRequest(message);
      if (request.case === "createRequest") starts.push(request.value.startRevision);
      // The member lags behind the linearizable read, and ends each stream without an error.
      for (const response of [{ created: true, header: header(3) }, ...streams.shift()!])
        call.send(encodeWatchResponse(createWatchResponse(response)));
      call.end();
    },
    onHalfClose() {},
    onCancel() {},
    onDrain() {},
  }));
  const seen: string[] = [];
  for await (const { revision, events } of etcd.watch({ all: true, fromRevision: 1 }))
    if (seen.push(`${events.length} at ${revision}`) === 3) break;
  assert.deepEqual(seen, ["1 at 7", "2 at 9", "1 at 21"]);
  assert.deepEqual(starts, [1, 8, 8, 21, 21]);
});

test("a watch delivers the complete revisions of a fragment before the next arrives", async (t) => {
  const { server, etcd } = setUp(t);
  let send!: (response: Partial<WatchResponse>) => void;
  server.addStream(WatchService.methods.watch.path, (call) => ({
    onMessage(message) {
      const request = decodeWatchRequest(message);
      if (request.case !== "createRequest" || !request.value.fragment) return call.fail(Code.NotFound, "");
      send = (response) =>
        call.send(encodeWatchResponse(createWatchResponse({ header: header(100), ...response })));
      send({ created: true });
      send({ fragment: true, events: [event(7), event(8), event(8)] });
    },
    onHalfClose() {},
    onCancel() {},
    onDrain() {},
  }));
  const watch = etcd.watch({ all: true, fromRevision: 1 });
  assert.deepEqual([(await watch.next()).value.revision, watch.revision], [7, 7]);
  send({ fragment: true, events: [event(8)] });
  send({ events: [event(8), event(9)] });
  assert.deepEqual([(await watch.next()).value.events.length, watch.revision], [4, 8]);
  watch.close();
  assert.deepEqual([(await watch.next()).done, watch.revision], [true, 8]);
});

test("a failed revocation is repeated after close has returned", async (t) => {
  const { server, etcd } = setUp(t);
  const { leaseGrant, leaseRevoke } = LeaseService.methods;
  server.addUnary(leaseGrant.path, (call) =>
    call.respond(leaseGrant.response.encode(leaseGrant.response.create({ id: 1n, ttl: 30 }))),
  );
  // The client does not retry these within one call, which spares the test its timeout.
  const statuses = [{ code: Code.Unknown, message: "bad gateway" }, ERRORS.corrupt, ERRORS.leaseNotFound];
  const finished = new Promise<void>((resolve) =>
    server.addUnary(leaseRevoke.path, (call) => {
      const { code, message } = statuses.shift()!;
      call.fail(code, message);
      if (statuses.length === 0) resolve();
    }),
  );
  await (await etcd.session()).close();
  await finished;
});

test("a watch is current only within three intervals of a read, even before a timer fires", (t) => {
  const { server } = setUp(t);
  const start = (observedAtMs: number, probeIntervalMs: number) => {
    const etcd = createClient({ channel: () => new LocalChannel(server), probeIntervalMs });
    t.after(() => etcd.close());
    const watch = new ResumableWatch(etcd.keyspace.client, {}, { observedAtMs, onStale: noop });
    watch.responses().next().catch(noop);
    return watch;
  };
  assert.equal(start(nowMs(), 60_000).isCurrent, true);
  assert.equal(start(nowMs() - 180_000, 60_000).isCurrent, false);
  const blocked = start(nowMs(), 1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  assert.equal(blocked.isCurrent, false);
});

test("a cache outlasts an invalid token, but not the rejection of a fixed password", async () => {
  const server = new GrpcServer({});
  const { authenticate } = AuthService.methods;
  let logins = 0;
  server.addUnary(authenticate.path, (call) => {
    if (++logins > 3) return call.fail(ERRORS.authFailed.code, ERRORS.authFailed.message);
    call.respond(authenticate.response.encode(authenticate.response.create({ token: `${logins}` })));
  });
  const { code, message } = ERRORS.invalidAuthToken;
  server.addUnary(KVService.methods.range.path, (call) => call.fail(code, message));
  const credentials = { user: "a", password: "b" };
  await using etcd = createClient({ credentials, channel: () => new LocalChannel(server) });
  await assert.rejects(etcd.cache(), { reason: "authFailed" });
});

test("a write is retried only after a definite rejection, and its error has the outcome", async (t) => {
  const { server, etcd } = setUp(t);
  let statuses: Status[] = [];
  server.addUnary(KVService.methods.put.path, (call) => {
    const { code, message } = statuses.shift()!;
    call.fail(code, message);
  });
  for (const [last, outcome] of [
    [ERRORS.noSpace, "unknown"],
    [ERRORS.timeout, "unknown"],
    [ERRORS.stopped, "unknown"],
    [{ code: Code.NotFound, message: "from a proxy" }, "unknown"],
    [ERRORS.permissionDenied, "not-applied"],
  ] as const) {
    statuses = [ERRORS.noLeader, ERRORS.tooManyRequests, last];
    await assert.rejects(etcd.put("a", ""), { message: last.message, outcome });
  }
});

test("a rejected Lock call may already have written its key", async (t) => {
  const { server, etcd } = setUp(t);
  const { code, message } = ERRORS.permissionDenied;
  server.addUnary(LockService.methods.lock.path, (call) => call.fail(code, message));
  await assert.rejects(etcd.raw.lock.lock(), { message, outcome: "unknown" });
});

test("failover reaches a healthy member behind a leaderless and an unreachable one", async (t) => {
  const leaderless = new GrpcServer({});
  const { code, message } = ERRORS.noLeader;
  leaderless.addUnary(KVService.methods.range.path, (call) => call.fail(code, message));
  const channels = [new LocalChannel(leaderless), channelTo("no port"), new LocalChannel(setUp(t).server)];
  const channel = (index: string) => channels[Number(index)]!;
  await using etcd = createClient({ endpoints: "0,1,2", keepEndpointOrder: true, channel });
  assert.equal(await etcd.count(), 0);
});

test("wrong arguments from plain JavaScript are TypeErrors", async (t) => {
  // biome-ignore lint/suspicious/noExplicitAny: the test bypasses the types
  const [etcd, create]: any[] = [setUp(t).etcd, createClient];
  for (const call of [
    () => etcd.get(),
    () => etcd.get(""),
    () => etcd.get("\ud800"),
    () => etcd.get("a", { revision: "1" }),
    () => etcd.put("a", 1),
    () => etcd.put("a", "", { lease: 1 }),
    () => etcd.put("a", "", { ttl: 1 }),
    () => etcd.json().put("a", undefined),
    () => etcd.bytes().put("a", "text"),
    () => etcd.deleteRange({ prefix: "" }),
    () => etcd.deleteRange({ prefix: undefined }),
    () => etcd.deleteRange({ from: "a" }),
    () => etcd.list("a"),
    () => etcd.watch({ prefx: "a" }),
    () => etcd.watch({ key: "a" }, () => {}),
    () => etcd.list(/a/),
    () => etcd.put("a", "", Promise.resolve()),
    () => etcd.json().put("a", Promise.resolve(1)),
    () => etcd.json().put("a", { tags: new Set([1]) }),
    () => etcd.members.add(["http://a:1"], true),
    () => etcd.maintenance.compact(1, true),
    () => etcd.maintenance.hashKv(1),
    () => etcd.maintenance.defragment(1n),
    () => etcd.namespace(),
    () => etcd.txn().check(undefined),
    () => etcd.txn().if("a", "version", ">=", 1),
    () => etcd.lock("a", { timeoutMs: Number.NaN }),
    () => etcd.auth.addUser("a"),
    () => etcd.members.remove(1),
    () => etcd.raw.kv.put({ key: "a" }),
    () => etcd.raw.kv.range({ range_end: new Uint8Array(1) }),
    () => etcd.raw.kv.txn({ success: [{ case: "requestPut", value: { key: "a" } }] }),
    () => create({ hosts: "a:1" }),
    () => create({ endpoints: [] }),
    () => create({ endpoints: "http://a:1", tls: {} }),
    () => create({ tls: { ca: "ca.pem" } }),
  ])
    await assert.rejects(async () => call(), TypeError, String(call));
});
