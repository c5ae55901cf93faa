/**
 * A member for tests. It is alone, on a disk in memory whose writes are durable at once, and the
 * test runs its turns.
 */

import { type Clock, FROZEN_CLOCK, SeededRandom } from "@etcd-ts/base";
import { CHECKPOINT_PACE } from "@etcd-ts/mvcc";
import {
  createLeaseGrantRequest,
  type RaftBodies,
  type RaftField,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import { dataDirectory, InlineStorage, LOG_START, prepareDataDirectory } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import type { Member } from "../node/member.ts";
import { TurnLoop } from "../node/turn-loop.ts";
import { InternalProposal } from "../proposal/proposal.ts";
import type { ClientMemory } from "../read/read-admission.ts";
import { bootstrapCluster } from "../start/bootstrap.ts";
import { startMember } from "../start/start-member.ts";
import { type MemberSettings, StateRestore } from "../start/state-restore.ts";

const HEARTBEAT_MS = 100;

/** How many keys one slice of a write may visit. */
export const APPLY_SLICE_KEYS = 10;

export interface Proposed {
  ended: boolean;
  error: Status | undefined;
}

export interface LoneMemberOptions {
  /** The value of the flag. */
  readonly quotaBackendBytes?: number;
  readonly valueBytesMax?: number;
  readonly uncommittedBytesMax?: number;
  readonly clock?: Clock;
  readonly clientMemory?: ClientMemory;
}

export class LoneMember {
  readonly member: Member;
  readonly loop: TurnLoop;
  /** While true, the log's disk does not respond. */
  isStalled = false;
  private readonly storage: InlineStorage;
  private nowMs = 0;

  constructor(options: LoneMemberOptions = {}) {
    const disk = new FaultyDisk();
    const directory = dataDirectory("/lone.etcd");
    prepareDataDirectory(disk, directory);
    this.storage = InlineStorage.open(disk, directory.database, { sync: true })!;
    const cluster = bootstrapCluster("lone", [{ name: "lone", peerUrls: ["http://127.0.0.1:1"] }], "lone");
    const { clusterId, memberId, hardState, entries } = cluster;
    const settings = settingsOf(options);
    const restore = new StateRestore(settings, { clusterId, memberId }, this.storage.opened, undefined);
    this.storage.load(this.storage.opened, (chunk) => restore.addRecords(chunk));
    const metadata = { nodeId: memberId, clusterId };
    const log = { metadata, hardState, entries: [...entries], snapshot: LOG_START };
    const recovery = { membership: undefined, snapshotIndex: 0 };
    this.member = startMember(settings, log, recovery, restore.finish());
    this.loop = new TurnLoop(this.member);
    while (!this.member.isPublished) this.pass(HEARTBEAT_MS);
  }

  /** Lets time pass, and runs all work that becomes due. */
  pass(ms: number): void {
    for (const end = this.nowMs + ms; this.nowMs < end; this.settle()) {
      this.nowMs = Math.min(end, this.nowMs + HEARTBEAT_MS);
      this.loop.step({ kind: "tick" }, this.nowMs);
    }
  }

  /** Runs turns until nothing is left to do. */
  settle(): void {
    do this.turn();
    while (this.member.effects.again || (this.member.effects.appends.length > 0 && !this.isStalled));
  }

  /** Runs one turn: executes the last effects, then continues the member. */
  turn(): void {
    this.execute();
    this.member.effects.again = false;
    this.loop.step({ kind: "turn-end" }, this.nowMs);
  }

  /** Proposes a request. The returned object shows the outcome once it is known. */
  propose<F extends RaftField>(field: F, request: RaftBodies[F]): Proposed {
    const proposed: Proposed = { ended: false, error: undefined };
    const onEnd = (error: Status | undefined) => {
      proposed.ended = true;
      proposed.error = error;
    };
    this.member.propose(new InternalProposal(field, request, onEnd));
    return proposed;
  }

  grant(id: bigint, ttl: number): void {
    this.propose(RaftRequestField.leaseGrant, createLeaseGrantRequest({ id, ttl }));
    this.settle();
  }

  private execute(): void {
    const { effects } = this.member;
    for (const { sequence } of this.isStalled ? [] : effects.appends.splice(0)) {
      this.loop.step({ kind: "log-synced", sequence }, this.nowMs);
    }
    const { commit, fetch } = effects;
    effects.commit = undefined;
    effects.fetch = undefined;
    if (fetch !== undefined) {
      const nodes = this.storage.read(fetch);
      this.loop.step({ kind: "pages", fetch: fetch.id, nodes }, this.nowMs);
    }
    if (commit === undefined) return;
    const report = this.storage.commit(commit);
    this.storage.work();
    this.loop.step({ kind: "backend-committed", report }, this.nowMs);
  }
}

function settingsOf({
  quotaBackendBytes = 0,
  valueBytesMax = Number.POSITIVE_INFINITY,
  clock = FROZEN_CLOCK,
  ...others
}: LoneMemberOptions): MemberSettings {
  return {
    name: "lone",
    clientUrls: [],
    heartbeatMs: HEARTBEAT_MS,
    electionMs: 10 * HEARTBEAT_MS,
    preVote: true,
    maxRequestBytes: 1_572_864,
    maxTxnOps: 128,
    strictReconfigCheck: true,
    quotaBackendBytes,
    snapshotCount: 10_000,
    snapshotCatchupEntries: 5000,
    maxLearners: 1,
    checkpointPace: CHECKPOINT_PACE,
    applySliceKeys: APPLY_SLICE_KEYS,
    watchProgressIntervalMs: 600_000,
    leaseCheckpointIntervalMs: undefined,
    leaseCheckpointPersist: false,
    downgradeCheckMs: 0,
    random: new SeededRandom(1),
    pageCacheBytesMax: 1024 * 1024,
    valueBytesMax,
    clock,
    ...others,
  };
}
