/**
 * Reads the requests of a stream and passes each one on when it is complete. It stops while they
 * are not accepted, and reads only some in each turn of the event loop, because a small chunk of a
 * body can contain thousands.
 */

import {
  type ByteAccount,
  ByteReservation,
  currentActivity,
  type Scheduler,
  switchActivity,
} from "@etcd-ts/base";
import type { Status } from "@etcd-ts/proto";
import { READ_BYTES_PER_STEP, REQUESTS_PER_STEP } from "./limits.ts";
import { type RequestForm, type RequestOutcome, RequestReader } from "./request-reader.ts";

/** Receives the requests. */
export interface RequestConsumer {
  readonly account: ByteAccount;
  /** If false, no requests are passed on until `proceed` is called. */
  readonly takesRequests: boolean;
  onRequest(message: Buffer): void;
  /** Called after the last request. `rejected` is the error if the next one was invalid. */
  onLastRequest(rejected: Status | undefined): void;
  /** `waits`: whether bytes wait, so that the client should send no more. */
  onBacklog(waits: boolean): void;
}

export class RequestSequence {
  private readonly reservation: ByteReservation;
  private readonly activity = currentActivity();
  private reader: RequestReader;
  /** Chunks that have not been read. The first one is read up to `at`. */
  private readonly chunks: Buffer[] = [];
  private at = 0;
  private waitingBytes = 0;
  private hasBacklog = false;
  private awaitsTurn = false;
  private isBodyOver = false;
  private isOver = false;

  constructor(
    private readonly consumer: RequestConsumer,
    private readonly form: RequestForm,
    private readonly scheduler: Scheduler,
  ) {
    this.reservation = new ByteReservation(consumer.account);
    this.reader = new RequestReader(form);
  }

  add(bytes: Buffer): void {
    if (this.isOver) return;
    for (let at = 0; at < bytes.length; at += READ_BYTES_PER_STEP) {
      this.chunks.push(bytes.subarray(at, at + READ_BYTES_PER_STEP));
    }
    this.waitingBytes += bytes.length;
    this.proceed();
  }

  /** Called when no more bytes come. */
  end(): void {
    this.isBodyOver = true;
    this.proceed();
  }

  /** Called when requests are no longer needed. */
  stop(): void {
    this.isOver = true;
    this.chunks.length = 0;
    this.reservation.set(0);
    this.reportBacklog();
  }

  /** Called when requests are accepted again. */
  proceed(): void {
    if (this.awaitsTurn || this.isOver) return;
    const { scheduler } = this;
    if (scheduler.mustWait(this.waitingBytes)) this.awaitsTurn = true;
    else this.awaitsTurn = scheduler.time(() => this.step());
    if (this.awaitsTurn) scheduler.add(this.scheduledStep);
  }

  private readonly scheduledStep = (): boolean => {
    this.awaitsTurn = !this.isOver && this.step();
    return this.awaitsTurn;
  };

  /** Reads some requests. Returns whether more can be read at once. */
  private step(): boolean {
    let bytesLeft = READ_BYTES_PER_STEP;
    const outer = switchActivity(this.activity);
    for (let i = 0; i < REQUESTS_PER_STEP && bytesLeft > 0 && this.canRead(); i++) bytesLeft -= this.read();
    switchActivity(outer);
    if (this.isOver) return false;
    this.reservation.set(this.waitingBytes + this.reader.heldBytes);
    this.reportBacklog();
    return this.canRead();
  }

  private reportBacklog(): void {
    const hasBacklog = this.chunks.length > 0;
    if (hasBacklog === this.hasBacklog) return;
    this.hasBacklog = hasBacklog;
    this.consumer.onBacklog(hasBacklog);
  }

  private canRead(): boolean {
    return !this.isOver && this.consumer.takesRequests && (this.chunks.length > 0 || this.isBodyOver);
  }

  /**
   * Reads to the end of a request or of a chunk, whichever comes first. Returns how many bytes that
   * were.
   */
  private read(): number {
    const [chunk] = this.chunks;
    if (chunk === undefined) {
      this.onOutcome(this.reader.end());
      return 0;
    }
    const before = this.at;
    this.at = this.reader.read(chunk, before);
    const count = this.at - before;
    this.waitingBytes -= count;
    if (this.at === chunk.length) {
      this.chunks.shift();
      this.at = 0;
    }
    if (this.reader.outcome !== undefined) this.onOutcome(this.reader.outcome);
    return count;
  }

  private onOutcome(outcome: RequestOutcome): void {
    if (outcome.kind !== "request")
      return this.finish(outcome.kind === "rejected" ? outcome.status : undefined);
    this.reader = new RequestReader(this.form);
    this.consumer.onRequest(outcome.message);
  }

  private finish(rejected: Status | undefined): void {
    this.stop();
    this.consumer.onLastRequest(rejected);
  }
}
