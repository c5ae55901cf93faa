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
 * There is no clock: the age of memory is the number of bytes that all accounts have taken since.
 *
 * Invariant: `heldBytes` and `unreadBytes` are the sums over all open accounts.
 */

import { assert } from "./assert.ts";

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
  readonly bytesMax: number;
  heldBytes = 0;
  /** The part of `heldBytes` that is released when clients read their responses. */
  unreadBytes = 0;
  /** All bytes that were ever taken. */
  takenBytes = 0;
  /** Number of calls that were failed and of accounts that were cut off; for metrics. */
  cutOffs = 0;
  private readonly accounts = new Set<ByteAccount>();

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /**
   * `onCutOff` must end the connection before it returns. Without `shed`, the connection has one
   * call at a time.
   */
  open(onCutOff: () => void, shed?: ShedCalls): ByteAccount {
    const account = new ByteAccount(this, onCutOff, shed);
    this.accounts.add(account);
    return account;
  }

  /** Called by accounts when the budget is full. */
  relieve(): void {
    const chosen = this.highestScoring(() => true);
    if (chosen === undefined) return;
    const bytes = this.heldBytes - this.bytesMax + SHED_SHARE * this.bytesMax;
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

/** Counts what one connection makes the process hold. */
export class ByteAccount {
  heldBytes = 0;
  unreadBytes = 0;
  /** What the client has yet to read of the amount that `expectReading` asked for. */
  dueBytes = 0;
  readonly shed: ShedCalls | undefined;
  /** A closed account counts nothing, so late releases are harmless. */
  closed = false;
  /** The budget's `takenBytes` when this account took its bytes, on average. */
  private takenAt = 0;
  private readonly budget: ByteBudget;
  private readonly onCutOff: () => void;

  constructor(budget: ByteBudget, onCutOff: () => void, shed: ShedCalls | undefined) {
    this.budget = budget;
    this.shed = shed;
    this.onCutOff = onCutOff;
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
    while (budget.heldBytes > budget.bytesMax) budget.relieve();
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
  }

  /** Releases everything that is left. */
  close(): void {
    if (this.closed) return;
    this.setUnread(0);
    this.closed = true;
    this.budget.heldBytes -= this.heldBytes;
    this.heldBytes = 0;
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
  private readonly account: ByteAccount;
  private bytes = 0;

  constructor(account: ByteAccount) {
    this.account = account;
  }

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
