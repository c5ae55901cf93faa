/**
 * Leases: which ones exist, which keys are attached to them, and when the leader must propose their
 * revocation (`api-semantics.md` 10).
 *
 * There are two halves. The replicated half (grant, revoke, checkpoint, attach, detach) changes
 * only when an entry is applied, and is the same on every member. The clock half (expiry, renewal)
 * exists only on the leader, which is called the primary here. When a member becomes the leader, it
 * computes all deadlines anew: the remaining TTL plus the election timeout, or later.
 *
 * Invariants: a key is attached to at most one lease. On the primary, every lease has exactly one
 * place in the expiry heap, not later than its deadline; elsewhere it has none. A lease is never
 * reported as expired before its deadline.
 *
 * Not responsible for: which lease a key belongs to (its stored record says so), deleting keys (the
 * applier does, with {@link Lessor.takeKeys}), and proposing.
 */

import { assert, ClientIdMap, DeadlineHeap, keyString, SlicedSort } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { AttachedKeys } from "./attached-keys.ts";
import { type Lease, type LeaseRecord, newLease, remainingSecondsOf } from "./lease.ts";
import { LeaseCheckpoints } from "./lease-checkpoints.ts";

export const LEASE_TTL_SECONDS_MAX = 9_000_000_000;

/**
 * With at least this many leases, a new primary spreads their deadlines, because clients need time
 * to find it before they can renew.
 */
const SPREAD_THRESHOLD = 1000;
/** How many leases can expire per second after a change of leader, as upstream. */
const SPREAD_PER_SECOND = 750;

/** How many leases are sorted or listed at a time. That takes less than a millisecond. */
const SLICE_LEASES = 2000;

const RADIX = 4096;

const NO_KEYS: readonly string[] = [];

/** Stores leases. */
export interface LeaseStorage {
  putLease(record: LeaseRecord): void;
  deleteLease(id: bigint): void;
}

export interface LessorOptions {
  /** Shorter TTLs are raised to this: ceil(1.5 x election timeout). */
  readonly ttlSecondsMin: number;
  /** A revocation that was proposed but not applied becomes due again after this time. */
  readonly revokeRetryMs: number;
  /**
   * A checkpoint is due when a new leader would give a lease this much more time than it has left.
   * Undefined: never.
   */
  readonly checkpointIntervalMs: number | undefined;
  /**
   * Whether checkpointed TTLs are also stored in the database. Must return the same on every member
   * at the same entry.
   */
  readonly persistsCheckpoints: () => boolean;
}

export type GrantResult =
  | { readonly ok: true; readonly ttlSeconds: number }
  | { readonly ok: false; readonly error: Status };

/**
 * The outcome of a renewal. A number is the TTL in seconds. `expired`: the deadline is over, but
 * the lease is not revoked yet; the caller waits for the revocation and responds with TTL 0.
 * `checkpointed`: the checkpoint must first be cleared through raft.
 */
export type RenewResult = number | "not-found" | "expired" | "checkpointed" | "not-primary";

export interface LeaseStatus {
  readonly ttlSeconds: number;
  /** In whole seconds, truncated towards 0. Negative if the revocation is late. */
  readonly remainingSeconds: number;
}

/** `gone`: whether the lease was revoked. If not, this member is no longer the primary. */
export type RemovalWaiter = (gone: boolean) => void;

export class Lessor {
  private readonly leases = new ClientIdMap<Lease>();
  private expiries = new DeadlineHeap<Lease>();
  /** Checkpoints that the leader must write. */
  readonly checkpoints: LeaseCheckpoints;
  private primary = false;
  private readonly removalWaiters = new ClientIdMap<RemovalWaiter[]>();
  private readonly storage: LeaseStorage;
  private readonly options: LessorOptions;

  constructor(storage: LeaseStorage, options: LessorOptions) {
    this.storage = storage;
    this.options = options;
    this.checkpoints = new LeaseCheckpoints(this.leases, options.checkpointIntervalMs);
  }

  // ---- the replicated half ----------------------------------------------------------------------

  /** Loads a lease from the database at start. Its keys follow with {@link attach}. */
  restore(record: LeaseRecord): void {
    assert(!this.primary, "leases are restored before they get deadlines");
    const ttlSeconds = Math.max(record.ttlSeconds, this.options.ttlSecondsMin);
    this.leases.set(record.id, newLease(record.id, ttlSeconds, record.remainingTtlSeconds));
  }

  grant(id: bigint, ttlSecondsWanted: number, nowMs: number): GrantResult {
    if (ttlSecondsWanted > LEASE_TTL_SECONDS_MAX) return { ok: false, error: ERRORS.leaseTtlTooLarge };
    if (this.leases.has(id)) return { ok: false, error: ERRORS.leaseExist };
    const ttlSeconds = Math.max(ttlSecondsWanted, this.options.ttlSecondsMin);
    const lease = newLease(id, ttlSeconds, 0);
    this.leases.set(id, lease);
    this.storage.putLease({ id, ttlSeconds, remainingTtlSeconds: 0 });
    if (this.primary) this.schedule(lease, nowMs + ttlSeconds * 1000);
    return { ok: true, ttlSeconds };
  }

  /**
   * Removes the lease. Its keys must have been deleted, and so detached, before. Returns false if
   * the lease does not exist.
   */
  remove(id: bigint): boolean {
    const lease = this.leases.get(id);
    if (lease === undefined) return false;
    assert(lease.keys === undefined || lease.keys.size === 0, "a lease is removed after its keys");
    this.leases.delete(id);
    this.unschedule(lease);
    this.storage.deleteLease(id);
    this.notifyRemoved(id);
    return true;
  }

  /** Sets the remaining TTL from an entry of the log. 0 clears the checkpoint. */
  checkpoint(id: bigint, remainingTtlSeconds: number): void {
    const lease = this.leases.get(id);
    if (lease === undefined) return;
    lease.remainingTtlSeconds = remainingTtlSeconds;
    if (this.options.persistsCheckpoints()) {
      this.storage.putLease({ id, ttlSeconds: lease.ttlSeconds, remainingTtlSeconds });
    }
    if (this.primary) this.checkpoints.schedule(lease);
  }

  attach(id: bigint, key: Uint8Array): void {
    const lease = this.leases.get(id);
    assert(lease !== undefined, "a key is attached to a lease that exists");
    lease.keys ??= new AttachedKeys();
    lease.keys.add(keyString(key));
  }

  detach(id: bigint, key: Uint8Array): void {
    this.leases.get(id)?.keys?.delete(keyString(key));
  }

  /**
   * Detaches and returns the keys of a lease that ends, in no order. Undefined if the lease does
   * not exist.
   */
  takeKeys(id: bigint): readonly string[] | undefined {
    const lease = this.leases.get(id);
    if (lease === undefined) return undefined;
    const keys = lease.keys?.list() ?? NO_KEYS;
    lease.keys = undefined;
    return keys;
  }

  // ---- queries ----------------------------------------------------------------------------------

  exists(id: bigint): boolean {
    return this.leases.has(id);
  }

  get count(): number {
    return this.leases.size;
  }

  /** Many calls share one list, until a key is attached or detached. */
  keysOf(id: bigint): readonly string[] {
    return this.attachedTo(id)?.list() ?? NO_KEYS;
  }

  /** Undefined if the lease does not exist or never had a key. */
  attachedTo(id: bigint): Pick<AttachedKeys, "size" | "list" | "areWithin"> | undefined {
    return this.leases.get(id)?.keys;
  }

  /**
   * The ids of all leases, some at a time. On the primary they are sorted by remaining time; slices
   * are empty until that is done.
   */
  *list(): Generator<readonly bigint[]> {
    const sorted = new SlicedSort<Lease>((a, b) => a.expiresAtMs < b.expiresAtMs);
    let left = this.leases.size; // leases that are granted meanwhile may never end
    let slice: Lease[] = [];
    for (const lease of this.leases.values()) {
      if (left-- === 0) break;
      if (slice.push(lease) < SLICE_LEASES) continue;
      sorted.add(slice);
      slice = [];
      yield [];
    }
    sorted.add(slice);
    while (!sorted.isEmpty) {
      const ids: bigint[] = [];
      while (ids.length < SLICE_LEASES && !sorted.isEmpty) ids.push(sorted.take()!.id);
      yield ids;
    }
  }

  status(id: bigint, nowMs: number): LeaseStatus | undefined {
    const lease = this.leases.get(id);
    if (lease === undefined) return undefined;
    const leftMs = this.primary ? lease.expiresAtMs - nowMs : remainingSecondsOf(lease) * 1000;
    return { ttlSeconds: lease.ttlSeconds, remainingSeconds: Math.trunc(leftMs / 1000) + 0 };
  }

  // ---- the clock half, on the leader ------------------------------------------------------------

  /**
   * Called when this member becomes the leader. Every lease gets its remaining TTL plus `extendMs`
   * (the election timeout).
   */
  promote(nowMs: number, extendMs: number): void {
    this.demote();
    this.primary = true;
    const leases = [...this.leases.values()];
    const seconds = new Float64Array(leases.length);
    for (let i = 0; i < leases.length; i++) seconds[i] = remainingSecondsOf(leases[i]!);
    const gapMs = leases.length >= SPREAD_THRESHOLD ? 1000 / SPREAD_PER_SECOND : 0;
    const deadlines = spreadDeadlines(seconds, nowMs + extendMs, gapMs);
    for (let i = 0; i < leases.length; i++) this.schedule(leases[i]!, deadlines[i]!);
  }

  /** Called when this member does not lead. Removes all deadlines. */
  demote(): void {
    if (!this.primary) return;
    this.primary = false;
    // Removing each deadline would reorder the heap as many times, in one turn.
    this.expiries = new DeadlineHeap();
    this.checkpoints.clear();
    for (const lease of this.leases.values()) {
      lease.expiry = undefined;
      lease.checkpointing = undefined;
      this.unschedule(lease);
    }
    const waiting = [...this.removalWaiters.values()].flat();
    this.removalWaiters.clear();
    for (const then of waiting) then(false);
  }

  renew(id: bigint, nowMs: number): RenewResult {
    if (!this.primary) return "not-primary";
    const lease = this.leases.get(id);
    if (lease === undefined) return "not-found";
    if (lease.expiresAtMs <= nowMs || lease.revoking) return "expired";
    if (lease.remainingTtlSeconds > 0 || lease.lastCheckpoint > 0) return "checkpointed";
    lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
    assert(lease.expiry !== undefined, "every lease of the primary has a deadline");
    if (lease.expiry.atMs > lease.expiresAtMs) this.moveEarlier(lease);
    if (lease.checkpointing === undefined) this.checkpoints.schedule(lease);
    return lease.ttlSeconds;
  }

  /**
   * Calls `then` when an expired lease is removed, or when this member is no longer the primary.
   */
  whenRemoved(id: bigint, then: RemovalWaiter): void {
    const waiting = this.removalWaiters.get(id);
    if (waiting === undefined) this.removalWaiters.set(id, [then]);
    else waiting.push(then);
  }

  /**
   * Returns at most `limit` leases whose revocation must be proposed now. Each becomes due again
   * after the retry time, unless it is removed.
   */
  takeExpired(nowMs: number, limit: number): bigint[] {
    const expired: bigint[] = [];
    while (expired.length < limit) {
      const lease = this.expiries.popDue(nowMs);
      if (lease === undefined) break;
      if (lease.expiresAtMs > nowMs) {
        lease.expiry = this.expiries.push(lease.expiresAtMs, lease);
        continue;
      }
      // A client can grant the ID again. The old deadline would delete the keys of the new lease.
      assert(this.leases.get(lease.id) === lease, "a revoked lease has no deadline");
      assert(this.primary, "only the primary expires leases");
      lease.revoking = true;
      lease.expiry = this.expiries.push(nowMs + this.options.revokeRetryMs, lease);
      expired.push(lease.id);
    }
    return expired;
  }

  /** When {@link takeExpired} can next return a lease. Infinity if never. */
  nextExpiryMs(): number {
    return this.expiries.peek()?.atMs ?? Number.POSITIVE_INFINITY;
  }

  invariants(): void {
    const attached = new Set<string>();
    for (const { keys } of this.leases.values()) {
      for (const key of keys?.list() ?? NO_KEYS) {
        assert(!attached.has(key), "a key hangs on one lease");
        attached.add(key);
      }
    }
    assert(
      this.expiries.size === (this.primary ? this.leases.size : 0),
      "on the primary every lease has a place among the deadlines, elsewhere none",
    );
    for (const { expiry, expiresAtMs, revoking } of this.leases.values()) {
      assert(expiry === undefined || revoking || expiry.atMs <= expiresAtMs, "a lease is looked at in time");
    }
  }

  describe(): string {
    return `leases=${this.leases.size} primary=${this.primary}`;
  }

  private notifyRemoved(id: bigint): void {
    const waiting = this.removalWaiters.get(id);
    if (waiting === undefined) return;
    this.removalWaiters.delete(id);
    for (const then of waiting) then(true);
  }

  private schedule(lease: Lease, expiresAtMs: number): void {
    // A second place in the heap would outlive the lease.
    assert(lease.expiry === undefined, "a lease has one deadline");
    lease.expiresAtMs = expiresAtMs;
    lease.expiry = this.expiries.push(expiresAtMs, lease);
    this.checkpoints.schedule(lease);
  }

  /**
   * A new primary gives leases extra time. A renewal removes it, so the deadline can move to an
   * earlier time.
   */
  private moveEarlier(lease: Lease): void {
    this.expiries.remove(lease.expiry!);
    lease.expiry = this.expiries.push(lease.expiresAtMs, lease);
  }

  private unschedule(lease: Lease): void {
    lease.expiresAtMs = Number.POSITIVE_INFINITY;
    lease.revoking = false;
    lease.lastCheckpoint = 0;
    if (lease.expiry !== undefined) this.expiries.remove(lease.expiry);
    lease.expiry = undefined;
    this.checkpoints.unschedule(lease);
  }
}

/**
 * The deadline for each of the remaining TTLs, counted from `startMs`. Deadlines move later, never
 * earlier, until they are `gapMs` apart.
 */
function spreadDeadlines(seconds: Float64Array, startMs: number, gapMs: number): Float64Array {
  const order = ascendingOrder(seconds);
  const deadlines = new Float64Array(seconds.length);
  let earliestMs = 0;
  for (let rank = 0; rank < order.length; rank++) {
    const i = order[rank]!;
    deadlines[i] = Math.max(startMs + seconds[i]! * 1000, earliestMs);
    earliestMs = deadlines[i]! + gapMs;
  }
  return deadlines;
}

/**
 * The indexes of positive integers, smallest first, by a stable radix sort. Comparing hundreds of
 * thousands of leases would make a new leader miss its heartbeats.
 */
function ascendingOrder(values: Float64Array): Uint32Array {
  const { length } = values;
  let order = new Uint32Array(length);
  let largest = 0;
  for (let i = 0; i < length; i++) {
    order[i] = i;
    largest = Math.max(largest, values[i]!);
  }
  const digits = new Uint16Array(length);
  for (let unit = 1; unit <= largest; unit *= RADIX) {
    const starts = new Uint32Array(RADIX + 1);
    for (let i = 0; i < length; i++) {
      digits[i] = (values[i]! / unit) & (RADIX - 1);
      starts[digits[i]! + 1]!++;
    }
    for (let digit = 1; digit < RADIX; digit++) starts[digit]! += starts[digit - 1]!;
    const next = new Uint32Array(length);
    for (let rank = 0; rank < length; rank++) next[starts[digits[order[rank]!]!]!++] = order[rank]!;
    order = next;
  }
  return order;
}
