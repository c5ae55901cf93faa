/**
 * A committed log of one release, and what a member is after it has applied that log. Members of
 * different releases run in one cluster, so every later release must come to the same result.
 *
 * The log is replayed like after a crash: it is on the disk of a member that has no database yet.
 */

import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { keyString, SeededRandom } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/proto";
import { HashKvRead } from "@etcd-ts/server";
import { InlineStorage, prepareDataDirectory, Wal, WalBatch } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { ClusterObserver } from "../cluster/cluster-observer.ts";
import { runCluster } from "../cluster/run-cluster.ts";
import { CALM } from "../cluster/simulated-network.ts";
import { Scheduler } from "../scheduler.ts";
import { SimulatedMember } from "../simulated-member.ts";
import { DIRECTORY } from "../simulated-storage.ts";

export interface RecordedLog {
  readonly release: string;
  /** The entries and a hard state that commits them, in the form of `WalBatch`: gzip, base64. */
  readonly log: string;
  readonly entries: number;
  readonly expected: ReplayResult;
}

export interface ReplayResult {
  readonly revision: number;
  readonly hashKv: number;
  /** SHA-256 of the users, roles, leases, members and alarms in the database. */
  readonly rest: string;
}

/** Enough work for compactions in a small file. */
const RUN = { safetyMs: 8000, plan: { members: 3, users: 2, clients: 8, conditions: CALM } } as const;
const APPLY_MS_MAX = 20_000;
const OWNER = { nodeId: 1n, clusterId: 2n };

/** Records what a simulated cluster commits while things go wrong. */
export function record(release: string, seed: number): RecordedLog {
  const observer = new ClusterObserver();
  const { faults } = runCluster({ ...RUN, seed, observer });
  if (faults.length > 0) throw new Error(faults[0]);
  const committed = observer.commits.entries.slice(1) as readonly Entry[];
  const batch = new WalBatch();
  batch.addEntries(committed);
  batch.addHardState({ term: committed.at(-1)!.term, vote: 0n, commit: committed.length });
  const log = gzipSync(batch.bytes.subarray(0, batch.length), { level: 9 }).toString("base64");
  return { release, log, entries: committed.length, expected: replay({ log, entries: committed.length }) };
}

export function replay({ log, entries }: Pick<RecordedLog, "log" | "entries">): ReplayResult {
  const disk = new FaultyDisk();
  prepareDataDirectory(disk, DIRECTORY);
  const bytes = gunzipSync(Buffer.from(log, "base64"));
  const wal = Wal.create(disk, DIRECTORY.wal, OWNER, {});
  wal.append(bytes, bytes.length);
  wal.flush();
  wal.close();
  const scheduler = new Scheduler();
  const simulated = new SimulatedMember(scheduler, disk, new SeededRandom(1), undefined);
  simulated.boot();
  const until = (isReached: () => boolean) => {
    while (!isReached()) {
      if (scheduler.nowMs > APPLY_MS_MAX) throw new Error("the member does not apply the log");
      scheduler.runUntil(scheduler.nowMs + 10);
    }
  };
  until(() => simulated.member!.status.appliedIndex >= entries);
  let hash: { readonly hash: number; readonly hashRevision: number } | undefined;
  const onEnd: ConstructorParameters<typeof HashKvRead>[2]["onEnd"] = (outcome) => {
    if (outcome.error === undefined) hash = outcome.result;
  };
  simulated.dispatch((member) => member.read(new HashKvRead(member, 0, { isGone: () => false, onEnd })));
  until(() => hash !== undefined);
  simulated.stopCleanly();
  return { revision: hash!.hashRevision, hashKv: hash!.hash, rest: restOf(disk) };
}

/** Without the bucket of raft's indexes and of compactions that are in flight. */
function restOf(disk: FaultyDisk): string {
  const storage = InlineStorage.open(disk, DIRECTORY.database, { sync: true })!;
  const hash = createHash("sha256");
  for (const { bucket, key, value } of storage.opened.small)
    if (bucket !== "meta") hash.update(`${bucket} ${keyString(key)} ${Buffer.from(value).toString("hex")}\n`);
  storage.close();
  return hash.digest("hex");
}
