/**
 * The clients of a chaos run. They send the simulator's operations to every member, and record them
 * in the simulator's `History`, so that the same checkers apply to simulated and real clusters.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  createWatchCreateRequest,
  decodeEvent,
  decodeKeyValue,
  EventType,
  KVService,
  LeaseService,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import {
  History,
  LEASED_PREFIX,
  type LeaseHistory,
  type Operation,
  OperationGenerator,
  requestOf,
  type WatchHistory,
} from "@etcd-ts/sim";
import { eventually, USER_KEYS } from "./cluster.ts";
import { attempt } from "./connection.ts";
import { comparedIncrement, unconditionalIncrement } from "./counters.ts";
import { FailedCalls } from "./failed-calls.ts";
import type { Machine } from "./machine.ts";

const CLIENTS_PER_MEMBER = 2;
const WATCHERS = 3;
/** Longer than any fault, so no fault excuses the loss of a lease that is kept alive. */
const KEPT_TTL_SECONDS = 30;
const KEPT_LEASES = 5;
const ABANDONED_TTL_SECONDS = 3;
/**
 * Longer than a member's request timeout, so that a failure is the member's. Also longer than a
 * pause, so that a deposed leader gets the chance to serve a stale read.
 */
const LONG_TIMEOUT_MS = 15_000;

export class Workload {
  readonly history = new History();
  readonly failedCalls = new FailedCalls();
  /** When the latest acknowledged put was sent. */
  lastPutSentAtMs = 0;
  private lastPutAcknowledgedAtMs = performance.now();
  private longestOutageMs = 0;
  private leaseCount = 0n;
  private readonly clients: Promise<void>[] = [];

  constructor(
    private readonly machines: readonly Machine[],
    private readonly random: Random,
    private readonly onViolation: (description: string) => void,
  ) {}

  start(): void {
    for (const machine of this.machines) {
      for (let i = 0; i < CLIENTS_PER_MEMBER; i++) this.startClient(machine, `${machine.host.name}.${i}`);
      this.startProbe(machine);
      this.startCounters(machine);
    }
    for (let i = 0; i < KEPT_LEASES; i++) this.clients.push(this.keepLeaseAlive());
    this.repeat(500, () => this.abandonLease());
    this.repeat(500, () => this.accessWithoutPermission());
    this.repeat(4000, () => this.compact());
    for (let i = 0; i < WATCHERS; i++)
      void watchAll(this.history.watch(`watch ${i}`, "\0", "\xff"), this.machines, this.random);
  }

  /** Stops all clients but the watchers, which have to see the last leases expire. */
  async stop(): Promise<void> {
    this.history.closed = true;
    await Promise.all(this.clients);
  }

  /** The longest time without an acknowledged put since the previous call. */
  takeLongestOutageMs(): number {
    const { longestOutageMs } = this;
    this.longestOutageMs = 0;
    return longestOutageMs;
  }

  private startClient(machine: Machine, name: string): void {
    const operations = new OperationGenerator(name, this.random, this.history);
    this.repeat(80, async () => {
      const operation = operations.next();
      if (operation.kind === "compact") return;
      const result = await this.execute(
        machine,
        operation,
        operation.kind === "get" ? LONG_TIMEOUT_MS : 3000,
      );
      if (result?.txn !== undefined) operations.onTxnOutcome(result.txn);
    });
  }

  /**
   * Sends at a fixed rate, because a client that waits for a timeout misses the end of an outage.
   */
  private startProbe(machine: Machine): void {
    let count = 0;
    this.repeat(200, () => {
      const value = `${machine.host.name}.${++count}`;
      void this.execute(machine, { kind: "put", key: "probe", value });
      if (count % 3 === 0)
        void this.execute(machine, { kind: "get", key: "probe", atRevision: 0 }, LONG_TIMEOUT_MS);
    });
  }

  /** Pauses little, so that increments are in flight when the leader changes. */
  private startCounters(machine: Machine): void {
    let count = 0;
    let known: string | undefined;
    const tag = () => `${machine.host.name}.${++count}`;
    this.repeat(20, async () => {
      const increments = [comparedIncrement(tag(), known), unconditionalIncrement(tag())];
      const [compared] = await Promise.all(
        increments.map((it) => this.execute(machine, it, LONG_TIMEOUT_MS)),
      );
      if (compared !== undefined) known = compared.txn!.results.at(-1) as string | undefined;
    });
  }

  private async execute(machine: Machine, operation: Operation, timeoutMs = 3000) {
    const sentAtMs = performance.now();
    const entry = this.history.invoke(operation, sentAtMs);
    const { method, request, decode } = requestOf(operation);
    const call = machine.user.call(method, request as object, timeoutMs);
    const response = await attempt(this.failedCalls.count(machine, call));
    if (response === undefined) return undefined;
    const result = { atMs: performance.now(), ...decode(response) };
    this.history.acknowledge(entry, result);
    if (operation.kind === "put") {
      this.longestOutageMs = Math.max(this.longestOutageMs, result.atMs - this.lastPutAcknowledgedAtMs);
      this.lastPutAcknowledgedAtMs = result.atMs;
      this.lastPutSentAtMs = Math.max(this.lastPutSentAtMs, sentAtMs);
    }
    return result;
  }

  private async keepLeaseAlive(): Promise<void> {
    const lease = await eventually("grant a lease", () => this.grant(KEPT_TTL_SECONDS));
    while (!this.history.closed && lease.lostAtMs === undefined) {
      await this.renew(lease);
      await sleep(500);
    }
    if (lease.lostAtMs !== undefined) this.onViolation(`lease ${lease.id} expired while it was kept alive`);
    lease.revokeInvokedAtMs = performance.now();
    await attempt(this.anyMachine().root.call(LeaseService.methods.leaseRevoke, { id: lease.id }));
  }

  private async abandonLease(): Promise<void> {
    const lease = await attempt(this.grant(ABANDONED_TTL_SECONDS));
    for (let i = this.random.below(5); lease !== undefined && i > 0; i--) {
      await sleep(500);
      await this.renew(lease);
    }
  }

  private async grant(ttlSeconds: number): Promise<LeaseHistory> {
    const [machine, id, sentAtMs] = [this.anyMachine(), ++this.leaseCount, performance.now()];
    await machine.user.call(LeaseService.methods.leaseGrant, { id, ttl: ttlSeconds });
    const lease = this.history.lease(id, ttlSeconds, [sentAtMs]);
    for (const n of [1, 2])
      await this.execute(machine, {
        kind: "put",
        key: `${LEASED_PREFIX}${id}/${n}`,
        value: "held",
        lease: id,
      });
    return lease;
  }

  /** A renewal counts from when it was sent: the response may have been delayed. */
  private async renew(lease: LeaseHistory): Promise<void> {
    const sentAtMs = performance.now();
    const { user, program } = this.anyMachine();
    const response = await attempt(user.call(LeaseService.methods.leaseKeepAlive, { id: lease.id }, 1000));
    if (response === undefined) return;
    if (response.ttl > 0) return void lease.renewedAtMs.push(sentAtMs);
    lease.lostAtMs ??= performance.now();
    // A deposed upstream leader does this to leases that its successor has granted.
    if (performance.now() < lease.renewedAtMs.at(-1)! + lease.ttlSeconds * 1000)
      console.log(
        `  ${program}, in term ${response.header?.raftTerm}, reports the live lease ${lease.id} as expired`,
      );
  }

  private async accessWithoutPermission(): Promise<void> {
    const { user, host } = this.anyMachine();
    const { put, range } = KVService.methods;
    const key = utf8Bytes(USER_KEYS.high);
    if ((await attempt(user.call(put, { key }))) ?? (await attempt(user.call(range, { key }))))
      this.onViolation(`${host.name} served a key outside the user's permissions`);
  }

  /** Stays behind the watchers, so that every revision can be checked. */
  private async compact(): Promise<void> {
    const revision = Math.min(...this.history.watches.map(({ nextRevision }) => nextRevision)) - 100;
    if (revision > 0 && revision < this.history.revisionSeen)
      await attempt(this.anyMachine().root.call(KVService.methods.compact, { revision }));
  }

  private repeat(intervalMs: number, step: () => Promise<void> | void): void {
    const loop = async () => {
      while (!this.history.closed) {
        await step();
        await sleep(intervalMs);
      }
    };
    this.clients.push(loop());
  }

  private anyMachine(): Machine {
    return this.machines[this.random.below(this.machines.length)]!;
  }
}

/** Watches all keys until the process ends, moving to another member every few seconds. */
export async function watchAll(
  watch: WatchHistory,
  machines: readonly Machine[],
  random: Random,
): Promise<never> {
  watch.firstRevision = watch.nextRevision = 1;
  const all = Uint8Array.of(0);
  for (;;) {
    const { root } = machines[random.below(machines.length)]!;
    const stream = root.open(WatchService.methods.watch, 500 + random.below(20_000));
    const value = createWatchCreateRequest({ key: all, rangeEnd: all, startRevision: watch.nextRevision });
    stream.write({ case: "createRequest", value });
    await attempt(stream.forEach(recordWatchResponse.bind(undefined, watch)));
    await sleep(100);
  }
}

function recordWatchResponse(watch: WatchHistory, response: WatchResponse): void {
  if (response.canceled)
    watch.endings.push(response.cancelReason || `compacted at ${response.compactRevision}`);
  const events = response.events.map((bytes) => {
    const { type, kv } = decodeEvent(bytes);
    const { key, value, modRevision } = decodeKeyValue(kv!);
    const text = type === EventType.DELETE ? undefined : utf8String(value);
    return { revision: modRevision, key: utf8String(key), value: text };
  });
  if (events.length === 0) return;
  watch.responses.push({ atMs: performance.now(), revision: response.header!.revision, events });
  watch.nextRevision = events.at(-1)!.revision + 1;
}
