/** Watches and waiters at members that keep their streams open but deliver nothing. */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { type TestContext, test } from "node:test";
import { GrpcServer, LocalChannel, type StreamCall } from "@etcd-ts/grpc";
import {
  createKeyValue,
  createRangeResponse,
  createResponseHeader,
  createWatchResponse,
  decodeRangeRequest,
  decodeWatchRequest,
  ERRORS,
  encodeKeyValue,
  encodeWatchResponse,
  KVService,
  RangeResponseCodec,
  WatchService,
} from "@etcd-ts/proto";
import { WaitQueue } from "../concurrency/wait-queue.ts";
import { RpcClient } from "../rpc/rpc-client.ts";
import { noop } from "../runtime/timers.ts";
import { currentHeader, ResumableWatch } from "./resumable-watch.ts";

const header = createResponseHeader({ revision: 10, raftTerm: 2 });
const key = Uint8Array.of(1);

/** Emits "read" and "watch". It ignores progress requests. */
class SilentMember extends EventEmitter {
  readonly server = new GrpcServer({});
  readonly starts: number[] = [];
  progressRequests = 0;
  isStalled = false;
  /** What reads see. */
  revision = header.revision;
  clusterId = header.clusterId;
  keyCount = 0;
  isCompacted = false;
  /** Whether single keys are read from a cache, as by a proxy with leasing. */
  hasCache = false;
  lastWatch: StreamCall | undefined;
  /** The results of the next reads. */
  results: Uint8Array[][] = [];

  constructor() {
    super();
    this.server.addUnary(KVService.methods.range.path, (call, message) => {
      this.emit("read");
      const { revision, rangeEnd } = decodeRangeRequest(message);
      if (this.isCompacted && revision > 0) return call.fail(ERRORS.compacted.code, ERRORS.compacted.message);
      const current = { ...header, clusterId: this.clusterId, revision: this.revision };
      const response = createRangeResponse({
        header: this.hasCache && rangeEnd.length === 0 ? header : current,
        kvs: this.results.shift() ?? [],
        count: this.keyCount,
      });
      if (!this.isStalled) call.respond(RangeResponseCodec.encode(response));
    });
    this.server.addStream(WatchService.methods.watch.path, (call) => ({
      onMessage: (message) => {
        const request = decodeWatchRequest(message);
        if (request.case !== "createRequest") return void this.progressRequests++;
        this.starts.push(request.value.startRevision);
        call.send(encodeWatchResponse(createWatchResponse({ created: true, header })));
        this.lastWatch = call;
        this.emit("watch");
      },
      onHalfClose: noop,
      onCancel: noop,
      onDrain: noop,
    }));
  }

  async reads(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await once(this, "read");
  }
}

function setUp(t: TestContext) {
  const members = { a: new SilentMember(), b: new SilentMember() };
  const channel = (name: string) => new LocalChannel(members[name as "a" | "b"].server);
  const client = new RpcClient({ endpoints: ["a", "b"], channel, requireLeader: true, probeIntervalMs: 50 });
  t.after(() => client.close());
  const watch = () => {
    const options = { requestsProgress: true };
    new ResumableWatch(client, { key }, options).responses().next().catch(noop);
    return once(members.a, "watch");
  };
  return { ...members, client, watch };
}

test("a watch moves from a stalled member to a healthy one, and keeps its position", async (t) => {
  const { a, b, watch } = setUp(t);
  a.isStalled = true;
  await Promise.all([watch(), once(b, "watch")]);
  assert.deepEqual(b.starts, [11]);
});

test("a watch that avoids gaps stays with a stalled member until its position is past a compaction", async (t) => {
  const { a, b, client } = setUp(t);
  const responses = new ResumableWatch(client, { key }, { avoidsGaps: true }).responses();
  const next = responses.next();
  await once(a, "watch");
  a.isStalled = b.isCompacted = true;
  await b.reads(6);
  assert.deepEqual([client.pool.current, b.starts], ["b", []]);
  b.isCompacted = false;
  a.lastWatch!.send(encodeWatchResponse(createWatchResponse({ header: { ...header, revision: 20 } })));
  await next;
  responses.next().catch(noop);
  await once(b, "watch");
  assert.deepEqual(b.starts, [21]);
});

test("a watch leaves an endpoint that was removed from the pool", async (t) => {
  const { b, client, watch } = setUp(t);
  await watch();
  client.pool.replace(["b"]);
  await once(b, "watch");
});

test("a watch stays with its member while all members are slow", async (t) => {
  const { a, b, watch } = setUp(t);
  a.isStalled = b.isStalled = true;
  await Promise.all([watch(), b.reads(4)]);
  assert.deepEqual([a.starts, b.starts], [[0], []]);
});

test("a watch does not repeat an ignored progress request while there is no progress", async (t) => {
  const { a, watch } = setUp(t);
  await Promise.all([watch(), a.reads(2)]);
  const { progressRequests } = a;
  await a.reads(3);
  assert.equal(a.progressRequests, progressRequests);
});

test("a silent watch is stale while the keys differ from what it has delivered", async (t) => {
  const { a, client } = setUp(t);
  const owner = new EventEmitter();
  const options = { onStale: (isStale: boolean) => owner.emit("stale", isStale) };
  a.revision++;
  new ResumableWatch(client, { key }, options).responses().next().catch(noop);
  await a.reads(3);
  a.keyCount++;
  a.revision++;
  assert.deepEqual(await once(owner, "stale"), [true]);
  a.keyCount--;
  a.revision++;
  assert.deepEqual(await once(owner, "stale"), [false]);
});

for (const [name, change] of Object.entries({ "rolled back": { revision: 9 }, replaced: { clusterId: 7n } }))
  for (const options of [{ requestsProgress: true }, { onStale: noop }])
    test(`a silent watch with ${Object.keys(options)} reports that the cluster was ${name}`, async (t) => {
      const { a, client } = setUp(t);
      const next = new ResumableWatch(client, { key }, { ...options, observed: header }).responses().next();
      await once(a, "watch");
      Object.assign(a, change);
      await assert.rejects(next, { name: "WatchGapError", reason: "restored" });
    });

test("a watch delivers no response of another cluster on its old stream", async (t) => {
  const { a, client } = setUp(t);
  const next = new ResumableWatch(client, { key }, { observed: header }).responses().next();
  await once(a, "watch");
  a.clusterId = 7n;
  a.lastWatch!.send(encodeWatchResponse(createWatchResponse({ header: { ...header, clusterId: 7n } })));
  await assert.rejects(next, { name: "WatchGapError", reason: "restored" });
});

test("a silent watch that can no longer be confirmed ends", async (t) => {
  const { a, client } = setUp(t);
  a.revision++;
  a.isCompacted = true;
  const longKey = new Uint8Array(300_000);
  const watch = new ResumableWatch(client, { key: longKey }, { onStale: noop });
  await assert.rejects(watch.responses().next(), { reason: "compacted" });
});

test("the current revision does not come from the leasing cache of a proxy", async (t) => {
  const { a, client } = setUp(t);
  a.revision++;
  a.hasCache = true;
  assert.equal((await currentHeader(client, key, undefined)).revision, a.revision);
});

test("a lock waiter notices its turn although its watch delivers nothing", async (t) => {
  const { a, client } = setUp(t);
  client.pool.replace(["a"]);
  const ticket = { key, createRevision: 9 };
  const own = encodeKeyValue(createKeyValue(ticket));
  a.results = [[encodeKeyValue(createKeyValue({ key: Uint8Array.of(2), createRevision: 8 }))]];
  // From now on, the queue holds only the waiter's own key.
  const { range } = KVService.methods;
  a.once("watch", () => a.revision++);
  a.once("watch", () =>
    t.mock.method(client, "persist", async (_: typeof range, request: { key: Uint8Array }) =>
      createRangeResponse({ header, kvs: request.key === key ? [own] : [] }),
    ),
  );
  assert.deepEqual((await new WaitQueue(client, key).waitUntilFirst(ticket, t.signal))?.kvs, [own]);
});

test("a watch that a proxy cancels for lack of a member is created again", async (t) => {
  const { a, client, watch } = setUp(t);
  client.pool.replace(["a"]);
  await watch();
  const cancelReason = "rpc error: code = Unavailable desc = keepalive ping failed to receive ACK";
  a.lastWatch!.send(encodeWatchResponse(createWatchResponse({ canceled: true, cancelReason, header })));
  await once(a, "watch");
  assert.deepEqual(a.starts, [0, 11]);
});

test("a watch that cannot detect a restore relies on progress only after a compaction", async (t) => {
  const { a, client } = setUp(t);
  client.pool.replace(["a"]);
  const responses = new ResumableWatch(client, { key }, { requestsProgress: true }).responses();
  const progress = responses.next();
  await once(a, "watch");
  a.lastWatch!.send(encodeWatchResponse(createWatchResponse({ header: { ...header, revision: 50 } })));
  await progress;
  a.revision = 50;
  const next = responses.next();
  a.lastWatch!.fail(ERRORS.noLeader.code, ERRORS.noLeader.message);
  await once(a, "watch");
  a.lastWatch!.send(
    encodeWatchResponse(createWatchResponse({ canceled: true, compactRevision: 40, header })),
  );
  await once(a, "watch");
  assert.deepEqual(a.starts, [0, 11, 51]);
  const restarted = once(a, "watch");
  a.lastWatch!.send(encodeWatchResponse(createWatchResponse({ header: { ...header, revision: 70 } })));
  await next;
  const last = responses.next();
  a.lastWatch!.fail(ERRORS.noLeader.code, ERRORS.noLeader.message);
  await restarted;
  a.revision = 60;
  a.lastWatch!.send(
    encodeWatchResponse(createWatchResponse({ canceled: true, compactRevision: 55, header })),
  );
  assert.equal(
    (await last).value?.compactRevision,
    55,
    "the cluster is behind the progress, so it was restored",
  );
});

test("a watch requires a leader, unless it is told to stay without one", async (t) => {
  const { a, client } = setUp(t);
  client.pool.replace(["a"]);
  const stream = t.mock.method(client, "stream");
  for (const staysWithoutLeader of [false, true]) {
    new ResumableWatch(client, { key }, { staysWithoutLeader }).responses().next().catch(noop);
    await once(a, "watch");
  }
  const required = stream.mock.calls.map((call) => call.arguments[1]?.metadata?.hasleader);
  assert.deepEqual(required, ["true", undefined]);
});
