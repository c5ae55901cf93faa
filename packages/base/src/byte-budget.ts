/**
 * One budget of bytes for the whole process, shared by all connections.
 *
 * Each connection has an account, which counts everything that it makes the process hold:
 * incomplete requests, responses that wait to leave, bodies, inflated messages. When the budget is
 * full, the account with the highest score must give memory back: its owner fails its heaviest
 * calls, or ends the connection if no call is to blame. The score is the memory held, multiplied by
 * its age. So a client that retains memory loses its own calls, and one that gets a large response
 * and takes it is served, even beside many that each hold a little forever.
 *
 * Precedence comes before the score. Anonymous connections are closed first, and other members
 * lose theirs last. Neither holds without bounds: a client that fills the budget must not keep new
 * connections out, and a stalled member must not evict all clients.
 *
 * There is no clock: the age of memory is the number of bytes that all accounts have taken since.
 *
 * Invariant: `heldBytes` and `unreadBytes` are the sums over all open accounts. `anonymousBytes`
 * and `excessBytes` are the sums over `anonymous`.
 */

import { assert } from "./assert.ts";

/** Who is at the other end of a connection. `anonymous`: it has not authenticated yet. */
export type Precedence = "anonymous" | "client" | "peer";

/**
 * Anonymous connections share this much memory beyond 64 KiB each. A handshake or a login needs
 * little, and anybody can leave requests incomplete.
 */
export const ANONYMOUS_BYTES_MAX = 8 * 1024 * 1024;
const ANONYMOUS_ALLOWANCE_BYTES = 65_536;
/** Up to this share of the budget, anonymous connections are evicted only by their score. */
const ANONYMOUS_SHARE = 1 / 16;
/**
 * A fair choice searches all anonymous connections, and a few bytes of input can cause another
 * search. So after a search, one eviction for every this many connections skips it, and takes
 * memory from the connection that exceeded the limit.
 */
const CONNECTIONS_SEARCHED_PER_EVICTION = 64;
/** Up to this share of the budget, other members are never evicted. */
const PEER_SHARE = 1 / 2;

/**
 * Fails calls of a connection, the heaviest first, and releases about `bytes` from its account.
 * `unread`: only calls whose responses wait for the client. Returns the number of failed calls.
 */
export type ShedCalls = (bytes: number, which: "any" | "unread") => number;

/** An account with less unread output is not worth dropping. */
const UNREAD_BYTES_MIN = 65_536;
/** The share of the budget that is freed beyond the need, since choosing calls takes time. */
const SHED_SHARE = 1 / 64;

export class ByteBudget {
  heldBytes = 0;
  /** The part of `heldBytes` that is released when clients read their responses. */
  unreadBytes = 0;
  /** All bytes that were ever taken. */
  takenBytes = 0;
  /** Number of calls that were failed and of accounts that were cut off; for metrics. */
  cutOffs = 0;
  /** The anonymous connections, in the order of their arrival. */
  readonly anonymous = new Set<ByteOwner>();
  anonymousBytes = 0;
  /** The part of `anonymousBytes` that counts toward {@link ANONYMOUS_BYTES_MAX}. */
  excessBytes = 0;
  /** Called when an anonymous connection of this host is closed, or loses calls, to make room. */
  onEviction: (host: string) => void = () => {};
  private readonly accounts = new Set<ByteAccount>();
  private untilSearch = 0;

  constructor(readonly bytesMax: number) {}

  /**
   * `onCutOff` must end the connection before it returns. Without `shed`, the connection has one
   * call at a time. Without `owner`, it has the precedence of a client.
   */
  open(onCutOff: () => void, shed?: ShedCalls, owner?: ByteOwner): ByteAccount {
    const account = new ByteAccount(this, onCutOff, shed, owner);
    this.accounts.add(account);
    owner?.accounts.add(account);
    if (owner?.closed) account.close();
    return account;
  }

  /** Registers a connection that was just accepted from `host`. `onEvict` must close it. */
  openAnonymous(host: string, onEvict: () => void): ByteOwner {
    const owner = new ByteOwner(this, host, onEvict);
    this.anonymous.add(owner);
    return owner;
  }

  /** What clients can take before one of them loses a call. */
  get availableBytes(): number {
    return this.bytesMax - this.heldBytes + this.evictableBytes;
  }

  private get evictableBytes(): number {
    return Math.max(0, this.anonymousBytes - ANONYMOUS_SHARE * this.bytesMax);
  }

  /** Called by accounts that have taken memory. `taker` is the owner of that account. */
  relieve(taker: ByteOwner | undefined): void {
    if (this.excessBytes <= ANONYMOUS_BYTES_MAX && this.heldBytes <= this.bytesMax) return;
    if (taker?.precedence === "anonymous" && taker.excessBytes > 0) {
      this.untilSearch--;
      if (this.untilSearch > 0) {
        this.cutOffs++;
        this.onEviction(taker.host);
        taker.shedExcess();
      }
    }
    if (this.excessBytes > ANONYMOUS_BYTES_MAX)
      this.evictAnonymous(
        (owner) => (owner.excessBytes > 0 ? 1 + owner.score : 0),
        () => this.excessBytes <= (1 - 8 * SHED_SHARE) * ANONYMOUS_BYTES_MAX,
        (owner) => owner.shedExcess(),
      );
    while (this.heldBytes > this.bytesMax) {
      const targetBytes = (1 - SHED_SHARE) * this.bytesMax;
      if (this.evictableBytes === 0) this.shed(this.heldBytes - targetBytes);
      else
        this.evictAnonymous(
          (owner) => 1 + owner.score,
          () => this.heldBytes <= targetBytes || this.evictableBytes === 0,
        );
    }
  }

  /** Makes room for new connections: closes the oldest of the addresses that have the most. */
  evictSomeAnonymous(): void {
    const targetCount = (1 - SHED_SHARE) * this.anonymous.size;
    this.evictAnonymous(
      () => 1,
      () => this.anonymous.size <= targetCount,
    );
  }

  /**
   * Always closes the heaviest connection of the address with the highest total weight, and among
   * equals the oldest. Those without weight are spared.
   */
  private evictAnonymous(
    weightOf: (owner: ByteOwner) => number,
    isEnough: () => boolean,
    evict = (owner: ByteOwner) => owner.evict(),
  ): void {
    this.untilSearch = this.anonymous.size / CONNECTIONS_SEARCHED_PER_EVICTION;
    const lighterFirst = (a: { weight: number }, b: { weight: number }) => a.weight - b.weight;
    const candidates = Array.from(this.anonymous, (owner) => ({ owner, weight: weightOf(owner) }))
      .filter(({ weight }) => weight > 0)
      .reverse()
      .sort(lighterFirst);
    // Each weight becomes the sum of itself and the lighter connections of its address.
    const totals = new Map<string, number>();
    for (const candidate of candidates) {
      candidate.weight += totals.get(candidate.owner.host) ?? 0;
      totals.set(candidate.owner.host, candidate.weight);
    }
    for (const { owner } of candidates.sort(lighterFirst).reverse()) {
      if (isEnough()) return;
      this.cutOffs++;
      this.onEviction(owner.host);
      evict(owner);
    }
  }

  private shed(bytes: number): void {
    let peerBytes = 0;
    for (const account of this.accounts) if (account.isPeer) peerBytes += account.heldBytes;
    const sparesPeers = peerBytes <= PEER_SHARE * this.bytesMax;
    const chosen = this.highestScoring((it) => !(sparesPeers && it.isPeer))!;
    const failed = chosen.shed?.(bytes, "any") ?? 0;
    this.cutOffs += Math.max(failed, 1);
    if (failed === 0) chosen.cutOff();
  }

  /** Sets how much each client must read from now on, given what it has left unread. */
  expectReading(dueBytes: (unreadBytes: number) => number): void {
    for (const account of this.accounts) account.dueBytes = dueBytes(account.unreadBytes);
  }

  /**
   * Drops about `bytes` of the unread responses of one client that has read less than
   * `expectReading` asked for. Returns false if there is no such client.
   */
  dropUnread(bytes: number): boolean {
    const chosen = this.highestScoring((it) => it.dueBytes > 0 && it.unreadBytes >= UNREAD_BYTES_MIN);
    if (chosen === undefined) return false;
    const failed = chosen.shed?.(bytes, "unread") ?? 1;
    this.cutOffs += failed;
    if (chosen.shed === undefined) chosen.cutOff();
    // None of its calls is to blame, so the next client is chosen.
    if (failed === 0) chosen.dueBytes = 0;
    return true;
  }

  private highestScoring(isCandidate: (account: ByteAccount) => boolean): ByteAccount | undefined {
    let chosen: ByteAccount | undefined;
    for (const account of this.accounts) {
      if (!isCandidate(account)) continue;
      if (chosen === undefined || account.score > chosen.score) chosen = account;
    }
    return chosen;
  }

  /** Called by accounts. */
  forget(account: ByteAccount): void {
    this.accounts.delete(account);
  }
}

/** An accepted connection, with the accounts of its layers and exchanges. */
export class ByteOwner {
  precedence: Precedence = "anonymous";
  closed = false;
  /** The remote address without its port. */
  readonly host: string;
  readonly accounts = new Set<ByteAccount>();
  /** The sum over `accounts`, while the owner is anonymous. */
  private heldBytes = 0;
  private readonly budget: ByteBudget;
  private readonly onEvict: () => void;
  private readonly reserved: ByteAccount;

  constructor(budget: ByteBudget, host: string, onEvict: () => void) {
    this.budget = budget;
    this.host = host;
    this.onEvict = onEvict;
    this.reserved = budget.open(onEvict, undefined, this);
  }

  get excessBytes(): number {
    return Math.max(0, this.heldBytes - ANONYMOUS_ALLOWANCE_BYTES);
  }

  get score(): number {
    let score = 0;
    for (const account of this.accounts) score += account.score;
    return score;
  }

  /** Sets the memory that the connection itself takes while it is anonymous. This can close it. */
  reserve(bytes: number): void {
    const more = bytes - this.reserved.heldBytes;
    if (more > 0) this.reserved.hold(more);
    else this.reserved.release(-more);
  }

  promote(precedence: Precedence): void {
    this.leave();
    this.precedence = precedence;
  }

  /** Called when the connection has closed. Its layers close their own accounts. */
  close(): void {
    this.leave();
    this.closed = true;
  }

  /** Called by the budget. */
  evict(): void {
    this.close();
    this.onEvict();
    for (const account of this.accounts) account.cutOff();
  }

  /**
   * Called by the budget. Fails calls if that suffices: a client whose token has expired logs in
   * again after an error, but does not repeat a write after the loss of its connection.
   */
  shedExcess(): void {
    for (const account of this.accounts) if (this.excessBytes > 0) account.shed?.(this.excessBytes, "any");
    if (this.excessBytes > 0) this.evict();
  }

  /** Called by accounts. A negative number is a release. */
  count(bytes: number): void {
    if (this.precedence !== "anonymous" || this.closed) return;
    const { budget, excessBytes } = this;
    this.heldBytes += bytes;
    budget.anonymousBytes += bytes;
    budget.excessBytes += this.excessBytes - excessBytes;
  }

  private leave(): void {
    this.reserved.close();
    this.count(-this.heldBytes);
    this.budget.anonymous.delete(this);
  }
}

/** Counts what one connection makes the process hold. */
export class ByteAccount {
  heldBytes = 0;
  unreadBytes = 0;
  /** What the client has yet to read of the amount that `expectReading` asked for. */
  dueBytes = 0;
  /** A closed account counts nothing, so late releases are harmless. */
  closed = false;
  /** The budget's `takenBytes` when this account took its bytes, on average. */
  private takenAt = 0;
  private readonly owner: ByteOwner | undefined;

  constructor(
    private readonly budget: ByteBudget,
    private readonly onCutOff: () => void,
    readonly shed: ShedCalls | undefined,
    owner?: ByteOwner,
  ) {
    this.owner = owner;
  }

  get isPeer(): boolean {
    return this.owner?.precedence === "peer";
  }

  /**
   * Counts `bytes`. This can end any call or connection, even this one: check `closed` afterwards.
   */
  hold(bytes: number): void {
    if (this.closed || bytes === 0) return;
    const { budget } = this;
    this.heldBytes += bytes;
    this.takenAt += ((budget.takenBytes - this.takenAt) * bytes) / this.heldBytes;
    budget.takenBytes += bytes;
    budget.heldBytes += bytes;
    this.owner?.count(bytes);
    budget.relieve(this.owner);
  }

  /** Says how much of the held memory is responses that wait for the client. */
  setUnread(bytes: number): void {
    if (this.closed) return;
    this.budget.unreadBytes += bytes - this.unreadBytes;
    this.unreadBytes = bytes;
    if (bytes < this.dueBytes) this.dueBytes = bytes;
  }

  /** Counts output that has left. `setUnread` does not show it if a stream refills its queue. */
  countRead(bytes: number): void {
    this.dueBytes = Math.max(0, this.dueBytes - bytes);
  }

  /**
   * How much the account contributes to a full budget. Very old memory counts as one budget old.
   */
  get score(): number {
    const { takenBytes, bytesMax } = this.budget;
    return this.heldBytes * Math.min(takenBytes - this.takenAt, bytesMax);
  }

  release(bytes: number): void {
    if (this.closed) return;
    assert(bytes <= this.heldBytes, "more bytes released than held");
    this.heldBytes -= bytes;
    this.budget.heldBytes -= bytes;
    this.owner?.count(-bytes);
  }

  /** Releases everything that is left. */
  close(): void {
    if (this.closed) return;
    this.setUnread(0);
    this.release(this.heldBytes);
    this.closed = true;
    this.owner?.accounts.delete(this);
    this.budget.forget(this);
  }

  /** Called by the budget. */
  cutOff(): void {
    this.onCutOff();
    this.close();
  }
}

/** Counts the memory that one request uses, on the account of its connection. */
export class ByteReservation {
  private bytes = 0;

  constructor(private readonly account: ByteAccount) {}

  /** This can close the connection. */
  set(bytes: number): void {
    const more = bytes - this.bytes;
    this.bytes = bytes;
    if (more > 0) this.account.hold(more);
    else if (more < 0) this.account.release(-more);
  }

  add(bytes: number): void {
    this.set(this.bytes + bytes);
  }
}
