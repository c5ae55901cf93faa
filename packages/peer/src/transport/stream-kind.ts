/** The two streams from each member to each other one (`peer-protocol.md`). */

import type { Message } from "@etcd-ts/proto";
import { AppendDecoder, AppendEncoder } from "../framing/append-frames.ts";
import { encodeMessageFrames, MessageFrames } from "../framing/message-frames.ts";

export interface FrameDecoder {
  /** Throws if the sender breaks the format. */
  push(chunk: Buffer): Message[];
}

export interface FrameEncoder {
  encode(messages: readonly Message[]): Buffer;
}

export interface StreamKind {
  /** The last part of the stream's path. */
  readonly path: "msgapp" | "message";
  /** The stream's name in log lines. */
  readonly title: string;
  newEncoder(): FrameEncoder;
  newDecoder(from: bigint, to: bigint): FrameDecoder;
}

export const APPENDS: StreamKind = {
  path: "msgapp",
  title: "stream MsgApp v2",
  newEncoder: () => new AppendEncoder(),
  newDecoder: (from, to) => new AppendDecoder(from, to),
};

export const MESSAGES: StreamKind = {
  path: "message",
  title: "stream Message",
  newEncoder: () => ({ encode: encodeMessageFrames }),
  newDecoder: () => new MessageFrames(),
};
