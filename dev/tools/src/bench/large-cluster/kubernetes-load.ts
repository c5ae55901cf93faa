/**
 * A model of the load that a Kubernetes cluster puts on etcd. Each node has a Lease that is renewed
 * every 10 s, a Node that is updated every 5 minutes, and 10 Pods. Of a million Pods, 150 are
 * replaced per second, each with 9 revisions and 5.5 Events. Each API server has a connection and a
 * watch for each resource, and periodically lists everything.
 *
 * The loop is open: a write has a scheduled time, from which its latency counts, however long it
 * waits for a connection or a free slot. A failed write is counted and not repeated. Connections
 * and watches resume by themselves, so members can restart at any time.
 */
import assert from "node:assert/strict";
import { SeededRandom } from "@etcd-ts/base";
import { eventually, protobuf, until } from "@etcd-ts/harness";
import { type Call, Channel } from "./channel.ts";
import { type ListMethod, list } from "./list.ts";
import { IDLE, Resource, UNCERTAIN, WRITING } from "./resource.ts";
import { layoutOf, Scanner, type Visitor } from "./scanner.ts";
import { Tally } from "./tally.ts";
import { WatchChecker } from "./watch-checker.ts";

export interface LoadOptions {
  readonly nodes: number;
  readonly podBytes: number;
  readonly apiServers: number;
  /** The period of each API server's list. 0: no periodic lists. */
  readonly listSeconds: number;
  /**
   * Closes the loop: the same mix of writes runs as fast as the server accepts it. Events must then
   * expire sooner, or they would pile up. Each connection begins with the odd `firstStreamId`.
   */
  readonly fullSpeed?: { readonly eventTtlSeconds: number; readonly firstStreamId: number };
}

const [LEASE_BYTES, NODE_BYTES, EVENT_BYTES] = [470, 8000, 530];
const [LEASE_SECONDS, NODE_SECONDS] = [10, 300];
const [PODS_PER_NODE, POD_REPLACEMENTS_PER_SECOND, POD_REVISIONS, POD_EVENTS] = [10, 150e-6, 9, 5.5];
/** An API server attaches Events to one etcd lease until one of the first two limits is reached. */
const [LEASE_EVENTS_MAX, LEASE_REUSE_MS, EVENT_TTL_SECONDS] = [1000, 60_000, 3660];
const WRITES_IN_FLIGHT_MAX = 2000;
const FILL_IN_FLIGHT_MAX = 500;
/** At full speed, this many Pods are being replaced, so that few writes wait for their predecessor. */
const FULL_SPEED_REPLACEMENTS = 20;
const WATCH_RETRY_MS = 100;

/** The API servers' view of one resource. The arrays have an element for each API server. */
interface Store {
  readonly resource: Resource;
  readonly channels: Channel[];
  readonly watches: WatchChecker[];
}

/** Writes at a fixed rate. `maybeStart` returns false if the nth write has to wait. */
interface Schedule {
  readonly intervalMs: number;
  readonly maybeStart: (n: number, dueMs: number) => boolean;
  started: number;
}

interface EventLease {
  /** The `lease` field of a PutRequest. */
  field: Buffer;
  events: number;
  reusableUntilMs: number;
  isGranting: boolean;
}

export class KubernetesLoad {
  /** The caller replaces it to begin a new period. */
  tally = new Tally();
  /** The highest acknowledged revision. */
  revision = 0;
  /** At full speed, no write begins while `revision` has reached this. */
  revisionMax = Infinity;
  /** The revision of the last compaction that was requested. */
  compactedRevision = 0;
  /** `fill` finds out whether the server has RangeStream. */
  streamedListMethod: ListMethod = "Range";
  private readonly stores: Record<"leases" | "nodes" | "pods" | "events", Store>;
  private readonly channels: Channel[];
  private readonly schedules: Schedule[];
  private readonly writes: Write[];
  private readonly freeWrites: Write[];
  /** The time at which the schedules began, moved forward by each pause. */
  private originMs = 0;
  private pausedAtMs: number | undefined = 0;
  private readonly timers: NodeJS.Timeout[] = [];
  /** The revision at each tenth of a second since the last compaction's revision. */
  private readonly history: { atMs: number; revision: number }[] = [];
  private isClosed = false;

  /** The nth API server connects to the nth URL first. */
  constructor(
    urls: readonly string[],
    private readonly options: LoadOptions,
  ) {
    const { nodes, podBytes, apiServers } = options;
    const storeOf = (name: string, count: number, bytes: number): Store => ({
      resource: new Resource(name, count, bytes),
      channels: Array.from(
        { length: apiServers },
        (_, i) => new Channel(urls, i, options.fullSpeed?.firstStreamId),
      ),
      watches: [],
    });
    this.stores = {
      leases: storeOf("leases", nodes, LEASE_BYTES),
      nodes: storeOf("minions", nodes, NODE_BYTES),
      pods: storeOf("pods", nodes * PODS_PER_NODE, podBytes),
      events: storeOf("events", 0, EVENT_BYTES),
    };
    this.channels = Object.values(this.stores).flatMap(({ channels }) => channels);
    this.schedules = this.createSchedules();
    this.writes = Array.from(
      { length: WRITES_IN_FLIGHT_MAX },
      () => new Write((write, error) => this.onWriteEnd(write, error)),
    );
    this.freeWrites = [...this.writes];
  }

  /** Creates the Leases, Nodes and Pods as fast as the server accepts them. */
  async fill() {
    await until(() => this.isConnected, { intervalMs: 5 });
    this.streamedListMethod = await this.stores.pods.channels[0]!.stream("KV/RangeStream", { key: "-" }).then(
      () => "RangeStream",
      (error) => (error.message.includes("status 12:") ? "Range" : Promise.reject(error)),
    );
    // The Leases come last, because they are the most recent writes of a running cluster.
    for (const store of [this.stores.pods, this.stores.nodes, this.stores.leases]) {
      let created = 0;
      const createMore = () => {
        while (created < store.resource.count && this.writesInFlight < FILL_IN_FLIGHT_MAX) {
          const isStarted = this.maybeWrite(store, 0, created, false, performance.now());
          if (!isStarted) break;
          created++;
        }
        store.channels[0]!.flush();
        return this.isClosed || (created === store.resource.count && this.writesInFlight === 0);
      };
      store.channels[0]!.onRoom = createMore;
      await until(createMore, { intervalMs: 1, timeoutMs: Infinity });
    }
  }

  /** Starts the watches, the writes and the periodic lists. */
  start() {
    assert(this.timers.length === 0 && !this.isClosed);
    const { apiServers, listSeconds } = this.options;
    for (let apiServer = 0; apiServer < apiServers; apiServer++) {
      for (const store of Object.values(this.stores)) this.watch(store, apiServer);
      if (listSeconds > 0)
        this.scheduleList(apiServer, (listSeconds * 1000 * (apiServer + 0.5)) / apiServers);
    }
    const noteRevision = () => this.history.push({ atMs: performance.now(), revision: this.revision });
    noteRevision();
    this.timers.push(
      setInterval(() => this.tick(), 1),
      setInterval(noteRevision, 100),
    );
    this.resume();
  }

  /** No write or periodic list falls due until `resume`. */
  pause() {
    this.pausedAtMs ??= performance.now();
  }

  resume() {
    this.originMs += performance.now() - (this.pausedAtMs ?? assert.fail("the load is not paused"));
    this.pausedAtMs = undefined;
  }

  get isConnected() {
    return this.channels.every(({ isReady }) => isReady);
  }

  get exhaustedConnections() {
    return this.channels.reduce((sum, channel) => sum + channel.exhaustedConnections, 0);
  }

  /** Call before a cluster starts that was restored with a bump to this revision. */
  skipTo(revision: number) {
    this.revision = this.compactedRevision = revision;
  }

  /** The age of the oldest write that is due and has no response. 0: there is none. */
  get writeLagMs() {
    let oldestMs = Infinity;
    for (const schedule of this.timers.length > 0 && !this.options.fullSpeed ? this.schedules : []) {
      const dueMs = this.nextDueMs(schedule);
      if (dueMs <= (this.pausedAtMs ?? Infinity)) oldestMs = Math.min(oldestMs, dueMs);
    }
    for (const write of this.writes)
      if (write.store !== undefined) oldestMs = Math.min(oldestMs, write.dueMs);
    return Math.max(0, performance.now() - oldestMs);
  }

  /** The age of the oldest acknowledged write that a watch has not delivered. 0: there is none. */
  get eventLagMs() {
    const watches = Object.values(this.stores).flatMap((store) => store.watches);
    return Math.max(0, performance.now() - Math.min(...watches.map((watch) => watch.oldestDueMs)));
  }

  /** What the watches did wrong. It is meaningful when the load is paused and has no lag. */
  watchFaults() {
    return Object.values(this.stores).flatMap(({ resource, watches }) =>
      watches.flatMap((watch) => watch.faults().map((fault) => `watch of ${resource.name}: ${fault}`)),
    );
  }

  /** Lists every resource at its latest known revision, which the writes soon make a past one. */
  async listAll(apiServer: number, method: ListMethod) {
    for (const { resource, channels } of Object.values(this.stores)) {
      const count = await list(channels[apiServer]!, resource, this.revision, method);
      // A few Pods are between their delete and their create.
      if (count < resource.count * 0.99)
        throw new Error(`${method} returned ${count} of ${resource.count} ${resource.name}`);
    }
  }

  canCompact(ageSeconds: number) {
    return (this.history[this.historyIndexOf(ageSeconds)]?.revision ?? 0) > this.compactedRevision;
  }

  /** Compacts to the revision of `ageSeconds` ago, and waits until the member has removed the rest. */
  async compact(ageSeconds: number) {
    const index = this.historyIndexOf(ageSeconds);
    assert(index >= 0, "the load has not run that long");
    const { revision } = this.history.splice(0, index + 1).at(-1)!;
    this.compactedRevision = revision;
    await this.stores.nodes.channels[0]!.stream("KV/Compact", { revision, physical: true });
  }

  close() {
    this.isClosed = true;
    for (const timer of this.timers) clearInterval(timer);
    for (const channel of this.channels) channel.close();
  }

  private historyIndexOf(ageSeconds: number) {
    const limitMs = performance.now() - ageSeconds * 1000;
    return this.history.findLastIndex(({ atMs }) => atMs <= limitMs);
  }

  private get writesInFlight() {
    return this.writes.length - this.freeWrites.length;
  }

  private createSchedules(): Schedule[] {
    const { leases, nodes, pods } = this.stores;
    const { apiServers } = this.options;
    const schedule = (perSecond: number, maybeStart: Schedule["maybeStart"]) => ({
      intervalMs: 1000 / perSecond,
      maybeStart,
      started: 0,
    });
    const updates = (store: Store, periodSeconds: number) =>
      schedule(store.resource.count / periodSeconds, (n, dueMs) =>
        this.maybeWrite(store, n % apiServers, n % store.resource.count, false, dueMs),
      );
    const replacements = pods.resource.count * POD_REPLACEMENTS_PER_SECOND;
    const concurrent = this.options.fullSpeed ? FULL_SPEED_REPLACEMENTS : Math.ceil(replacements);
    // In the order of their creation, the previous values would be adjacent in the file.
    const podOrder = shuffled(pods.resource.count);
    const eventLeases = Array.from(
      { length: apiServers },
      (): EventLease => ({ field: Buffer.alloc(0), events: 0, reusableUntilMs: 0, isGranting: false }),
    );
    return [
      updates(leases, LEASE_SECONDS),
      updates(nodes, NODE_SECONDS),
      schedule(replacements * POD_REVISIONS, (n, dueMs) => {
        // The steps of one replacement are a delete, a create and updates, a second or more apart.
        const step = n % POD_REVISIONS;
        const turn = Math.floor(n / POD_REVISIONS) + (POD_REVISIONS - 1 - step) * concurrent;
        return this.maybeWrite(pods, n % apiServers, podOrder[turn % podOrder.length]!, step === 0, dueMs);
      }),
      schedule(replacements * POD_EVENTS, (n, dueMs) =>
        this.maybeCreateEvent(n % apiServers, eventLeases[n % apiServers]!, n, dueMs),
      ),
    ];
  }

  private nextDueMs({ started, intervalMs }: Schedule) {
    return this.originMs + started * intervalMs;
  }

  private tick() {
    if (this.options.fullSpeed === undefined) this.startDueWrites();
    else if (this.pausedAtMs === undefined && this.revision < this.revisionMax) this.startWritesInOrder();
    for (const channel of this.channels) channel.flush();
  }

  private startWritesInOrder() {
    const nowMs = performance.now();
    for (;;) {
      let next = this.schedules[0]!;
      for (const schedule of this.schedules)
        if (this.nextDueMs(schedule) < this.nextDueMs(next)) next = schedule;
      const isStarted = next.maybeStart(next.started, nowMs);
      if (!isStarted) return;
      next.started++;
    }
  }

  private startDueWrites() {
    const nowMs = this.pausedAtMs ?? performance.now();
    // The schedules take turns, or a backlog of the first would take all free slots.
    for (let isBusy = true; isBusy; ) {
      isBusy = false;
      for (const schedule of this.schedules) {
        const dueMs = this.nextDueMs(schedule);
        const isStarted = dueMs <= nowMs && schedule.maybeStart(schedule.started, dueMs);
        if (isStarted) schedule.started++;
        isBusy ||= isStarted;
      }
    }
  }

  private maybeCreateEvent(apiServer: number, lease: EventLease, event: number, dueMs: number) {
    const store = this.stores.events;
    if (lease.events < LEASE_EVENTS_MAX && dueMs < lease.reusableUntilMs) {
      const isStarted = this.maybeWrite(store, apiServer, event, false, dueMs, lease.field);
      if (isStarted) lease.events++;
      return isStarted;
    }
    if (!lease.isGranting && store.channels[apiServer]!.isReady)
      this.grant(store.channels[apiServer]!, lease);
    return false;
  }

  private async grant(channel: Channel, lease: EventLease) {
    lease.isGranting = true;
    try {
      const TTL = this.options.fullSpeed?.eventTtlSeconds ?? EVENT_TTL_SECONDS;
      const { ID } = await channel.unary("Lease/LeaseGrant", { TTL });
      lease.field = protobuf.encode("etcdserverpb.PutRequest", { lease: ID });
      lease.events = 0;
      lease.reusableUntilMs = performance.now() + Math.min(LEASE_REUSE_MS, (TTL * 1000) / 4);
    } catch (error) {
      this.countFailedWrite((error as Error).message);
    }
    lease.isGranting = false;
  }

  private maybeWrite(
    store: Store,
    apiServer: number,
    object: number,
    wantsDelete: boolean,
    dueMs: number,
    lease?: Buffer,
  ) {
    const { resource } = store;
    const channel = store.channels[apiServer]!;
    const isTracked = object < resource.count;
    if (this.freeWrites.length === 0 || !channel.hasRoom(resource.txnBytesMax)) return false;
    if (isTracked && resource.states[object] === WRITING) return false;
    const write = this.freeWrites.pop()!;
    // The delete of an absent key would succeed without an event.
    const isDelete = wantsDelete && resource.revisions[object]! > 0;
    write.prepare(store, object, isDelete, isTracked && resource.states[object] === UNCERTAIN, dueMs);
    resource.write(channel, write, object, isDelete, dueMs, lease);
    if (isTracked) resource.states[object] = WRITING;
    return true;
  }

  private onWriteEnd(write: Write, error: string | undefined) {
    const { object, dueMs } = write;
    const { resource, watches } = write.store!;
    write.store = undefined;
    this.freeWrites.push(write);
    if (this.isClosed) return;
    this.tally.writes.add(performance.now() - dueMs);
    if (error !== undefined) {
      this.countFailedWrite(`KV/Txn: ${error}`);
      for (const watch of watches) watch.onUnknownOutcome();
    } else if (write.hasSucceeded) {
      this.revision = Math.max(this.revision, write.revision);
      for (const watch of watches) watch.onAcknowledged(write.revision, dueMs);
    } else if (!write.mayConflict || isOlder(write.foundRevision, resource.revisions[object]!)) {
      this.countFailedWrite(LOST_WRITE);
    }
    if (object >= resource.count) return;
    resource.states[object] = error === undefined ? IDLE : UNCERTAIN;
    if (error !== undefined) return;
    const written = write.isDelete ? 0 : write.revision;
    resource.revisions[object] = write.hasSucceeded ? written : write.foundRevision;
    if (resource.revisions[object] === 0) resource.generations[object]!++;
  }

  private countFailedWrite(error: string) {
    this.tally.failedWrites++;
    this.tally.addError(error);
  }

  private async watch({ resource, channels, watches }: Store, apiServer: number) {
    const onPut = (dueMs: number) => this.tally.events.add(performance.now() - dueMs);
    const checker = new WatchChecker(this.revision, resource === this.stores.events.resource, onPut);
    watches.push(checker);
    const watchUntilClosed = async () => {
      if (this.isClosed) return true;
      checker.restart();
      // A quiet watch's last revision can be compacted. If that skips an event, it is missing.
      const start_revision = Math.max(checker.revision, this.compactedRevision) + 1;
      const create_request = { ...resource.range, start_revision, progress_notify: true, prev_kv: true };
      await channels[apiServer]!.stream("Watch/Watch", { create_request }, (data, lo, hi) =>
        checker.scanner.push(data, lo, hi),
      );
      return false;
    };
    await eventually(watchUntilClosed, { intervalMs: WATCH_RETRY_MS, timeoutMs: Infinity });
  }

  /** Every second API server uses RangeStream. A list that outlasts the period delays the next. */
  private scheduleList(apiServer: number, delayMs: number) {
    const run = async () => {
      const beginMs = performance.now();
      try {
        if (this.pausedAtMs !== undefined) return;
        await this.listAll(apiServer, apiServer % 2 === 0 ? "Range" : this.streamedListMethod);
        this.tally.listSeconds.push((performance.now() - beginMs) / 1000);
      } catch (error) {
        this.tally.addError(`periodic list: ${(error as Error).message}`);
      } finally {
        this.scheduleList(apiServer, beginMs + this.options.listSeconds * 1000 - performance.now());
      }
    };
    setTimeout(() => this.isClosed || run(), Math.max(0, delayMs)).unref();
  }
}

/** Only this load writes, so the server has lost or invented a write. */
export const LOST_WRITE = "an object does not have the revision of its last acknowledged write";

const [HEADER_REVISION, SUCCEEDED, FOUND_MOD_REVISION] = [0x13, 0x2, 0x3123];
const TXN_LAYOUT = layoutOf([0x1, 0x3, 0x31, 0x312]);

/** A reusable slot for a txn in flight and its response. */
class Write implements Call, Visitor {
  /** Undefined while the slot is free. */
  store: Store | undefined;
  object = 0;
  isDelete = false;
  mayConflict = false;
  dueMs = 0;
  hasSucceeded = false;
  revision = 0;
  /** The object's mod revision, if the comparison failed. */
  foundRevision = 0;
  private readonly scanner = new Scanner(TXN_LAYOUT, this);

  constructor(private readonly onWriteEnd: (write: Write, error: string | undefined) => void) {}

  prepare(store: Store, object: number, isDelete: boolean, mayConflict: boolean, dueMs: number) {
    this.store = store;
    this.object = object;
    this.isDelete = isDelete;
    this.mayConflict = mayConflict;
    this.dueMs = dueMs;
    this.hasSucceeded = false;
    this.foundRevision = 0;
    this.scanner.reset();
  }

  onData(data: Buffer, lo: number, hi: number) {
    this.scanner.push(data, lo, hi);
  }

  onEnd(error: string | undefined) {
    this.onWriteEnd(this, error);
  }

  onNumber(path: number, value: number) {
    if (path === HEADER_REVISION) this.revision = value;
    else if (path === SUCCEEDED) this.hasSucceeded = value === 1;
    else if (path === FOUND_MOD_REVISION) this.foundRevision = value;
  }

  onBytes() {}

  onLeave() {}
}

/** An absent object has revision 0, and may have been deleted by a write that seemed to fail. */
function isOlder(foundRevision: number, acknowledgedRevision: number) {
  return foundRevision > 0 && foundRevision < acknowledgedRevision;
}

/** The numbers below `count`, in an order that is the same in each run. */
function shuffled(count: number) {
  const random = new SeededRandom(1);
  const order = new Uint32Array(count);
  for (let i = 0; i < count; i++) {
    const other = random.below(i + 1);
    order[i] = order[other]!;
    order[other] = i;
  }
  return order;
}
