/** The member's side of the in-process transport, which `thread-calls.ts` describes. */

import { setTimeout as delay } from "node:timers/promises";
import type { ChannelCall, ChannelListener } from "@etcd-ts/client";
import { LocalChannel, type Router } from "@etcd-ts/grpc";
import { type Code, ERRORS } from "@etcd-ts/proto";
import {
  batched,
  CALL_WINDOW_BYTES,
  type CallRequest,
  type CallResponse,
  windowBytesOf,
} from "./protocol.ts";

interface ServedCall {
  readonly call: ChannelCall;
  readonly path: string;
  unacknowledgedBytes: number;
}

const DRAIN_TIMEOUT_MS = 5000;
const POLL_INTERVAL_MS = 5;

export class ServedCalls {
  private readonly calls = new Map<number, ServedCall>();
  private readonly router: Router;
  private readonly channel: LocalChannel;
  private readonly post: (response: CallResponse) => void;

  constructor(router: Router, post: (responses: CallResponse[]) => void) {
    this.router = router;
    this.channel = new LocalChannel(router);
    this.post = batched(post);
  }

  onRequest(request: CallRequest): void {
    if (request.kind === "open") return this.open(request);
    const served = this.calls.get(request.id);
    if (served === undefined) return;
    if (request.kind === "message") served.call.send(request.message);
    else if (request.kind === "acknowledge") {
      served.unacknowledgedBytes -= request.bytes;
      if (served.unacknowledgedBytes < CALL_WINDOW_BYTES) served.call.resume();
    } else served.call[request.kind]();
  }

  /** Lets the calls in flight finish, and then ends watches and other open-ended calls. */
  async close(): Promise<void> {
    const deadlineMs = performance.now() + DRAIN_TIMEOUT_MS;
    const isDrained = () => [...this.calls.values()].every(({ path }) => this.router.isOpenEnded(path));
    while (!isDrained() && performance.now() < deadlineMs) await delay(POLL_INTERVAL_MS);
    for (const id of this.calls.keys()) this.post({ kind: "status", id, status: ERRORS.stopped });
    this.channel.close();
  }

  private open({ id, path, metadata, timeoutMs }: Extract<CallRequest, { kind: "open" }>): void {
    const listener: ChannelListener = {
      onMessage: (message) => {
        this.post({ kind: "message", id, message: new Uint8Array(message) });
        served.unacknowledgedBytes += windowBytesOf(message);
        if (served.unacknowledgedBytes >= CALL_WINDOW_BYTES) served.call.pause();
      },
      onStatus: ({ code, text }) => {
        this.calls.delete(id);
        this.post({ kind: "status", id, status: { code: code as Code, message: text } });
      },
    };
    const call = this.channel.open(path, listener, { metadata, timeoutMs });
    const served: ServedCall = { call, path, unacknowledgedBytes: 0 };
    this.calls.set(id, served);
  }
}
