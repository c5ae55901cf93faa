/**
 * Writes responses as JSON, only as fast as the client reads them. A waiting response stays in its
 * protobuf form. It is converted chunk by chunk, each one when the last has been sent.
 */

import {
  type ByteAccount,
  ByteReservation,
  currentActivity,
  type Scheduler,
  withActivity,
} from "@etcd-ts/base";
import { Code } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import { type FaultListener, internalErrorStatus } from "./gateway-error.ts";
import type { JsonPrinter } from "./json-printer.ts";

/** Receives the text. */
export interface JsonTarget {
  readonly account: ByteAccount;
  /**
   * `endsResponse` is false if more chunks of the same response follow. Returns false if the caller
   * must wait for `onDrain`.
   */
  write(chunk: string, endsResponse: boolean): boolean;
  /** Called when no more text follows. */
  end(status: Status): void;
  /** Called when less data waits than before, even if the client has not read any. */
  onCapacity(): void;
}

export interface WriterParts {
  readonly scheduler: Scheduler;
  readonly faults: FaultListener;
}

const OK: Status = { code: Code.OK, message: "" };

export class JsonWriter {
  private readonly reservation: ByteReservation;
  private readonly activity = currentActivity();
  private readonly waiting: JsonPrinter[] = [];
  private waitingBytes = 0;
  /** The text that was printed of the first response and not written yet. */
  private chunk = "";
  /** Each of these flags delays the next step. */
  private awaitsTurn = false;
  private awaitsClient = false;
  private lastWord: Status | undefined;
  private isOver = false;

  /**
   * A chunk is a whole response. Longer responses are split into chunks of at least
   * `chunkCharacters`.
   */
  constructor(
    private readonly target: JsonTarget,
    private readonly parts: WriterParts,
    private readonly chunkCharacters: number,
  ) {
    this.reservation = new ByteReservation(target.account);
  }

  get heldBytes(): number {
    return this.waitingBytes + this.chunk.length;
  }

  add(printer: JsonPrinter): void {
    if (this.isOver) return;
    this.waiting.push(printer);
    this.waitingBytes += printer.heldBytes;
    this.proceed();
    this.account();
  }

  /** Ends after all waiting responses. */
  end(status: Status = OK): void {
    this.lastWord ??= status;
    this.proceed();
  }

  /** Ends at once, and drops all waiting responses. */
  abort(status: Status): void {
    if (this.isOver) return;
    this.stop();
    this.target.end(status);
  }

  /** Called when the client is gone. */
  stop(): void {
    this.isOver = true;
    this.waiting.length = 0;
    this.waitingBytes = 0;
    this.chunk = "";
    this.account();
  }

  /**
   * The next step waits for a later turn. The system can take each chunk as soon as it is written,
   * and all other clients would wait until the whole response has left.
   */
  onDrain(): void {
    this.awaitsClient = false;
    if (!this.awaitsTurn && this.hasMore) this.waitForTurn();
  }

  private account(): void {
    this.target.account.setUnread(this.heldBytes);
    this.reservation.set(this.heldBytes);
  }

  private proceed(): void {
    if (this.awaitsTurn || this.awaitsClient) return;
    const { scheduler } = this.parts;
    if (scheduler.mustWait(this.heldBytes)) return this.waitForTurn();
    const hasMore = scheduler.time(() => this.step());
    if (hasMore) this.waitForTurn();
  }

  private waitForTurn(): void {
    this.awaitsTurn = true;
    this.parts.scheduler.add(this.scheduledStep);
  }

  private get hasMore(): boolean {
    return !this.isOver && (this.waiting.length > 0 || this.lastWord !== undefined);
  }

  private readonly scheduledStep = (): boolean => {
    this.awaitsTurn = this.step();
    this.account();
    this.target.onCapacity();
    return this.awaitsTurn;
  };

  /** Prints some text, and writes the chunk if it is full. Returns whether there is more to do. */
  private step(): boolean {
    const [printer] = this.waiting;
    if (printer === undefined) {
      if (this.lastWord !== undefined) this.abort(this.lastWord);
      return false;
    }
    try {
      withActivity(this.activity, () => this.print(printer));
    } catch (error) {
      this.abort(internalErrorStatus(this.parts.faults, error));
    }
    return this.hasMore && !this.awaitsClient;
  }

  private print(printer: JsonPrinter): void {
    this.waitingBytes -= printer.heldBytes;
    this.chunk += printer.next();
    this.waitingBytes += printer.heldBytes;
    if (!printer.isDone && this.chunk.length < this.chunkCharacters) return;
    if (printer.isDone) this.waiting.shift();
    const { chunk } = this;
    this.chunk = "";
    this.target.account.countRead(chunk.length);
    this.awaitsClient = !this.target.write(chunk, printer.isDone);
  }
}
