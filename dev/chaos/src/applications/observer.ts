/**
 * The surroundings of the applications. It writes the feed, looks for the registrations, compacts,
 * and records every write of the cluster. It uses neither our client nor any of the paths.
 */
import { type Random, utf8Bytes, utf8String } from "@etcd-ts/base";
import { decodeKeyValue, KVService, LeaseService } from "@etcd-ts/proto";
import { History } from "@etcd-ts/sim";
import { writeMarker } from "../checks.ts";
import { eventually } from "../cluster.ts";
import { attempt, type Connection } from "../connection.ts";
import type { Machine } from "../machine.ts";
import { watchAll } from "../workload.ts";
import { type ApplicationHistory, FEED_PREFIX, type Write } from "./history.ts";

const FEED_KEYS = 4;
const REGISTRY = { key: utf8Bytes("registry/"), rangeEnd: utf8Bytes("registry0") };

export class Observer {
  private readonly watch = new History().watch("observer", "\0", "\xff");
  /** For each key, the function that records that it exists. */
  private readonly registrations = new Map<string, () => void>();
  private leases: bigint[] = [];
  private turn = 0;

  constructor(
    private readonly machines: readonly Machine[],
    private readonly history: ApplicationHistory,
    private readonly random: Random,
  ) {}

  /** Runs until the process ends. It does not wait for responses, which a sick member withholds. */
  start(): void {
    void watchAll(this.watch, this.machines, this.random);
    setInterval(() => {
      this.turn++;
      void attempt(this.writeFeed());
      void attempt(this.readRegistry());
    }, 500);
    // Some stalled watches can still resume, and others meet a gap.
    setInterval(() => void attempt(this.compact()), 20_000);
  }

  /** Returns the key under which a client must stay registered. */
  expectRegistration(path: string, client: string): string {
    const key = utf8String(REGISTRY.key) + client;
    this.registrations.set(key, this.history.track(path, "registration", client));
    return key;
  }

  /** Ends the lease of one registration, which few faults do. */
  async revokeRegistration(): Promise<void> {
    const id = this.leases[this.random.below(this.leases.length)]!;
    await attempt(this.root.call(LeaseService.methods.leaseRevoke, { id }));
  }

  /** Returns all writes up to now, and possibly some later ones. */
  async writes(): Promise<Write[]> {
    const revision = await writeMarker(this.machines[0]!);
    await eventually("see the observer's watch catch up", () => this.watch.nextRevision > revision);
    return this.watch.responses.flatMap(({ events }) => events);
  }

  private get root(): Connection {
    return this.machines[this.turn % this.machines.length]!.root;
  }

  /** A value is the time at which it was sent, which tells a reader how recent it is. */
  private async writeFeed(): Promise<void> {
    const { put, deleteRange } = KVService.methods;
    const key = utf8Bytes(FEED_PREFIX + this.random.below(FEED_KEYS));
    const response = await (this.turn % 5 === 0
      ? this.root.call(deleteRange, { key })
      : this.root.call(put, { key, value: utf8Bytes(performance.now().toFixed()) }));
    if ("deleted" in response && response.deleted === 0) return;
    this.history.acknowledgments.push({ revision: response.header!.revision, atMs: performance.now() });
  }

  private async readRegistry(): Promise<void> {
    const pairs = (await this.root.call(KVService.methods.range, REGISTRY)).kvs.map((kv) =>
      decodeKeyValue(kv),
    );
    for (const { key } of pairs) this.registrations.get(utf8String(key))!();
    if (pairs.length > 0) this.leases = pairs.map(({ lease }) => lease);
  }

  /** Stays behind the own watch, so that every revision can be checked. */
  private async compact(): Promise<void> {
    const revision = this.watch.nextRevision - 50;
    if (revision <= this.history.compactedTo) return;
    this.history.compactedTo = revision;
    await this.root.call(KVService.methods.compact, { revision });
  }
}
