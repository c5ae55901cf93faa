/**
 * `startCluster`: several embedded members with temporary data, for tests of failover. All members
 * bind their ports before any learns the others' addresses, so parallel tests cannot collide.
 */

import { randomUUID } from "node:crypto";
import type { Etcd, Lease } from "@etcd-ts/client/node";
import { type ClientOptions, type ClusterOptions, checkOptions, flagTexts, isObject } from "./options.ts";
import { faultsOf, OwnedClients } from "./owned-clients.ts";
import type { RaftProgress } from "./protocol.ts";
import { EmbeddedServer, type EtcdServer, startOrClose } from "./server.ts";

const POLL_INTERVAL_MS = 10;
/** Flags that differ between the members, or describe the cluster. */
const RESERVED_FLAGS = [
  "wal-dir",
  "listen-peer-urls",
  "initial-advertise-peer-urls",
  "advertise-client-urls",
  "initial-cluster",
  "initial-cluster-state",
];

/**
 * An embedded cluster. A member counts as available while it runs and is neither paused nor
 * isolated.
 */
export interface EtcdCluster extends AsyncDisposable {
  /** The members, named `m1`, `m2`, and so on. Each can be stopped and started. */
  readonly members: readonly EtcdServer[];
  /** The client URLs of all members. */
  readonly endpoints: readonly string[];
  /** Creates a client of all members. `close()` closes it too. */
  client(options?: ClientOptions): Etcd;
  /** Waits until the available members follow one of them. Rejects if they are not a quorum. */
  leader(): Promise<EtcdServer>;
  /**
   * Cuts a member off from its peers until `heal()`; clients can still reach it. For a client, like
   * {@link EtcdServer.isolate}.
   */
  isolate(target: EtcdServer | Etcd): Promise<void>;
  /** Ends the isolation of one member or client, or of all. */
  heal(target?: EtcdServer | Etcd): Promise<void>;
  /** Like {@link EtcdServer.loseResponse}. */
  loseResponse(client: Etcd): Promise<void>;
  /** Closes the client connections of all members that are not paused, without notice. */
  dropConnections(): Promise<void>;
  /** Like {@link EtcdServer.expireLease}, and waits until the available members have applied it. */
  expireLease(lease: Pick<Lease, "leaseId"> | string): Promise<void>;
  /** Like {@link EtcdServer.compact}, and waits until the available members have applied it. */
  compact(revision?: number): Promise<number>;
  /** Stops all members and removes their data. It can be called repeatedly. */
  close(): Promise<void>;
}

/**
 * Starts a cluster, and resolves when all members serve clients.
 *
 * @throws TypeError if an option or flag is invalid.
 * @example
 * await using cluster = await startCluster({ members: 3 });
 * await cluster.isolate(await cluster.leader());
 */
export async function startCluster(options: ClusterOptions = {}): Promise<EtcdCluster> {
  checkOptions(options, ["members", "flags", "onLog", "signal"]);
  options.signal?.throwIfAborted();
  const cluster = new EmbeddedCluster(options.signal);
  await startOrClose(cluster, options.signal, () => cluster.start(options));
  return cluster;
}

class EmbeddedCluster implements EtcdCluster {
  readonly members: EmbeddedServer[] = [];
  private readonly clients = new OwnedClients();
  private readonly onAbort = (): void => void this.close();

  constructor(private readonly signal: AbortSignal | undefined) {
    signal?.addEventListener("abort", this.onAbort);
  }

  async start({ members: count = 3, flags: given, onLog }: ClusterOptions): Promise<void> {
    const flags = { "initial-cluster-token": randomUUID(), ...flagTexts(given, RESERVED_FLAGS) };
    const { members } = this;
    for (let i = 1; i <= count; i++) members.push(new EmbeddedServer({ name: `m${i}`, flags, onLog }));
    const waiting: ((initialCluster: string) => void)[] = [];
    const onBound = () =>
      new Promise<string>((resolve) => {
        waiting.push(resolve);
        if (waiting.length < count) return;
        const initialCluster = members.map(({ name, peerUrls }) => `${name}=${peerUrls[0]}`).join();
        for (const resume of waiting) resume(initialCluster);
      });
    await Promise.all(members.map((member) => member.startWith(onBound)));
  }

  get endpoints(): readonly string[] {
    return this.members.flatMap(({ endpoints }) => endpoints);
  }

  leader(): Promise<EmbeddedServer> {
    return this.poll((all) => this.available().find(({ id }) => all.every(({ leader }) => leader === id)));
  }

  async isolate(target: EtcdServer | Etcd): Promise<void> {
    await this.own(target).setIsolated(true);
  }

  async heal(target?: EtcdServer | Etcd): Promise<void> {
    if (target !== undefined) return await this.own(target).setIsolated(false);
    for (const { clients } of this.members) clients.heal();
    this.clients.heal();
    await Promise.all(this.members.map((member) => member.setIsolated(false)));
  }

  async loseResponse(client: Etcd): Promise<void> {
    faultsOf(client).responsesToLose++;
  }

  client(options?: ClientOptions): Etcd {
    return this.clients.create(this.members, options);
  }

  async dropConnections(): Promise<void> {
    await Promise.all(
      this.members
        .filter(({ isRunning, isPaused }) => isRunning && !isPaused)
        .map((member) => member.dropConnections()),
    );
  }

  async expireLease(lease: Pick<Lease, "leaseId"> | string): Promise<void> {
    await (await this.leader()).expireLease(lease);
    await this.waitUntilApplied();
  }

  async compact(revision?: number): Promise<number> {
    const leader = await this.leader();
    // A follower can acknowledge a write before the leader has applied it.
    await this.waitUntilApplied();
    const compacted = await leader.compact(revision);
    await this.waitUntilApplied();
    return compacted;
  }

  async close(): Promise<void> {
    this.signal?.removeEventListener("abort", this.onAbort);
    await Promise.all(
      [this.clients, ...this.members.map(({ clients }) => clients)].map((clients) =>
        clients.close({ revokesLeases: false }),
      ),
    );
    // A graceful stop would wait for leadership transfers to members that are stopping too.
    await Promise.all(this.members.flatMap((member) => [member.kill(), member.close()]));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private own(target: EtcdServer | Etcd): { setIsolated(isIsolated: boolean): void | Promise<void> } {
    if (isObject(target) && "raw" in target) return faultsOf(target);
    const own = this.members.find((candidate) => candidate === target);
    if (own === undefined)
      throw new TypeError("the argument must be one of the cluster's members or clients");
    return own;
  }

  private available(): EmbeddedServer[] {
    return this.members.filter(
      ({ isRunning, isPaused, isIsolated }) => isRunning && !isPaused && !isIsolated,
    );
  }

  private async waitUntilApplied(): Promise<void> {
    const index = await this.poll((all) => Math.max(...all.map(({ committedIndex }) => committedIndex)));
    await this.poll((all) => all.every(({ appliedIndex }) => appliedIndex >= index) || undefined);
  }

  /** Reads the progress of the available members until `select` returns a value. */
  private async poll<T>(select: (all: readonly RaftProgress[]) => T | undefined): Promise<T> {
    for (let delayMs = 0; ; delayMs = POLL_INTERVAL_MS) {
      const calls = this.available().map((member) => member.runningThread().call("progress", delayMs));
      const all = (await Promise.allSettled(calls)).flatMap((result) =>
        result.status === "fulfilled" ? [result.value] : [],
      );
      if (all.every(({ voters }) => 2 * all.length <= voters))
        throw new Error(`no quorum: ${all.length} of ${this.members.length} members are available`);
      const selected = select(all);
      if (selected !== undefined) return selected;
    }
  }
}
