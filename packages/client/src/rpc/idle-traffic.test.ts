/** What idle clients cost a cluster, with a quorum and without. */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { type TestContext, test } from "node:test";
import { GrpcServer, LocalChannel } from "@etcd-ts/grpc";
import {
  ClusterService,
  createKeyValue,
  createRangeResponse,
  createResponseHeader,
  createWatchResponse,
  ERRORS,
  encodeKeyValue,
  KVService,
  WatchService,
} from "@etcd-ts/proto";
import { WaitQueue } from "../concurrency/wait-queue.ts";
import { createClient } from "../connect.ts";
import { noop } from "../runtime/timers.ts";
import { ResumableWatch } from "../watch/resumable-watch.ts";
import type { Channel } from "./channel.ts";
import { EndpointPool } from "./endpoint-pool.ts";
import { RpcClient } from "./rpc-client.ts";

const { memberList } = ClusterService.methods;
const { range } = KVService.methods;
const { watch } = WatchService.methods;
const key = Uint8Array.of(1);
const COUNT = 10;

/** Emits "message", "watch" and "progress". A proxy lists members without a term. */
class CountingMember extends EventEmitter {
  readonly server = new GrpcServer({});
  header = createResponseHeader({ revision: 10, raftTerm: 2 });
  messages = 0;
  watches = 0;
  rejectedWatches = 0;
  progressRequests = 0;
  hasLeader = true;
  isProxy = false;
  deniesReads = false;

  constructor() {
    super();
    const { noLeader, permissionDenied } = ERRORS;
    this.server.addUnary(memberList.path, (call) => {
      this.count();
      if (!this.hasLeader) return call.fail(noLeader.code, noLeader.message);
      const header = { ...this.header, revision: 0, raftTerm: this.isProxy ? 0 : 2 };
      call.respond(memberList.response.encode({ header, members: [] }));
    });
    this.server.addUnary(range.path, (call, message) => {
      this.count();
      if (!this.hasLeader) return call.fail(noLeader.code, noLeader.message);
      if (this.deniesReads) return call.fail(permissionDenied.code, permissionDenied.message);
      const { minModRevision } = range.request.decode(message);
      const kvs = minModRevision > 0 ? [] : [encodeKeyValue(createKeyValue({ key, createRevision: 8 }))];
      call.respond(range.response.encode(createRangeResponse({ header: this.header, kvs })));
    });
    this.server.addStream(watch.path, (call) => ({
      onMessage: (message) => {
        this.count();
        if (!this.hasLeader) this.rejectedWatches++;
        if (!this.hasLeader) return call.fail(noLeader.code, noLeader.message);
        const created = watch.request.decode(message).case === "createRequest";
        if (created) this.watches++;
        else this.progressRequests++;
        const response = createWatchResponse({ created, header: this.header, watchId: created ? 0n : -1n });
        if (created || !this.isProxy) call.send(watch.response.encode(response));
        this.emit(created ? "watch" : "progress");
      },
      onHalfClose: noop,
      onCancel: noop,
      onDrain: noop,
    }));
  }

  private count(): void {
    this.messages++;
    this.emit("message");
  }
}

/** Connection number `i` reaches `route(i)`. */
function connect(t: TestContext, route: (i: number) => CountingMember, endpoints = ["a"]) {
  const counts = { connections: 0, failures: 0 };
  const channel = (): Channel => {
    const inner = new LocalChannel(route(counts.connections++).server);
    return {
      isReady: true,
      another: channel,
      // On a busy machine, a probe could time out.
      open: (path, listener, options) => inner.open(path, listener, { ...options, timeoutMs: 60_000 }),
      close: () => inner.close(),
    };
  };
  const onFailedAttempt = () => counts.failures++;
  const client = new RpcClient({
    endpoints,
    channel,
    requireLeader: true,
    probeIntervalMs: 50,
    onFailedAttempt,
  });
  t.after(() => client.close());
  return { client, counts };
}

function startWatches(client: RpcClient, options = {}): void {
  const drain = async () => {
    for await (const _ of new ResumableWatch(client, { key, startRevision: 11 }, options).responses());
  };
  for (let i = 0; i < COUNT; i++) drain().catch(noop);
}

/**
 * The fewest messages in any two of the next ten intervals, which another client's probes mark. A
 * pause of the event loop can only add messages.
 */
async function quietest(t: TestContext, member: CountingMember): Promise<number> {
  const clock = new CountingMember();
  startWatches(connect(t, () => clock).client);
  while (clock.watches < COUNT) await once(clock, "watch");
  const totals: number[] = [];
  for (let i = 0; i <= 10; i++) {
    await once(clock, "message");
    totals.push(member.messages);
  }
  return Math.min(...totals.slice(2).map((total, i) => total - totals[i]!));
}

/** Whether `count` stays the same for that many messages, in one of five attempts. */
async function pauses(member: CountingMember, messages: number, count: () => number): Promise<boolean> {
  for (let attempt = 0; attempt < 5; attempt++) {
    const [before, end] = [count(), member.messages + messages];
    while (member.messages < end) await once(member, "message");
    if (count() === before) return true;
  }
  return false;
}

for (const isProxy of [false, true])
  test(`idle watches and lock waiters share one probe at a ${isProxy ? "proxy" : "member"}`, async (t) => {
    const member = Object.assign(new CountingMember(), { isProxy });
    const { client } = connect(t, () => member);
    startWatches(client, { onStale: noop });
    if (!isProxy) startWatches(client, { requestsProgress: true });
    for (let i = 0; i < COUNT; i++)
      new WaitQueue(client, key).waitUntilFirst({ key, createRevision: 9 }, t.signal).catch(noop);
    await once(member, "watch");
    member.header = { ...member.header, revision: 11 };
    assert.ok((await quietest(t, member)) <= 3);
    assert.ok(member.progressRequests >= COUNT);
  });

test("a watch requests progress although its user may no longer read", async (t) => {
  const member = Object.assign(new CountingMember(), { deniesReads: true });
  startWatches(connect(t, () => member).client, { requestsProgress: true });
  await once(member, "progress");
});

test("without a quorum, watches wait for one probe, open no connection, and then resume", async (t) => {
  const member = Object.assign(new CountingMember(), { hasLeader: false });
  const { client, counts } = connect(t, () => member, ["a", "b", "c"]);
  startWatches(client);
  while (!client.monitor.outage.hasWaiters && member.messages < 200) await once(member, "message");
  assert.equal(counts.connections, 3);
  assert.ok(await pauses(member, 60, () => member.rejectedWatches));
  member.hasLeader = true;
  while (member.watches < COUNT) await once(member, "watch");
});

test("without a quorum, a call is not repeated until a probe succeeds", async (t) => {
  const member = Object.assign(new CountingMember(), { hasLeader: false });
  const { client, counts } = connect(t, () => member);
  const read = client.unary(range, { key });
  assert.ok(await pauses(member, 30, () => counts.failures));
  await assert.rejects(client.unary(range, { key }, { timeoutMs: 100 }), { outcome: "not-applied" });
  member.hasLeader = true;
  await read;
});

test("watches leave a partitioned member to which three balancers have led", async (t) => {
  const [cutOff, healthy] = [Object.assign(new CountingMember(), { hasLeader: false }), new CountingMember()];
  startWatches(connect(t, (i) => (i < 3 ? cutOff : healthy), ["a", "b", "c"]).client);
  await once(healthy, "watch");
});

test("clients start at every endpoint, unless they keep the order", async () => {
  const firstEndpoints = async (keepEndpointOrder: boolean | undefined) => {
    const { server } = new CountingMember();
    const used = new Set<string>();
    const channel = (endpoint: string) => {
      used.add(endpoint);
      return new LocalChannel(server);
    };
    for (let i = 0; i < 100; i++) {
      await using etcd = createClient({ endpoints: "a,b,c", keepEndpointOrder, channel });
      await etcd.count();
    }
    return [...used].sort();
  };
  assert.deepEqual(await firstEndpoints(undefined), ["a", "b", "c"]);
  assert.deepEqual(await firstEndpoints(true), ["a"]);
});

test("a round of attempts ends where the client started", (t) => {
  t.mock.method(Math, "random", () => 0.9);
  const pool = new EndpointPool(["a", "b", "c"], () => assert.fail(), noop);
  pool.startAtRandom();
  assert.deepEqual(
    ["c", "a", "b"].map((endpoint) => pool.skip(endpoint)),
    [false, false, true],
  );
});
