/**
 * Reads the single request in an HTTP body. Everything behind it is ignored. An empty body is an
 * empty message. An invalid request is answered here.
 */

import type { Status } from "@etcd-ts/proto";
import { answerStatus, badRequest } from "./gateway-error.ts";
import { Holding } from "./holding.ts";
import type { BodyListener, Exchange } from "./http/exchange.ts";
import { type RequestForm, type RequestOutcome, RequestReader } from "./request-reader.ts";

const EMPTY = Buffer.alloc(0);

export class OneRequest implements BodyListener {
  private readonly exchange: Exchange;
  private readonly onRequest: (message: Buffer) => void;
  private readonly reader: RequestReader;
  private readonly holding: Holding;
  private isAnswered = false;

  constructor(exchange: Exchange, form: RequestForm, onRequest: (message: Buffer) => void) {
    this.exchange = exchange;
    this.onRequest = onRequest;
    this.reader = new RequestReader(form);
    this.holding = new Holding(exchange.account);
  }

  onData(bytes: Buffer): void {
    if (this.isAnswered || this.reader.isDone) return;
    this.reader.read(bytes, 0);
    const { outcome } = this.reader;
    if (outcome?.kind === "refused") this.refuse(outcome.status);
    else this.holding.set(this.reader.heldBytes);
  }

  onEnd(): void {
    if (!this.isAnswered) this.finish(this.reader.end());
  }

  /** If the request was complete before the body broke, it is served. */
  onBroken(reason: string): void {
    if (this.isAnswered) return;
    const { outcome } = this.reader;
    if (outcome === undefined) this.refuse(badRequest(reason));
    else this.finish(outcome);
  }

  private finish(outcome: RequestOutcome): void {
    if (outcome.kind === "refused") return this.refuse(outcome.status);
    this.holding.set(0);
    this.onRequest(outcome.kind === "nothing" ? EMPTY : outcome.message);
  }

  private refuse(status: Status): void {
    this.isAnswered = true;
    this.holding.set(0);
    answerStatus(this.exchange, status);
  }
}
