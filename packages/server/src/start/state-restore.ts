/**
 * Restores the state from a database: first the small buckets, then the records of bucket `key`, in
 * chunks from a reader, or an index that was built on another thread. Used at a start, and when a
 * member has received a database.
 */

import { type Random, utf8String } from "@etcd-ts/base";
import {
  type CheckpointRequirements,
  type CompactionMarks,
  INDEX_SHAPE,
  type IndexRequirements,
  MvccStore,
  markedRevisions,
  type ReadCheckpoint,
  type ReadyIndex,
  type Restoration,
  visitChecked,
} from "@etcd-ts/mvcc";
import { decodeLeaseRecord, encodeLeaseRecord } from "@etcd-ts/proto";
import {
  type Backend,
  type CommittedRoot,
  type FetchIds,
  type OpenedDatabase,
  PagedBackend,
  type RecordChunk,
} from "@etcd-ts/storage";
import { AlarmStore } from "../alarm/alarm-store.ts";
import { AuthStore } from "../auth/auth-store.ts";
import { defaultLogins, type Logins } from "../auth/logins.ts";
import { storageVersionOf } from "../disk/storage-layout.ts";
import { type LeaseStorage, Lessor, type LessorOptions } from "../lease/lessor.ts";
import { requestTimeoutMs } from "../limits.ts";
import { Membership } from "../membership/membership.ts";
import { isBelow } from "../membership/version-order.ts";
import type { MemberOptions } from "../node/member-options.ts";
import type { RestoredState } from "../node/state-machine.ts";
import type { MembershipSnapshot } from "./log-membership.ts";

export interface MemberSettings extends Omit<MemberOptions, "clusterId"> {
  readonly electionMs: number;
  readonly preVote: boolean;
  readonly random: Random;
  /**
   * How much of a lease's TTL a new leader may miss at most. Undefined: leases get no checkpoints.
   */
  readonly leaseCheckpointIntervalMs: number | undefined;
  /** Whether checkpoints are stored in the database at any cluster version. */
  readonly leaseCheckpointPersist: boolean;
  /** Limit of the event loop's cache of database pages. */
  readonly pageCacheBytesMax: number;
  /** Limit of the current values that are kept in memory. Default: no limit. */
  readonly valueBytesMax?: number;
}

/** The member that has the database. */
export interface StateOwner {
  readonly clusterId: bigint;
  readonly memberId: bigint;
}

export class StateRestore {
  private readonly electionTicks: number;
  readonly backend: PagedBackend;
  readonly membership: Membership;
  private readonly alarms: AlarmStore;
  private readonly auth: AuthStore;
  private readonly logins: Logins;
  private readonly lessor: Lessor;
  private readonly store: MvccStore;
  private readonly restoration: Restoration;

  /** `membership`: the correct contents of the membership buckets. Undefined: they are correct. */
  constructor(
    private readonly settings: MemberSettings,
    private readonly owner: StateOwner,
    private readonly opened: OpenedDatabase,
    membership: MembershipSnapshot | undefined,
    fetchIds?: FetchIds,
  ) {
    this.electionTicks = electionTicksOf(settings);
    this.backend = new PagedBackend(opened, {
      cacheBytesMax: settings.pageCacheBytesMax,
      writerId: owner.memberId,
      ...(fetchIds === undefined ? {} : { fetchIds }),
    });
    this.membership = new Membership(this.backend);
    this.alarms = new AlarmStore(this.backend);
    this.logins = settings.logins ?? defaultLogins(settings.random);
    this.logins.onReset();
    this.auth = new AuthStore(this.backend, this.logins, () =>
      isBelow(this.membership.version ?? "3.0.0", "3.7.0") ? "insertion" : "end",
    );
    this.lessor = new Lessor(leaseStorage(this.backend), this.lessorOptions());
    this.restoreSmallBuckets();
    if (membership !== undefined) this.membership.become(membership);
    this.store = new MvccStore(this.backend, {
      ...owner,
      leases: this.lessor,
      hashSeed: settings.random.uint32(),
      valueBytesMax: settings.valueBytesMax ?? Number.POSITIVE_INFINITY,
    });
    this.restoration = this.store.restore(compactionMarksOf(opened));
  }

  /** Adds a chunk of bucket `key`. Chunks must come in order. */
  addRecords(chunk: RecordChunk): void {
    visitChecked(chunk, this.restoration.add, this.opened);
  }

  /** The conditions for a checkpoint that can replace reading the records. */
  checkpointDemand(databasePath: string): CheckpointRequirements {
    const { opened, owner } = this;
    const { finished, scheduled } = this.restoration.marks;
    return {
      ...owner,
      finishedMark: finished,
      scheduledMark: scheduled,
      consistentIndex: opened.consistentIndex,
      writerId: opened.writerId,
      database: { path: databasePath, pageBytes: opened.pageBytes, root: rootOf(opened) },
    };
  }

  /** Called when all records have been added, or with a `ready` index instead of them. */
  finish(ready?: ReadyIndex | ReadCheckpoint): RestoredState {
    if (ready === undefined) this.restoration.end();
    else this.restoration.adopt(ready);
    const { backend, store, lessor, alarms, auth, logins, membership } = this;
    const restored = {
      backend,
      store,
      lessor,
      alarms,
      auth,
      logins,
      membership,
      storageVersion: storageVersionOf(this.opened),
      checkpoint:
        ready !== undefined && "added" in ready
          ? { revision: ready.revision, added: ready.added }
          : undefined,
    };
    this.opened.small.length = 0;
    return restored;
  }

  private lessorOptions(): LessorOptions {
    const { heartbeatMs, electionMs } = this.settings;
    return {
      ttlSecondsMin: Math.ceil((Math.floor((3 * this.electionTicks) / 2) * heartbeatMs) / 1000),
      requestTimeoutMs: requestTimeoutMs(electionMs),
      checkpointIntervalMs: this.settings.leaseCheckpointIntervalMs,
      persistsCheckpoints: () => this.settings.leaseCheckpointPersist || this.clusterKeepsCheckpoints(),
    };
  }

  /** Older releases in the cluster cannot read them in the database. */
  private clusterKeepsCheckpoints(): boolean {
    const { version } = this.membership;
    return version !== undefined && !isBelow(version, "3.6.0");
  }

  private restoreSmallBuckets(): void {
    for (const { bucket, key, value } of this.opened.small) {
      this.membership.restore(bucket, key, value);
      this.auth.restore(bucket, key, value);
      if (bucket === "alarm") this.alarms.restore(key);
      if (bucket !== "lease") continue;
      const { id, ttl, remainingTtl } = decodeLeaseRecord(value);
      this.lessor.restore({ id, ttlSeconds: ttl, remainingTtlSeconds: remainingTtl });
    }
  }
}

/** The parts of the database from which the index of its keys is built. `hashSeed`: any 32 bits. */
export function indexDemandOf(opened: OpenedDatabase, hashSeed: number): IndexRequirements {
  return {
    database: { path: opened.path, pageBytes: opened.pageBytes, root: rootOf(opened) },
    marks: markedRevisions(compactionMarksOf(opened)),
    shape: { ...INDEX_SHAPE, hashSeed },
  };
}

function compactionMarksOf(opened: OpenedDatabase): CompactionMarks {
  return {
    finished: metaValue(opened, "finishedCompactRev"),
    scheduled: metaValue(opened, "scheduledCompactRev"),
  };
}

export function electionTicksOf({ electionMs, heartbeatMs }: MemberSettings): number {
  return Math.floor(electionMs / heartbeatMs);
}

function leaseStorage(backend: Backend): LeaseStorage {
  return {
    putLease({ id, ttlSeconds, remainingTtlSeconds }) {
      const record = encodeLeaseRecord({ id, ttl: ttlSeconds, remainingTtl: remainingTtlSeconds });
      backend.put("lease", leaseKey(id), record);
    },
    deleteLease(id) {
      backend.delete("lease", leaseKey(id));
    },
  };
}

const leaseKeyBytes = Buffer.alloc(8);

/**
 * The id as eight bytes, big-endian. Permanent. The buffer is reused, since the backend copies the
 * bytes.
 */
function leaseKey(id: bigint): Uint8Array {
  leaseKeyBytes.writeBigInt64BE(id);
  return leaseKeyBytes;
}

function metaValue(opened: OpenedDatabase, name: string): Uint8Array | undefined {
  return opened.small.find(({ bucket, key }) => bucket === "meta" && utf8String(key) === name)?.value;
}

/** The fields of the opened database that a thread needs. */
function rootOf({ file, transaction, root, highWaterMark }: OpenedDatabase): CommittedRoot {
  return { file, transaction, root, highWaterMark };
}
