/**
 * A call that begins at another server if the first one could not take it. What was sent is kept
 * until the first answer, and sent again there.
 */

import { type CallListener, type CallStatus, Code, type PendingCall } from "@etcd-ts/grpc";

export interface Route {
  /** No server can take calls any more. */
  isClosed(): boolean;
  /** Opens the call at the present server. */
  open(listener: CallListener): PendingCall;
  /** Turns to the next server. Returns the pause before it, or undefined if the call has failed. */
  moveOn(): number | undefined;
}

const CANCELED: CallStatus = { code: Code.Canceled, text: "context canceled" };

export class MovableCall implements PendingCall {
  private readonly route: Route;
  private readonly listener: CallListener;
  private call: PendingCall | undefined;
  private timer: NodeJS.Timeout | undefined;
  private sent: Uint8Array[] | undefined = [];
  private ended = false;
  private stopped = false;

  constructor(route: Route, listener: CallListener) {
    this.route = route;
    this.listener = listener;
    this.begin();
  }

  private begin(): void {
    this.timer = undefined;
    this.call = this.route.open({
      onMessage: (message) => {
        this.sent = undefined;
        this.listener.onMessage(message);
      },
      onStatus: (status, isUnsent) => this.onStatus(status, isUnsent),
    });
    for (const message of this.sent ?? []) this.call.send(message);
    if (this.ended) this.call.end();
  }

  private onStatus(status: CallStatus, isUnsent: boolean): void {
    const pauseMs = isUnsent && !this.stopped ? this.route.moveOn() : undefined;
    if (pauseMs === undefined) this.listener.onStatus(status, isUnsent);
    else this.timer = setTimeout(() => this.beginAgain(), pauseMs);
  }

  private beginAgain(): void {
    if (this.route.isClosed()) this.stop();
    else this.begin();
  }

  send(message: Uint8Array): void {
    this.sent?.push(message);
    if (this.timer === undefined) this.call?.send(message);
  }

  end(): void {
    this.ended = true;
    this.call?.end();
  }

  stop(): void {
    this.stopped = true;
    if (this.timer === undefined) return this.call?.stop();
    clearTimeout(this.timer);
    this.timer = undefined;
    this.listener.onStatus(CANCELED, true);
  }

  pause(): void {
    this.call?.pause();
  }

  resume(): void {
    this.call?.resume();
  }
}
