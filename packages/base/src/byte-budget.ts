/**
 * One budget of bytes for the whole process, shared by all connections.
 *
 * Each connection has an account, which counts everything that it makes the process hold:
 * incomplete requests, responses that wait to leave, bodies, inflated messages. When the budget is
 * full, the account with the highest score is cut off: its owner ends the connection and closes
 * the account. The score is the memory held, multiplied by its age. So a client that retains
 * memory loses its own connection, and one that gets a large response and takes it is served, even
 * beside many that each hold a little forever.
 *
 * There is no clock: the age of memory is the number of bytes that all accounts have taken since.
 *
 * Invariant: `heldBytes` is the sum over all open accounts.
 */

import { assert } from "./assert.ts";

export class ByteBudget {
  readonly bytesMax: number;
  heldBytes = 0;
  /** All bytes that were ever taken. */
  takenBytes = 0;
  /** Number of accounts that were cut off; for metrics. */
  cutOffs = 0;
  private readonly accounts = new Set<ByteAccount>();

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /** `onCutOff` must end the connection and close its account before it returns. */
  open(onCutOff: () => void): ByteAccount {
    const account = new ByteAccount(this, onCutOff);
    this.accounts.add(account);
    return account;
  }

  /** Called by accounts when the budget is full. */
  cutOffOne(): void {
    let chosen: ByteAccount | undefined;
    for (const account of this.accounts) {
      if (chosen === undefined || account.score > chosen.score) chosen = account;
    }
    if (chosen === undefined) return;
    this.cutOffs++;
    chosen.cutOff();
  }

  /** Called by accounts. */
  forget(account: ByteAccount): void {
    this.accounts.delete(account);
  }
}

/** Counts what one connection makes the process hold. */
export class ByteAccount {
  heldBytes = 0;
  /** A closed account counts nothing, so late releases are harmless. */
  closed = false;
  /** The budget's `takenBytes` when this account took its bytes, on average. */
  private takenAt = 0;
  private readonly budget: ByteBudget;
  private readonly onCutOff: () => void;

  constructor(budget: ByteBudget, onCutOff: () => void) {
    this.budget = budget;
    this.onCutOff = onCutOff;
  }

  /** Counts `bytes`. This can cut off any connection, even this one: check `closed` afterwards. */
  hold(bytes: number): void {
    if (this.closed || bytes === 0) return;
    const { budget } = this;
    this.heldBytes += bytes;
    this.takenAt += ((budget.takenBytes - this.takenAt) * bytes) / this.heldBytes;
    budget.takenBytes += bytes;
    budget.heldBytes += bytes;
    while (budget.heldBytes > budget.bytesMax) budget.cutOffOne();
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
