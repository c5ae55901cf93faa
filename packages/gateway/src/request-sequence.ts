/**
 * Reads the requests of a stream and passes each one on when it is complete. It stops while they
 * are not accepted, and reads only some in each turn of the event loop, because a small piece of a
 * body can contain thousands.
 */

import { type ByteAccount, Holding, type SharedTurns } from "@etcd-ts/base";
import type { Status } from "@etcd-ts/proto";
import { READ_BYTES_PER_STEP, REQUESTS_PER_STEP } from "./limits.ts";
import { type RequestForm, type RequestOutcome, RequestReader } from "./request-reader.ts";

/** Receives the requests. */
export interface RequestTaker {
  readonly account: ByteAccount;
  /** If false, no requests are passed on until `goOn` is called. */
  readonly takesRequests: boolean;
  onRequest(message: Buffer): void;
  /** Called after the last request. `refused` is the error if the next one was invalid. */
  onLastRequest(refused: Status | undefined): void;
  /** `waits`: whether bytes wait, so that the client should send no more. */
  onBacklog(waits: boolean): void;
}

export class RequestSequence {
  private readonly taker: RequestTaker;
  private readonly form: RequestForm;
  private readonly turns: SharedTurns;
  private readonly holding: Holding;
  private reader: RequestReader;
  /** Pieces that have not been read. The first one is read up to `at`. */
  private readonly pieces: Buffer[] = [];
  private at = 0;
  private waitingBytes = 0;
  private hasBacklog = false;
  private awaitsTurn = false;
  private isBodyOver = false;
  private isOver = false;

  constructor(taker: RequestTaker, form: RequestForm, turns: SharedTurns) {
    this.taker = taker;
    this.form = form;
    this.turns = turns;
    this.holding = new Holding(taker.account);
    this.reader = new RequestReader(form);
  }

  add(bytes: Buffer): void {
    if (this.isOver) return;
    for (let at = 0; at < bytes.length; at += READ_BYTES_PER_STEP) {
      this.pieces.push(bytes.subarray(at, at + READ_BYTES_PER_STEP));
    }
    this.waitingBytes += bytes.length;
    this.goOn();
  }

  /** Called when no more bytes come. */
  end(): void {
    this.isBodyOver = true;
    this.goOn();
  }

  /** Called when requests are no longer needed. */
  stop(): void {
    this.isOver = true;
    this.pieces.length = 0;
    this.holding.set(0);
    this.tellBacklog();
  }

  /** Called when requests are accepted again. */
  goOn(): void {
    if (this.awaitsTurn || this.isOver) return;
    const { turns } = this;
    this.awaitsTurn = turns.mustWait(this.waitingBytes) || turns.time(() => this.step());
    if (this.awaitsTurn) turns.add(this.stepInTurn);
  }

  private readonly stepInTurn = (): boolean => {
    this.awaitsTurn = !this.isOver && this.step();
    return this.awaitsTurn;
  };

  /** Reads some requests. Returns whether more can be read at once. */
  private step(): boolean {
    let bytesLeft = READ_BYTES_PER_STEP;
    for (let i = 0; i < REQUESTS_PER_STEP && bytesLeft > 0 && this.canRead(); i++) bytesLeft -= this.read();
    if (this.isOver) return false;
    this.holding.set(this.waitingBytes + this.reader.heldBytes);
    this.tellBacklog();
    return this.canRead();
  }

  private tellBacklog(): void {
    const hasBacklog = this.pieces.length > 0;
    if (hasBacklog === this.hasBacklog) return;
    this.hasBacklog = hasBacklog;
    this.taker.onBacklog(hasBacklog);
  }

  private canRead(): boolean {
    return !this.isOver && this.taker.takesRequests && (this.pieces.length > 0 || this.isBodyOver);
  }

  /**
   * Reads to the end of a request or of a piece, whichever comes first. Returns how many bytes that
   * were.
   */
  private read(): number {
    const [piece] = this.pieces;
    if (piece === undefined) {
      this.onOutcome(this.reader.end());
      return 0;
    }
    const before = this.at;
    this.at = this.reader.read(piece, before);
    const count = this.at - before;
    this.waitingBytes -= count;
    if (this.at === piece.length) {
      this.pieces.shift();
      this.at = 0;
    }
    if (this.reader.outcome !== undefined) this.onOutcome(this.reader.outcome);
    return count;
  }

  private onOutcome(outcome: RequestOutcome): void {
    if (outcome.kind !== "request")
      return this.finish(outcome.kind === "refused" ? outcome.status : undefined);
    this.reader = new RequestReader(this.form);
    this.taker.onRequest(outcome.message);
  }

  private finish(refused: Status | undefined): void {
    this.stop();
    this.taker.onLastRequest(refused);
  }
}
