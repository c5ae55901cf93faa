/**
 * Silent faults between one client and the members, for tests. They act on the client's channels,
 * so they work with every transport, and nothing is reset.
 */

import {
  type Channel,
  type ChannelCall,
  type ChannelCallOptions,
  type ChannelListener,
  startTimer,
} from "@etcd-ts/client";
import { ERRORS, KVService, type Status } from "@etcd-ts/proto";

const { put, deleteRange, txn } = KVService.methods;
const WRITE_PATHS = [put.path, deleteRange.path, txn.path];

export class ClientFaults {
  isIsolated = false;
  /** The number of writes whose responses are still to be lost. */
  responsesToLose = 0;
  readonly calls = new Set<FaultyCall>();

  setIsolated(isIsolated: boolean): void {
    this.isIsolated = isIsolated;
    for (const call of [...this.calls]) call.onIsolationChange();
  }

  /** Adds the faults to the calls of a channel, and of the channels that its methods return. */
  intercept(channel: Channel): Channel {
    const open: Channel["open"] = (path, listener, options) =>
      new FaultyCall(this, channel, path, listener, options);
    return new Proxy(channel, {
      get: (target, name) => {
        const value: unknown = name === "open" ? open : Reflect.get(target, name);
        if (typeof value !== "function") return value;
        return (...args: unknown[]) => {
          const result = value.apply(target, args);
          return typeof result?.open === "function" ? this.intercept(result) : result;
        };
      },
    });
  }
}

/** During an isolation, its steps in both directions wait, as segments do for a retransmission. */
class FaultyCall implements ChannelCall {
  private readonly deadlineMs: number;
  private readonly heldSteps: (() => void)[] = [];
  private call: ChannelCall | undefined;
  private cancelTimer: (() => void) | undefined;
  private isPaused = false;

  constructor(
    private readonly faults: ClientFaults,
    channel: Channel,
    path: string,
    private readonly listener: ChannelListener,
    options: ChannelCallOptions,
  ) {
    this.deadlineMs = performance.now() + options.timeoutMs;
    const mayLose = faults.responsesToLose > 0 && WRITE_PATHS.includes(path);
    const inner: ChannelListener = {
      onMessage: (message) =>
        this.pass(() => {
          if (!mayLose || faults.responsesToLose === 0) return listener.onMessage(message);
          faults.responsesToLose--;
          this.fail(ERRORS.contextDeadlineExceeded);
        }),
      onStatus: (status, isUnsent) => this.pass(() => this.finish(status, isUnsent)),
    };
    faults.calls.add(this);
    const isHeld = faults.isIsolated;
    if (isHeld) this.onIsolationChange();
    this.pass(() => {
      const timeoutMs = isHeld ? this.deadlineMs - performance.now() : options.timeoutMs;
      this.call = channel.open(path, inner, { ...options, timeoutMs });
    });
  }

  send(message: Uint8Array): void {
    this.pass(() => this.call?.send(message));
  }

  end(): void {
    this.pass(() => this.call?.end());
  }

  stop(): void {
    if (this.faults.isIsolated) this.abort(ERRORS.contextCanceled);
    else this.call?.stop();
  }

  pause(): void {
    this.isPaused = true;
    this.call?.pause();
  }

  resume(): void {
    this.isPaused = false;
    if (!this.faults.isIsolated) this.call?.resume();
  }

  onIsolationChange(): void {
    this.cancelTimer?.();
    if (!this.faults.calls.has(this)) return;
    if (this.faults.isIsolated) {
      this.call?.pause(); // bounds the held responses
      const leftMs = this.deadlineMs - performance.now();
      this.cancelTimer = startTimer(leftMs, () => this.abort(ERRORS.contextDeadlineExceeded));
      return;
    }
    for (const step of this.heldSteps.splice(0)) this.pass(step);
    if (this.isPaused) this.call?.pause();
    else this.resume();
  }

  private pass(step: () => void): void {
    if (!this.faults.calls.has(this)) return;
    if (this.faults.isIsolated) this.heldSteps.push(step);
    else step();
  }

  private abort(status: Status): void {
    this.fail(status);
    this.call?.stop();
  }

  /** The client cannot know whether its request has arrived. */
  private fail({ code, message }: Status): void {
    this.finish({ code, text: message }, false);
  }

  private finish(...[status, isUnsent]: Parameters<ChannelListener["onStatus"]>): void {
    const wasOpen = this.faults.calls.delete(this);
    if (!wasOpen) return;
    this.cancelTimer?.();
    this.listener.onStatus(status, isUnsent);
  }
}
