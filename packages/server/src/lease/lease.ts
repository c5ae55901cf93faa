/** One lease, as the database stores it and as the lessor keeps it in memory. */

import type { Deadline } from "@etcd-ts/base";
import type { AttachedKeys } from "./attached-keys.ts";

/** A lease as it is stored in the database. `remainingTtl` is 0 if there was no checkpoint. */
export interface LeaseRecord {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly remainingTtlSeconds: number;
}

export interface Lease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The last checkpoint recorded this. It is 0 if there was none, and the whole TTL remains. */
  remainingTtlSeconds: number;
  /**
   * When the lease expires unless it is renewed. This field and the next five are valid only while
   * `expiry` is in the primary's heap.
   */
  expiresAtMs: number;
  /**
   * The lease also lives until this long after the last time at which a former leader can have
   * renewed it. 0 if it was granted after the promotion.
   */
  inheritedSeconds: number;
  /** The primary has proposed the revocation, so the lease can no longer be renewed. */
  revoking: boolean;
  /**
   * On the primary: the number of the last checkpoint that was taken of this lease and that no
   * renewal has cleared since. 0 if there is none.
   */
  lastCheckpoint: number;
  /** The number of renewals that arrived before the deadline and are not completed. */
  holds: number;
  /** The lease's places in the heaps. See `DeadlineHeap` on how they follow its deadline. */
  expiry: Deadline<Lease> | undefined;
  checkpointing: Deadline<Lease> | undefined;
  /** Undefined without keys. It can show part of a write, so queries ask `Attachments`. */
  keys: AttachedKeys | undefined;
}

export function newLease(id: bigint, ttlSeconds: number, remainingTtlSeconds: number): Lease {
  return {
    id,
    ttlSeconds,
    remainingTtlSeconds,
    expiresAtMs: Number.POSITIVE_INFINITY,
    inheritedSeconds: 0,
    revoking: false,
    lastCheckpoint: 0,
    holds: 0,
    expiry: undefined,
    checkpointing: undefined,
    keys: undefined,
  };
}

/** What a new leader would give the lease. */
export function remainingSecondsOf(lease: Lease): number {
  return lease.remainingTtlSeconds > 0 ? lease.remainingTtlSeconds : lease.ttlSeconds;
}
