/**
 * The two queues of a streaming call. Requests are kept until the first response, because the call
 * may have to start again at another member. Responses wait for the reader; if too many wait, the
 * call is paused, and flow control stops the server.
 */

import type { Codec } from "@etcd-ts/proto";
import { noop, startTimer } from "../runtime/timers.ts";
import type { ChannelCall } from "./channel.ts";
import type { PartialMessage } from "./request-message.ts";

/** A streaming call. Iteration throws if the call fails; leaving the loop cancels the call. */
export interface ClientStream<Request, Response> extends AsyncIterable<Response> {
  /** Sends a request. */
  send(request: PartialMessage<Request> | Partial<Request>): void;
  /** Announces that no more requests follow. */
  end(): void;
  /** Ends the call in both directions. */
  cancel(): void;
}

const QUEUED_BYTES_MAX = 1024 * 1024;
/** This is added to the size of each message, so that a queue of tiny messages is bounded too. */
const MESSAGE_OVERHEAD_BYTES = 256;

export class QueuedStream<Request, Response> implements ClientStream<Request, Response> {
  /** The endpoint of the latest attempt. */
  endpoint = "";
  private call: ChannelCall | undefined;
  private requests: Uint8Array[] | undefined = [];
  private requestsEnded = false;
  private readonly responses: Uint8Array[] = [];
  private queuedBytes = 0;
  private paused = false;
  private result: { readonly error: unknown } | undefined;
  private wake = noop;

  constructor(
    private readonly encode: (request: unknown) => Uint8Array,
    private readonly codec: Codec<Response>,
    readonly cancel: () => void,
  ) {}

  send(request: PartialMessage<Request> | Partial<Request>): void {
    const message = this.encode(request);
    this.call?.send(message);
    this.requests?.push(message);
  }

  end(): void {
    this.requestsEnded = true;
    this.call?.end();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Response> {
    try {
      for (;;) {
        if (!this.isReadable) await this.readable(Number.POSITIVE_INFINITY);
        const response = this.read();
        if (response === undefined) return;
        yield response;
      }
    } finally {
      this.cancel();
    }
  }

  get isReadable(): boolean {
    return this.responses.length > 0 || this.result !== undefined;
  }

  /** Resolves when the stream becomes readable, or after the timeout. */
  readable(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const cancelTimer = startTimer(timeoutMs, resolve);
      this.wake = () => {
        this.wake = noop;
        cancelTimer();
        resolve();
      };
    });
  }

  /** Requires `isReadable`. Returns undefined at the end, and throws if the call failed. */
  read(): Response | undefined {
    const message = this.responses.shift();
    if (message === undefined) {
      if (this.result?.error !== undefined) throw this.result.error;
      return undefined;
    }
    this.queuedBytes -= message.length + MESSAGE_OVERHEAD_BYTES;
    if (this.paused && this.queuedBytes <= QUEUED_BYTES_MAX / 2) {
      this.paused = false;
      this.call?.resume();
    }
    return this.codec.decode(message);
  }

  // ---- called by the client ---------------------------------------------------------------------

  get canRestart(): boolean {
    return this.requests !== undefined;
  }

  onOpen(call: ChannelCall, endpoint: string): void {
    this.call = call;
    this.endpoint = endpoint;
    for (const message of this.requests ?? []) call.send(message);
    if (this.requestsEnded) call.end();
  }

  onMessage(message: Uint8Array): void {
    this.requests = undefined;
    this.responses.push(message);
    this.queuedBytes += message.length + MESSAGE_OVERHEAD_BYTES;
    if (this.queuedBytes > QUEUED_BYTES_MAX && !this.paused) {
      this.paused = true;
      this.call?.pause();
    }
    this.wake();
  }

  onEnd(error: unknown): void {
    this.result = { error };
    this.call = undefined;
    this.requests = undefined;
    this.wake();
  }
}
