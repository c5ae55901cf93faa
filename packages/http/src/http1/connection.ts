/**
 * One HTTP/1.x connection: a socket, the request that is being served, and what the client has
 * sent ahead.
 *
 * A request begins when the previous response has left this process. Until then its bytes wait in
 * the reader, and the socket is paused when there are many. So responses leave in order, a get sees
 * the put before it, and a client that reads no responses costs the memory of one.
 *
 * A client that has closed its sending side still gets its response, as long as data flows.
 */

import type { Socket } from "node:net";
import type { ByteAccount, ByteBudget, Scheduler, StepRunner } from "@etcd-ts/base";
import type { InputGate } from "@etcd-ts/transport";
import type { BodyEvent } from "./chunked-body.ts";
import {
  HALF_CLOSE_DELAY_MS_MAX,
  HALF_CLOSED_TIMEOUT_MS,
  HEAD_TIMEOUT_MS,
  LINGER_TIMEOUT_MS,
  READ_AHEAD_BYTES,
  TURN_SHARE_MS,
} from "./limits.ts";
import { encodeRejection, type Rejection } from "./rejection.ts";
import type { RequestHead } from "./request-head.ts";
import { type RequestEvent, RequestReader } from "./request-reader.ts";
import { type RequestTransport, ServedRequest, type TakenSocket } from "./served-request.ts";

const NOTHING = Buffer.alloc(0);

export interface ConnectionOwner {
  readonly budget: ByteBudget;
  /** Shared by all connections. */
  readonly scheduler: StepRunner;
  readonly isDraining: boolean;
  /** Receives exceptions of the reader and of handlers. Undefined: they are thrown on. */
  readonly onUnexpected: ((error: unknown) => void) | undefined;
  onRequest(request: ServedRequest): void;
  /** Called when the connection is closed, or was taken over. */
  onLeft(connection: Connection): void;
}

export class Connection implements RequestTransport {
  readonly account: ByteAccount;
  queuedBytes = 0;
  private readonly reader = new RequestReader();
  private request: ServedRequest | undefined;
  /** At least one response has left. */
  private hasServed = false;
  /** What the reader holds, as counted in `account`. */
  private countedBytes = 0;
  /** The client has closed its sending side. */
  private clientEnded = false;
  private inputAtMs = 0;
  /** Nothing more is written, and input is ignored. */
  private closing = false;
  private pumping = false;
  /** What follows waits for the next turn, so that one client cannot keep the loop busy. */
  private yielded = false;
  private corked = false;
  private timer: NodeJS.Timeout | undefined;
  private timerMs = 0;

  constructor(
    readonly socket: Socket,
    private readonly owner: ConnectionOwner,
    readonly gate: InputGate | undefined,
  ) {
    this.account = owner.budget.open(() => socket.destroy(), undefined, gate?.owner);
    socket.allowHalfOpen = true;
    socket.on("end", this.onEnd);
    socket.on("error", this.onError);
    socket.on("close", this.onClose);
  }

  /** `firstBytes` were read while the protocol was still unknown. */
  open(firstBytes: Buffer | undefined): void {
    this.socket.on("data", this.onData);
    this.onData(firstBytes ?? NOTHING);
  }

  /** A request is being served, and the response will end by itself. */
  get awaitsResponse(): boolean {
    return this.request !== undefined && !this.request.openEnded;
  }

  /** Whether the connection waits for the scheduler or its handler, and not for its client. */
  get waitsForServer(): boolean {
    const waitsForTurn = this.yielded || this.gate?.isWaiting === true;
    return !this.closing && (waitsForTurn || this.request?.waitsForHandler === true);
  }

  /** Closes at once if nothing is being served, otherwise after the response. */
  drain(): void {
    if (this.request === undefined) this.close();
  }

  /** For an upgrade: socket and `account` now belong to the caller, until the socket closes. */
  hijack(): TakenSocket {
    const { socket } = this;
    this.closing = true;
    clearTimeout(this.timer);
    socket.off("data", this.onData).off("end", this.onEnd).off("error", this.onError);
    socket.off("close", this.onClose);
    socket.pause();
    socket.on("close", () => this.account.close());
    const firstBytes = this.reader.takeRest();
    this.countInput();
    this.owner.onLeft(this);
    return { socket, firstBytes };
  }

  // ---- called by the request --------------------------------------------------------------------

  get isDraining(): boolean {
    return this.owner.isDraining;
  }

  get bodyLeft(): number | undefined {
    return this.reader.bodyLeft;
  }

  send(parts: readonly Uint8Array[]): void {
    this.cork();
    for (const part of parts) this.write(part);
  }

  onChange(): void {
    if (!this.pumping) this.pump();
  }

  // ---- called by the socket ---------------------------------------------------------------------

  private readonly onData = (chunk: Buffer): void => {
    if (this.closing) return;
    this.inputAtMs = performance.now();
    this.reader.add(chunk);
    const { scheduler } = this;
    if (scheduler.mustWait(this.reader.heldBytes)) this.yieldTurn();
    scheduler.time(() => this.pump());
  };

  private readonly onEnd = (): void => {
    this.clientEnded = true;
    if (this.closing) return;
    // Its write must not be proposed after it has gone on, and it must not acquire a lock.
    const isLate = performance.now() - this.inputAtMs > HALF_CLOSE_DELAY_MS_MAX;
    if (isLate && this.request?.isAwaitingHandler) return void this.socket.destroy();
    this.reader.end();
    this.pump();
  };

  private readonly onError = (): void => {
    this.socket.destroy();
  };

  private readonly onClose = (): void => {
    this.closing = true;
    clearTimeout(this.timer);
    this.guard(() => this.request?.leave());
    this.account.close();
    this.owner.onLeft(this);
  };

  // ---- internal ---------------------------------------------------------------------------------

  /** Continues with what has arrived, as far as the present request and the turn allow. */
  private pump(): void {
    this.pumping = true;
    const endsAtMs = performance.now() + TURN_SHARE_MS;
    while (this.wantsEvents) {
      const tookEvent = this.guard(this.takeEvent);
      if (!tookEvent) break;
      this.endRequest();
      if (performance.now() >= endsAtMs) this.yieldTurn();
    }
    this.pumping = false;
    this.endRequest();
    if (this.closing) return;
    if (this.clientEnded && this.request === undefined && !this.yielded) return this.close();
    this.countInput();
    this.pauseOrResumeSocket();
    this.watchTime();
  }

  /** Returns false if the next event needs more input. */
  private readonly takeEvent = (): boolean => {
    const event = this.reader.next();
    if (event !== undefined) this.onEvent(event);
    return event !== undefined;
  };

  /**
   * Runs `work`. An exception costs only this client its connection. It gets an error first, if its
   * response has not begun.
   */
  private guard<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      if (this.owner.onUnexpected === undefined) throw error;
      this.owner.onUnexpected(error);
      const sentError = this.closing ? false : this.request?.fail();
      if (!sentError) this.socket.destroy();
      return undefined;
    }
  }

  private get scheduler(): Scheduler {
    return this.gate?.isAnonymous ? this.gate : this.owner.scheduler;
  }

  private get wantsEvents(): boolean {
    if (this.closing || this.yielded) return false;
    return this.request === undefined || this.request.wantsBody;
  }

  private onEvent(event: RequestEvent): void {
    if (event.kind === "head") this.beginRequest(event.head);
    else if (event.kind === "rejected") this.reject(event.rejection);
    else this.request!.onBody(event);
  }

  private beginRequest(head: RequestHead): void {
    const request = new ServedRequest(head, this);
    this.request = request;
    if (this.reader.bodyLeft === 0) request.onBody(this.reader.next() as BodyEvent);
    if (head.expectation === "unknown") request.respond(417, [["Connection", "close"]], "");
    else this.owner.onRequest(request);
  }

  private reject(rejection: Rejection): void {
    this.send([Buffer.from(encodeRejection(rejection))]);
    this.close();
  }

  /** When the response has left, the next request may begin. */
  private endRequest(): void {
    const { request } = this;
    if (request === undefined || !request.isThrough || this.queuedBytes > 0) return;
    this.request = undefined;
    this.hasServed = true;
    this.reader.forgetHead();
    if (!request.persistent || this.owner.isDraining) return this.close();
    if (!this.reader.isIdle) this.yieldTurn();
  }

  private yieldTurn(): void {
    if (this.yielded) return;
    this.yielded = true;
    this.scheduler.add(() => {
      this.yielded = false;
      if (!this.closing) this.pump();
      return false;
    });
  }

  /**
   * Half-closes the socket, and reads and drops input until the client closes too. Unread bytes
   * would make TCP reset the connection and lose the response.
   */
  private close(): void {
    if (this.closing) return;
    this.closing = true;
    this.reader.takeRest();
    this.countInput();
    this.socket.end();
    this.socket.resume();
    this.watchTime();
  }

  private cork(): void {
    if (this.corked) return;
    this.corked = true;
    this.socket.cork();
    process.nextTick(() => {
      this.corked = false;
      this.socket.uncork();
    });
  }

  private write(part: Uint8Array): void {
    const { length } = part;
    this.queuedBytes += length;
    this.account.hold(length);
    if (!this.socket.destroyed) this.socket.write(part, (error) => this.onWritten(length, error));
  }

  private onWritten(length: number, error: Error | null | undefined): void {
    this.queuedBytes -= length;
    this.account.release(length);
    if (error || this.socket.destroyed) return;
    // The client is reading its response, so it is still there.
    if (this.clientEnded) this.timer?.refresh();
    const { request } = this;
    if (request?.isThrough === false) this.guard(() => request.onDrain());
    if (this.queuedBytes === 0 && !this.pumping) this.pump();
  }

  private countInput(): void {
    const { heldBytes } = this.reader;
    if (heldBytes > this.countedBytes) this.account.hold(heldBytes - this.countedBytes);
    else this.account.release(this.countedBytes - heldBytes);
    this.countedBytes = heldBytes;
  }

  private pauseOrResumeSocket(): void {
    const isFull = !this.wantsEvents && this.reader.heldBytes >= READ_AHEAD_BYTES;
    if (isFull) this.socket.pause();
    else if (this.socket.isPaused()) this.socket.resume();
  }

  /** Time limit for whatever the connection is waiting for; 0: none. */
  private get timeoutMs(): number {
    if (this.closing) return LINGER_TIMEOUT_MS;
    if (this.request !== undefined) return this.clientEnded ? HALF_CLOSED_TIMEOUT_MS : 0;
    return this.hasServed && this.reader.isIdle ? 0 : HEAD_TIMEOUT_MS;
  }

  private watchTime(): void {
    const { timeoutMs } = this;
    if (timeoutMs === this.timerMs) return;
    clearTimeout(this.timer);
    this.timerMs = timeoutMs;
    this.timer = timeoutMs === 0 ? undefined : setTimeout(() => this.socket.destroy(), timeoutMs);
  }
}
