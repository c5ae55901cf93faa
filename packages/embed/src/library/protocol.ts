/** The messages between an application and the worker thread of an embedded member. */

import type { CallReply } from "@etcd-ts/base";
import type { ChannelCallOptions } from "@etcd-ts/client/raw";
import type { Status } from "@etcd-ts/proto";

export type FlagTexts = Readonly<Record<string, string>>;

export interface MemberWorkerData {
  readonly flags: FlagTexts;
  /** Whether log lines are sent to the application. */
  readonly forwardsLog: boolean;
  /** The table of shared descriptors. */
  readonly descriptors: Int32Array;
  /** Closed before any of the member's threads is terminated. */
  readonly nativeGate: Int32Array;
}

export interface MemberAddresses {
  /** The advertised URLs. */
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** The flags with which a restart binds the same ports. */
  readonly flags: FlagTexts;
}

export interface RaftProgress {
  readonly leader: bigint;
  readonly voters: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
}

/** What the worker does on request. `bind` and `serve` are the two phases of a start. */
export interface MemberCommands {
  bind(): Promise<MemberAddresses>;
  /** Resolves with the member's ID when clients are served. */
  serve(initialCluster: string | undefined): Promise<bigint>;
  stop(): Promise<void>;
  /** The worker does the waiting, because the application's timers may be fake. */
  progress(delayMs: number): Promise<RaftProgress>;
  setIsolated(isIsolated: boolean): Promise<void>;
  /** Replies, and then blocks the thread while the gate holds 0. */
  pause(gate: Int32Array): Promise<void>;
  dropConnections(): Promise<void>;
  expireLease(id: bigint): Promise<void>;
  compact(revision: number | undefined): Promise<number>;
}

export interface MemberRequest {
  readonly id: number;
  readonly command: keyof MemberCommands;
  readonly args: readonly unknown[];
}

export type MemberMessage =
  | ({ readonly kind: "reply" } & CallReply)
  | { readonly kind: "log"; readonly line: string }
  | { readonly kind: "calls"; readonly responses: readonly CallResponse[] }
  | { readonly kind: "removed" };

/** A step of an in-process call. The application posts them in arrays. */
export type CallRequest = { readonly id: number } & (
  | ({ readonly kind: "open"; readonly path: string } & ChannelCallOptions)
  | { readonly kind: "message"; readonly message: Uint8Array }
  | { readonly kind: "acknowledge"; readonly bytes: number }
  | { readonly kind: "end" | "stop" }
);

export type CallResponse = { readonly id: number } & (
  | { readonly kind: "message"; readonly message: Uint8Array }
  | { readonly kind: "status"; readonly status: Status }
);

/** The member pauses a call that has this many unacknowledged response bytes. */
export const CALL_WINDOW_BYTES = 1024 * 1024;
/** Counted for each message, so that the window bounds tiny messages too. */
const MESSAGE_OVERHEAD_BYTES = 256;

export function windowBytesOf(message: Uint8Array): number {
  return message.length + MESSAGE_OVERHEAD_BYTES;
}

/** Collects the items of one tick into one message. It uses no timer, which could be fake. */
export function batched<T>(post: (items: T[]) => void): (item: T) => void {
  const items: T[] = [];
  return (item) => {
    items.push(item);
    if (items.length === 1) void Promise.resolve().then(() => post(items.splice(0)));
  };
}
