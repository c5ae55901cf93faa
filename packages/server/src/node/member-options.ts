/** The settings of a member. One that comes from a flag unchanged has the name of the flag. */

import type { Clock, Logger } from "@etcd-ts/base";
import type { CheckpointPace } from "@etcd-ts/mvcc";
import type { Logins } from "../auth/logins.ts";
import type { CompactionPace } from "../disk/compactions.ts";
import type { BatchPace } from "../disk/persistence.ts";
import type { AutoCompactionMode } from "../leader/auto-compaction.ts";
import type { SlowRequests } from "../log/slow-requests.ts";
import type { ClientMemory } from "../read/read-admission.ts";
import type { CatchUpMode } from "./catch-ups.ts";

export interface MemberOptions {
  readonly clusterId: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly heartbeatMs: number;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  readonly quotaBackendBytes: number;
  readonly snapshotCount: number;
  readonly snapshotCatchupEntries: number;
  readonly maxLearners: number;
  /** Default: true. */
  readonly initialElectionTickAdvance?: boolean;
  /** An early election requires pre-vote. Default: false. */
  readonly earlyElection?: boolean;
  readonly strictReconfigCheck: boolean;
  /** How often checkpoints of the index are written. Undefined: none is written or read. */
  readonly checkpointPace: CheckpointPace | undefined;
  /** How many keys a slice of a large write visits before other work can run. */
  readonly applySliceKeys: number;
  /** Size limit of a batch of proposals and of an append to a follower. Default: 1 MiB. */
  readonly appendBytesMax?: number;
  /** `--watch-progress-notify-interval`. */
  readonly watchProgressIntervalMs: number;
  /** `--backend-batch-interval` and `--backend-batch-limit`. */
  readonly batchPace?: BatchPace;
  /** Applying pauses at this many bytes that the database lacks. Default: `BYTES_UNCOMMITTED`. */
  readonly uncommittedBytesMax?: number;
  /** At most this many bytes of applied entries stay in memory. Default: no limit. */
  readonly logBytesMax?: number;
  /** Whether lagging followers are served from the WAL. Default: `off`. */
  readonly catchUpMode?: CatchUpMode;
  /** The memory of all connections, for which large reads wait. Default: no limit. */
  readonly clientMemory?: ClientMemory;
  /** `--compaction-batch-limit` and `--compaction-sleep-interval`. */
  readonly compactionPace?: CompactionPace;
  /** `--auto-compaction-mode` and `--auto-compaction-retention`. Undefined: off. */
  readonly autoCompaction?: AutoCompactionMode;
  /** The logged-in users. Default: simple tokens that live for five minutes. */
  readonly logins?: Logins;
  /** Default: no time passes during a step. */
  readonly clock?: Clock;
  /** The log for operators. */
  readonly logger?: Logger;
  /** Slow requests are reported to this. */
  readonly slow?: SlowRequests;
  /** The path of the database in log lines. */
  readonly databasePath?: string;
  /** `--downgrade-check-time`. 0: a downgrade is never ended automatically. */
  readonly downgradeCheckMs: number;
  /**
   * Feature gate `PriorityRequest`: leases can still be revoked while other writes are rejected.
   */
  readonly priorityRequest?: boolean;
}
