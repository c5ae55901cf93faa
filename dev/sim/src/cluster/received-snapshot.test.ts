/**
 * A member lags so far behind that its leader sends it the database. The member must serve reads
 * and watches all the time. The test also cuts its power between any two changes of its disk.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import { type Member, NO_END } from "@etcd-ts/server";
import { checkDatabase } from "@etcd-ts/storage";
import { readRecords } from "../checkers/record.ts";
import { checkWatch } from "../checkers/watches.ts";
import { Scheduler } from "../scheduler.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import { send } from "../workload/endpoint.ts";
import { History, type WatchHistory } from "../workload/history.ts";
import type { OperationResult } from "../workload/requests.ts";
import { WatchingClient } from "../workload/watching-client.ts";
import { ClusterObserver } from "./cluster-observer.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { FaultCounts } from "./fault-counts.ts";
import { type ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";
import { CALM } from "./simulated-network.ts";

const PLAN: ClusterPlan = {
  members: 3,
  clients: 0,
  users: 0,
  conditions: CALM,
  settings: { snapshotCount: 40, snapshotCatchupEntries: 10 },
  valueBytesMax: Number.POSITIVE_INFINITY,
  clockDrift: 0,
  clockJumpMs: 0,
};
const WAIT_MS_MAX = 30_000;
const READ_PAUSE_MS = 3;
const ABSENCE_MS = 3000;

class Scene {
  readonly counts = new FaultCounts();
  /** Responses to reads of the slow member before it has the leader's database. */
  readonly responsesBefore: OperationResult[] = [];
  installed = false;
  private readonly scheduler = new Scheduler();
  private readonly observer = new ClusterObserver();
  private readonly history = new History();
  private readonly random: SeededRandom;
  private readonly cluster: SimulatedCluster;
  private puts = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    const { scheduler, random, counts, observer } = this;
    this.cluster = new SimulatedCluster({ scheduler, random, plan: PLAN, counts, observer, bug: undefined });
  }

  /**
   * `changes`: the power fails after this many changes of the slow member's disk. Undefined: it
   * does not fail.
   */
  play(changes: number | undefined): void {
    const { cluster, scheduler, history, random } = this;
    for (const member of cluster.members) member.boot();
    this.until("a new cluster serves", () =>
      cluster.members.every(({ simulated }) => simulated.member?.isPublished === true),
    );
    const lagging = cluster.members.find((member) => member !== cluster.leader)!;
    const timeline = history.watch("watch by way of the lagging member", "\0", NO_END);
    new WatchingClient(timeline, scheduler, lagging.simulated, random).start();
    this.putMany(20);
    cluster.isolate(lagging);
    // The leader keeps its log for members that were active a moment ago, so the absence must be
    // longer.
    scheduler.runUntil(scheduler.nowMs + ABSENCE_MS);
    this.putMany(120);
    if (changes !== undefined) lagging.armPowerCut(changes);
    this.readOften(lagging, lagging.simulated.member!);
    cluster.network.heal();
    this.putMany(20);
    this.until("all have applied the same", () => {
      const applied = cluster.members.map(({ simulated }) => simulated.member?.status.appliedIndex);
      return new Set(applied).size === 1 && (timeline.responses.at(-1)?.revision ?? 0) >= this.puts + 1;
    });
    lagging.disarmPowerCut();
    this.verify(timeline);
  }

  private verify(timeline: WatchHistory): void {
    const { cluster, observer } = this;
    for (const { name, simulated } of cluster.members)
      simulated.dispatch((member) => observer.requestHash(name, member, 0));
    this.until("each member reports its hash", () => observer.hashes.compared >= 2);
    for (const member of cluster.members) member.stop();
    this.until("each member stops", () => cluster.members.every((member) => !member.isStopping));
    const records = readRecords(cluster.members[0]!.disk, DIRECTORY.database);
    assert.deepEqual([...observer.faults, ...checkWatch(timeline, records, 0)], []);
    for (const { disk } of cluster.members)
      assert.deepEqual(checkDatabase(disk, DIRECTORY.database).problems, []);
  }

  /**
   * Repeats a serializable read of a key until the member has another database or was restarted.
   */
  private readOften(lagging: ClusterMember, incarnation: Member): void {
    const { backend } = incarnation;
    const invoke = (): void => {
      if (lagging.simulated.member !== incarnation) return;
      this.installed = incarnation.backend !== backend;
      if (this.installed) return;
      const operation = { kind: "get", key: "k0", atRevision: 0, serializable: true } as const;
      send(lagging.simulated, operation, (response) => this.responsesBefore.push(response!));
      this.scheduler.after(READ_PAUSE_MS, invoke);
    };
    invoke();
  }

  private putMany(count: number): void {
    let acknowledged = 0;
    for (let i = 0; i < count; i++) {
      const operation = { kind: "put", key: `k${i}`, value: `${this.puts++}`.padEnd(50, ".") } as const;
      const onResult = (response: OperationResult | undefined) => {
        if (response !== undefined) acknowledged++;
      };
      send(this.cluster.leader!.simulated, operation, onResult);
    }
    this.until("all puts are acknowledged", () => acknowledged === count);
  }

  private until(what: string, isSo: () => boolean): void {
    const { scheduler, cluster } = this;
    const endMs = scheduler.nowMs + WAIT_MS_MAX;
    while (!isSo()) {
      assert.equal(cluster.failure, undefined);
      assert.ok(scheduler.nowMs < endMs, `not in time: ${what}`);
      scheduler.runUntil(scheduler.nowMs + 5);
    }
  }
}

test("a member serves reads and watches while it installs a snapshot", () => {
  const scene = new Scene(1);
  scene.play(undefined);
  assert.ok(scene.installed);
  assert.ok(scene.responsesBefore.length > 5, `${scene.responsesBefore.length} reads`);
  assert.ok(scene.responsesBefore.every((response) => response?.value !== undefined));
});

test("snapshot installation survives a power failure between any two disk operations", () => {
  const stride = IS_LONG ? 1 : 5;
  let cuts = 0;
  // The number of changes depends on the seed, so not every later power cut happens.
  for (let changes = 0; changes < 40; changes += stride) {
    const scene = new Scene(1 + changes);
    scene.play(changes);
    if (new Map(scene.counts).has("power cuts amid writes")) cuts++;
  }
  assert.ok(cuts * stride >= 20, `${cuts} cuts`);
});
