/** One connection to an endpoint, and the calls that are open on it. */

import { Code } from "@etcd-ts/proto";
import { nowMs, sleep } from "../runtime/timers.ts";
import type { Channel, ChannelCall, ChannelCallOptions, ChannelListener } from "./channel.ts";

/**
 * What becomes of a call when the client leaves its member. A `stream` or a `read` ends with
 * {@link MOVED} and can start again. A `write` is left to finish. So is a `pinned` call, whose
 * duration also says nothing about the member.
 */
export type CallKind = "stream" | "read" | "write" | "pinned";

export const MOVED = { code: Code.Unavailable, text: "the call was moved to another connection" };

/** Streams leave the rest of a connection's limit to calls and probes. */
const STREAM_SHARE = 0.9;
/** Streams move in batches, because a proxy can have tens of thousands on one connection. */
const MOVES_PER_TURN = 128;

interface OpenCall {
  readonly kind: CallKind;
  readonly startMs: number;
  call: ChannelCall | undefined;
  isMoved: boolean;
  readonly move: () => void;
}

/** `onMove` is called, perhaps repeatedly, instead of ending the call with {@link MOVED}. */
export type LinkListener = ChannelListener & { readonly onMove?: (() => void) | undefined };

export class Link {
  /** The open calls, oldest first. */
  readonly calls = new Set<OpenCall>();
  /** Whether the member has failed a call or a probe since it last served a probe. */
  hasFailed = false;
  /** Whether a call has failed since the last probe began. */
  isSuspect = false;
  private streams = 0;

  constructor(
    readonly endpoint: string,
    readonly channel: Channel,
    private readonly onIdle: (link: Link) => void,
  ) {}

  /** Negative if streams were opened before the member had announced its limit. */
  get freeStreams(): number {
    const { callsMax = Number.POSITIVE_INFINITY } = this.channel;
    return Math.max(1, Math.floor(callsMax * STREAM_SHARE)) - this.streams;
  }

  get hasMovableCalls(): boolean {
    return [...this.calls].some(isMovable);
  }

  open(path: string, listener: LinkListener, options: ChannelCallOptions, kind: CallKind): ChannelCall {
    const move = listener.onMove ?? (() => open.call?.stop());
    const open: OpenCall = { kind, startMs: nowMs(), call: undefined, isMoved: false, move };
    this.calls.add(open);
    if (kind === "stream") this.streams++;
    const tracker: ChannelListener = {
      onMessage: (message) => listener.onMessage(message),
      onStatus: (status, isUnsent) => {
        this.calls.delete(open);
        if (kind === "stream") this.streams--;
        if (this.calls.size === 0) this.onIdle(this);
        listener.onStatus(open.isMoved && status.code === Code.Canceled ? MOVED : status, isUnsent);
      },
    };
    open.call = this.channel.open(path, tracker, options);
    return open.call;
  }

  /** Ends the calls that can start again elsewhere. */
  moveCalls(): void {
    void this.move([...this.calls].filter(isMovable));
  }

  moveExcessStreams(): void {
    const { freeStreams } = this;
    if (freeStreams >= 0) return;
    const streams = [...this.calls].filter(({ kind }) => kind === "stream");
    void this.move(streams.slice(freeStreams).reverse());
  }

  close(): void {
    for (const { call } of this.calls) call?.stop();
    this.channel.close();
  }

  private async move(calls: readonly OpenCall[]): Promise<void> {
    for (const [i, open] of calls.entries()) {
      if (i > 0 && i % MOVES_PER_TURN === 0) await sleep(0);
      open.isMoved = true;
      if (this.calls.has(open)) open.move();
    }
  }
}

function isMovable({ kind }: OpenCall): boolean {
  return kind === "stream" || kind === "read";
}
