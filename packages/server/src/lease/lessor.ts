/**
 * Leases: which ones exist, which keys are attached to them, and when the leader must propose their
 * revocation (`api-semantics.md`).
 *
 * There are two halves. The replicated half (grant, revoke, checkpoint, attach, detach) changes
 * only when an entry is applied, and is the same on every member. The clock half (expiry, renewal)
 * exists only on the leader, which is called the primary here. When a member becomes the leader, it
 * computes all deadlines anew, in slices: the remaining TTL plus an extension, or later.
 *
 * Invariants: a key is attached to at most one lease. After a promotion, every lease has exactly
 * one place in the expiry heap, not later than its deadline; elsewhere it has none. A lease is
 * never reported as expired before its deadline.
 *
 * Not responsible for: which lease a key belongs to (its stored record says so), deleting keys (the
 * applier does, with {@link Lessor.takeKeys}), and proposing.
 */

import { assert, ClientIdMap, DeadlineHeap, keyString, SlicedSort } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import type { AttachedKeys } from "./attached-keys.ts";
import { Attachments } from "./attachments.ts";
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

/** How many leases are sorted, listed or scheduled at a time. That takes about a millisecond. */
const SLICE_LEASES = 2000;

const NO_KEYS: readonly string[] = [];

/** Stores leases. */
export interface LeaseStorage {
  putLease(record: LeaseRecord): void;
  deleteLease(id: bigint): void;
}

export interface LessorOptions {
  /** Shorter TTLs are raised to this: ceil(1.5 x election timeout). */
  readonly ttlSecondsMin: number;
  /**
   * A revocation that was proposed but not applied becomes due again after this time, and a
   * renewal holds a lease for at most this long after its deadline.
   */
  readonly requestTimeoutMs: number;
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
  /** The time is truncated to whole seconds. It is negative if the revocation is late. */
  readonly remainingSeconds: number;
}

/** `gone`: whether the lease was revoked. If not, this member is no longer the primary. */
export type RemovalWaiter = (gone: boolean) => void;

export class Lessor {
  private readonly leases = new ClientIdMap<Lease>();
  private readonly attachments = new Attachments();
  /** The lease whose keys are being deleted. They stay attached until it is removed. */
  private ending: Lease | undefined;
  private expiries = new DeadlineHeap<Lease>();
  /** Checkpoints that the leader must write. */
  readonly checkpoints: LeaseCheckpoints;
  private primary = false;
  /** The primary has counted the remaining TTLs from this time since its promotion. */
  private startMs = 0;
  /** On the primary: a former leader may renew leases until this time. */
  overlapEndMs = 0;
  /** Element `i` counts the leases whose TTL in seconds is at most 2^i, and more than half that. */
  private readonly countsByTtl = new Uint32Array(ttlClassOf(LEASE_TTL_SECONDS_MAX) + 1);
  /** The rest of the promotion, while some leases have no deadline yet. */
  private promotion: Generator<void> | undefined;
  private readonly removalWaiters = new ClientIdMap<RemovalWaiter[]>();

  constructor(
    private readonly storage: LeaseStorage,
    private readonly options: LessorOptions,
  ) {
    this.checkpoints = new LeaseCheckpoints(
      this.leases,
      (lease) => this.withOverlap(lease),
      options.checkpointIntervalMs,
    );
  }

  // ---- the replicated half ----------------------------------------------------------------------

  /** Loads a lease from the database at start. Its keys follow with {@link attach}. */
  restore(record: LeaseRecord): void {
    assert(!this.primary, "leases are restored before they get deadlines");
    const ttlSeconds = Math.max(record.ttlSeconds, this.options.ttlSecondsMin);
    this.leases.set(record.id, newLease(record.id, ttlSeconds, record.remainingTtlSeconds));
    this.countsByTtl[ttlClassOf(ttlSeconds)]!++;
  }

  grant(id: bigint, ttlSecondsWanted: number, nowMs: number): GrantResult {
    if (ttlSecondsWanted > LEASE_TTL_SECONDS_MAX) return { ok: false, error: ERRORS.leaseTtlTooLarge };
    if (this.leases.has(id)) return { ok: false, error: ERRORS.leaseExist };
    const ttlSeconds = Math.max(ttlSecondsWanted, this.options.ttlSecondsMin);
    const lease = newLease(id, ttlSeconds, 0);
    this.leases.set(id, lease);
    this.countsByTtl[ttlClassOf(ttlSeconds)]!++;
    this.storage.putLease({ id, ttlSeconds, remainingTtlSeconds: 0 });
    if (this.primary) this.schedule(lease, nowMs + ttlSeconds * 1000, 0);
    return { ok: true, ttlSeconds };
  }

  /**
   * Removes the lease. Its keys must have been taken and deleted before. Returns false if the lease
   * does not exist.
   */
  remove(id: bigint): boolean {
    const lease = this.leases.get(id);
    if (lease === undefined) return false;
    assert(lease.keys === undefined || lease === this.ending, "a lease is removed after its keys");
    this.ending = undefined;
    this.leases.delete(id);
    this.countsByTtl[ttlClassOf(lease.ttlSeconds)]!--;
    this.unschedule(lease);
    this.storage.deleteLease(id);
    this.notifyRemoved(id);
    return true;
  }

  /** Sets the remaining TTL from an entry of the log. 0 clears the checkpoint. */
  checkpoint(id: bigint, remainingTtlSeconds: number): void {
    const lease = this.leases.get(id);
    if (lease === undefined) return;
    // A checkpoint does not move the deadline, so the promotion must not see the new value.
    if (this.primary && !this.isScheduled(lease))
      this.schedule(lease, this.startMs + remainingSecondsOf(lease) * 1000);
    lease.remainingTtlSeconds = remainingTtlSeconds;
    if (this.options.persistsCheckpoints()) {
      this.storage.putLease({ id, ttlSeconds: lease.ttlSeconds, remainingTtlSeconds });
    }
    if (this.primary) this.checkpoints.schedule(lease);
  }

  /** Queries see no key attached or detached from now on until {@link endWrite}. */
  beginWrite(): void {
    this.attachments.beginWrite();
  }

  endWrite(): void {
    this.attachments.endWrite();
  }

  attach(id: bigint, key: Uint8Array): void {
    const lease = this.leases.get(id);
    assert(lease !== undefined, "a key is attached to a lease that exists");
    this.attachments.change(lease, keyString(key), true);
  }

  detach(id: bigint, key: Uint8Array): void {
    const lease = this.leases.get(id);
    if (lease !== undefined && lease !== this.ending) this.attachments.change(lease, keyString(key), false);
  }

  /**
   * Returns the keys of a lease that ends, which the caller deletes before {@link remove}.
   * Undefined if the lease does not exist.
   */
  takeKeys(id: bigint): readonly string[] | undefined {
    assert(this.ending === undefined, "leases end one at a time");
    this.ending = this.leases.get(id);
    return this.ending && this.keysOf(id);
  }

  // ---- queries ----------------------------------------------------------------------------------

  exists(id: bigint): boolean {
    return this.leases.has(id);
  }

  get count(): number {
    return this.leases.size;
  }

  /**
   * An upper bound of the time that a promotion gives any lease, without the extension. It can be
   * twice too high, since no lease is visited.
   */
  get lifetimeMsMax(): number {
    const longest = this.countsByTtl.findLastIndex((count) => count > 0);
    return longest < 0 ? 0 : 1000 * (2 ** longest + this.count / SPREAD_PER_SECOND);
  }

  /** Many calls share one list, until a key is attached or detached. */
  keysOf(id: bigint): readonly string[] {
    return this.attachedTo(id)?.list() ?? NO_KEYS;
  }

  /** Undefined if the lease does not exist or has no key. */
  attachedTo(id: bigint): Pick<AttachedKeys, "size" | "list" | "areWithin"> | undefined {
    const lease = this.leases.get(id);
    return lease && this.attachments.keysOf(lease);
  }

  /**
   * The ids of all leases, some at a time. On the primary they are sorted by remaining time; slices
   * are empty until that is done.
   */
  *list(): Generator<readonly bigint[]> {
    const sorted = new SlicedSort<Lease>((a, b) => this.deadlineOf(a) < this.deadlineOf(b));
    let left = this.leases.size; // leases that are granted meanwhile may never end
    let slice: Lease[] = [];
    for (const lease of this.leases.values()) {
      if (left === 0) break;
      left--;
      slice.push(lease);
      if (slice.length < SLICE_LEASES) continue;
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

  /** See {@link renew} for `expiryMs`. */
  status(id: bigint, nowMs: number, expiryMs = nowMs): LeaseStatus | undefined {
    const lease = this.leases.get(id);
    if (lease === undefined) return undefined;
    const leftMs = this.primary ? this.deadlineOf(lease) - nowMs : remainingSecondsOf(lease) * 1000;
    // Clients take a negative time for proof that the lease cannot be renewed.
    const shownMs = this.hasExpired(lease, expiryMs) ? leftMs : Math.max(0, leftMs);
    return { ttlSeconds: lease.ttlSeconds, remainingSeconds: Math.trunc(shownMs / 1000) + 0 };
  }

  // ---- the clock half, on the leader ------------------------------------------------------------

  /**
   * Called when this member becomes the leader. Every lease gets its remaining TTL plus `extendMs`,
   * which a renewal drops, as upstream. A former leader may still renew it for `overlapMs`, so it
   * does not expire before its TTL has passed after that, renewed or not. With many leases,
   * {@link continuePromotion} does most of the work.
   */
  promote(nowMs: number, extendMs: number, overlapMs = 0): void {
    this.demote();
    this.primary = true;
    this.startMs = nowMs + extendMs;
    this.overlapEndMs = nowMs + overlapMs;
    this.promotion = this.scheduleAll();
    this.continuePromotion();
  }

  /** Called when it is certain that no former leader renews leases any more. */
  endOverlap(nowMs: number): void {
    assert(this.primary && nowMs <= this.overlapEndMs, "an overlap ends on the primary, and only earlier");
    this.overlapEndMs = nowMs;
  }

  get isPromoting(): boolean {
    return this.promotion !== undefined;
  }

  /** Runs a slice of the promotion, if there is one. */
  continuePromotion(): void {
    const step = this.promotion?.next();
    if (step?.done) this.promotion = undefined;
  }

  /**
   * Schedules the leases in the order of their remaining TTLs. Deadlines move later, never earlier,
   * until they are spread. A lease that was renewed or removed meanwhile leaves its place empty.
   */
  private *scheduleAll(): Generator<void> {
    const count = this.leases.size;
    const leases: Lease[] = [];
    const seconds = new Float64Array(count);
    const sorted = new SlicedSort<number>((a, b) => (seconds[a]! - seconds[b]! || a - b) < 0);
    let slice: number[] = [];
    for (const lease of this.leases.values()) {
      if (leases.length === count) break; // The others were granted meanwhile.
      seconds[leases.length] = remainingSecondsOf(lease);
      slice.push(leases.length);
      leases.push(lease);
      if (slice.length < SLICE_LEASES) continue;
      sorted.add(slice);
      slice = [];
      yield;
    }
    sorted.add(slice);
    const gapMs = count >= SPREAD_THRESHOLD ? 1000 / SPREAD_PER_SECOND : 0;
    for (let taken = 1, earliestMs = 0; !sorted.isEmpty; taken++) {
      const i = sorted.take()!;
      const lease = leases[i]!;
      const deadlineMs = Math.max(this.startMs + seconds[i]! * 1000, earliestMs);
      earliestMs = deadlineMs + gapMs;
      if (!this.isScheduled(lease) && this.leases.get(lease.id) === lease) this.schedule(lease, deadlineMs);
      if (taken % SLICE_LEASES === 0) yield;
    }
  }

  /** Called when this member does not lead. Removes all deadlines. */
  demote(): void {
    if (!this.primary) return;
    this.primary = false;
    this.promotion = undefined;
    // No lease is visited: there can be millions. `schedule` overwrites what is left in each.
    this.expiries = new DeadlineHeap();
    this.checkpoints.clear();
    const waiting = [...this.removalWaiters.values()].flat();
    this.removalWaiters.clear();
    for (const then of waiting) then(false);
  }

  /**
   * Called when a renewal arrives. If it is in time, the lease does not expire until the result is
   * passed to {@link release}, whatever the renewal has to wait for.
   */
  hold(id: bigint, expiryMs: number): Lease | undefined {
    const lease = this.primary ? this.leases.get(id) : undefined;
    if (lease === undefined || this.deadlineOf(lease) <= expiryMs) return undefined;
    lease.holds++;
    return lease;
  }

  release(lease: Lease | undefined): void {
    if (lease === undefined) return;
    lease.holds--;
    const isPostponed = this.isScheduled(lease) && lease.expiry!.atMs > lease.expiresAtMs;
    if (isPostponed && lease.holds === 0 && !lease.revoking) this.moveEarlier(lease);
  }

  private hasExpired(lease: Lease, expiryMs: number): boolean {
    if (!this.isScheduled(lease)) return false;
    return lease.revoking || this.withOverlap(lease) + this.holdMsOf(lease) <= expiryMs;
  }

  private holdMsOf({ holds }: Lease): number {
    return holds > 0 ? this.options.requestTimeoutMs : 0;
  }

  /** The lease has expired if its deadline is not after `expiryMs`, the time of the expiry clock. */
  renew(id: bigint, nowMs: number, expiryMs = nowMs): RenewResult {
    if (!this.primary) return "not-primary";
    const lease = this.leases.get(id);
    if (lease === undefined) return "not-found";
    if (!this.isScheduled(lease)) {
      // The promotion has not reached it, so it has not expired.
      if (lease.remainingTtlSeconds > 0) return "checkpointed";
      this.schedule(lease, nowMs + lease.ttlSeconds * 1000);
    }
    if (this.hasExpired(lease, expiryMs)) return "expired";
    if (lease.remainingTtlSeconds > 0 || lease.lastCheckpoint > 0) return "checkpointed";
    lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
    if (lease.inheritedSeconds > 0) lease.inheritedSeconds = lease.ttlSeconds;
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
   * after the retry time, unless it is removed. See {@link renew} for `expiryMs`.
   */
  takeExpired(nowMs: number, limit: number, expiryMs = nowMs): bigint[] {
    const expired: bigint[] = [];
    while (expired.length < limit) {
      const lease = this.expiries.popDue(expiryMs);
      if (lease === undefined) break;
      lease.expiresAtMs = this.withOverlap(lease);
      const endMs = lease.expiresAtMs + this.holdMsOf(lease);
      if (endMs > expiryMs) {
        lease.expiry = this.expiries.push(endMs, lease);
        continue;
      }
      // A client can grant the ID again. The old deadline would delete the keys of the new lease.
      assert(this.leases.get(lease.id) === lease, "a revoked lease has no deadline");
      assert(this.primary, "only the primary expires leases");
      lease.revoking = true;
      lease.expiry = this.expiries.push(nowMs + this.options.requestTimeoutMs, lease);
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
      this.isPromoting || this.expiries.size === (this.primary ? this.leases.size : 0),
      "on the primary every lease has a place among the deadlines, elsewhere none",
    );
    for (const { expiry, expiresAtMs, revoking, holds } of this.leases.values()) {
      assert(
        !this.expiries.has(expiry) || revoking || holds > 0 || expiry.atMs <= expiresAtMs,
        "a lease is looked at in time",
      );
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

  private isScheduled(lease: Lease): boolean {
    return this.expiries.has(lease.expiry);
  }

  /** If the promotion has not reached the lease, this is the earliest deadline that it can get. */
  private deadlineOf(lease: Lease): number {
    if (!this.primary) return Number.POSITIVE_INFINITY;
    if (this.isScheduled(lease)) return this.withOverlap(lease);
    return Math.max(this.startMs, this.overlapEndMs) + remainingSecondsOf(lease) * 1000;
  }

  /** The overlap is added only when a deadline is used, so that its end visits no lease. */
  private withOverlap({ expiresAtMs, inheritedSeconds }: Lease): number {
    return inheritedSeconds === 0
      ? expiresAtMs
      : Math.max(expiresAtMs, this.overlapEndMs + inheritedSeconds * 1000);
  }

  private schedule(lease: Lease, expiresAtMs: number, inheritedSeconds = remainingSecondsOf(lease)): void {
    // A second place in the heap would outlive the lease.
    assert(!this.isScheduled(lease), "a lease has one deadline");
    lease.inheritedSeconds = inheritedSeconds;
    lease.revoking = false;
    lease.lastCheckpoint = 0;
    lease.expiresAtMs = expiresAtMs;
    lease.expiry = this.expiries.push(expiresAtMs, lease);
    this.checkpoints.schedule(lease);
  }

  /** A renewal can remove time that a promotion has added, for example to spread the deadlines. */
  private moveEarlier(lease: Lease): void {
    this.expiries.remove(lease.expiry!);
    lease.expiry = this.expiries.push(lease.expiresAtMs, lease);
  }

  private unschedule(lease: Lease): void {
    if (this.expiries.has(lease.expiry)) this.expiries.remove(lease.expiry);
    lease.expiry = undefined;
    this.checkpoints.unschedule(lease);
  }
}

function ttlClassOf(ttlSeconds: number): number {
  return Math.ceil(Math.log2(Math.max(1, ttlSeconds)));
}
