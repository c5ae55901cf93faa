/**
 * A channel to a router in the same process, with the interface of `GrpcChannel`. Messages are
 * copied, and listeners run in a later turn of the event loop, never inside a handler.
 */

import { Code } from "@etcd-ts/base";
import {
  type CallOrigin,
  LocalMetadata,
  LocalStreamCall,
  LocalUnaryCall,
  localPeer,
  type StreamSink,
} from "../server/local-call.ts";
import type { Router } from "../server/router.ts";
import type { CallListener } from "./client-connection.ts";
import type { CallOptions, PendingCall } from "./grpc-channel.ts";
import type { CallStatus } from "./response-head.ts";

const CLOSING: CallStatus = { code: Code.Canceled, text: "grpc: the client connection is closing" };

export class LocalChannel {
  /** False after `close`. */
  isReady = true;
  private readonly peer = localPeer();
  private readonly calls = new Set<ChannelCall>();

  constructor(private readonly router: Router) {}

  /** Starts a call. `listener.onStatus` is called exactly once. */
  open(path: string, listener: CallListener, { metadata = [], timeoutMs }: CallOptions = {}): PendingCall {
    const call: ChannelCall = new ChannelCall(this.router, listener, () => this.calls.delete(call));
    this.calls.add(call);
    if (this.isReady) call.start(path, { metadata: new LocalMetadata(metadata), peer: this.peer, timeoutMs });
    else call.abort(CLOSING);
    return call;
  }

  /** Cancels open and future calls. Stopping the server does not: close its channels first. */
  close(): void {
    this.isReady = false;
    for (const call of this.calls) call.abort(CLOSING);
  }
}

class ChannelCall implements PendingCall, StreamSink {
  queuedBytes = 0;
  private call: LocalUnaryCall | LocalStreamCall | undefined;
  private hasOneRequest = false;
  /** Undefined marks the end of the requests. */
  private readonly requests: (Buffer | undefined)[] = [];
  private readonly responses: Buffer[] = [];
  private status: CallStatus | undefined;
  private requestsEnded = false;
  private paused = false;
  private scheduled = false;
  private closed = false;

  constructor(
    private readonly router: Router,
    private readonly listener: CallListener,
    private readonly onClosed: () => void,
  ) {}

  start(path: string, origin: CallOrigin): void {
    const { router } = this;
    const kind = router.find(path)?.kind;
    if (kind === undefined) return this.abort({ code: Code.Unimplemented, text: router.unknownText(path) });
    this.hasOneRequest = kind === "unary" || kind === "server_stream";
    if (kind === "unary") {
      this.call = new LocalUnaryCall(router, path, origin, ({ error, message }) => {
        if (error === undefined) this.onMessage(Buffer.concat(message));
        this.onEndOfCall(error ?? { code: Code.OK, message: "" }, false);
      });
    } else {
      this.call = new LocalStreamCall(router, path, origin, this);
      this.call.start();
    }
  }

  send(message: Uint8Array): void {
    if (this.requestsEnded || this.status !== undefined) return;
    const max = this.router.options.maxReceiveMessageBytes;
    if (message.length > max) {
      const text = `grpc: received message larger than max (${message.length} vs. ${max})`;
      return this.abort({ code: Code.ResourceExhausted, text });
    }
    this.requestsEnded = this.hasOneRequest;
    this.requests.push(Buffer.from(message));
    this.schedule();
  }

  end(): void {
    if (this.requestsEnded) return;
    this.requestsEnded = true;
    if (this.hasOneRequest) return this.abort({ code: Code.Unknown, text: "EOF" });
    this.requests.push(undefined);
    this.schedule();
  }

  stop(): void {
    this.abort({ code: Code.Canceled, text: "context canceled" });
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
    this.schedule();
  }

  abort({ code, text }: CallStatus): void {
    this.call?.cancel();
    // The server's status is kept, unless the abort discards responses that came before it.
    if (this.status === undefined || this.responses.length > 0)
      this.onEndOfCall({ code, message: text }, true);
  }

  onMessage(message: Buffer): void {
    this.responses.push(message);
    this.queuedBytes += message.length;
    this.schedule();
  }

  onEndOfCall({ code, message }: { code: Code; message: string }, isLate: boolean): void {
    this.status = { code, text: message };
    this.requests.length = 0;
    if (isLate) this.responses.length = 0;
    this.schedule();
  }

  onReady(): void {
    if (this.requests.length > 0) this.schedule();
  }

  private schedule(): void {
    if (this.scheduled || this.closed) return;
    this.scheduled = true;
    setImmediate(() => {
      this.deliverRequests();
      this.scheduled = false;
      this.deliverResponses();
    });
  }

  private deliverRequests(): void {
    const { call, requests } = this;
    while (call !== undefined && requests.length > 0) {
      if (call instanceof LocalUnaryCall) return call.start(requests.shift()!);
      if (!call.takesRequests) return;
      const request = requests.shift();
      if (request === undefined) call.halfClose();
      else call.deliver(request);
    }
  }

  private deliverResponses(): void {
    const { call, responses, listener } = this;
    while (!this.paused && responses.length > 0) {
      const message = responses.shift()!;
      this.queuedBytes -= message.length;
      listener.onMessage(message);
    }
    if (call instanceof LocalStreamCall) call.onDrain();
    if (this.closed || this.status === undefined || responses.length > 0) return;
    this.closed = true;
    this.onClosed();
    listener.onStatus(this.status, false);
  }
}
