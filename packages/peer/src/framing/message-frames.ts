/**
 * The format of the stream of all other messages (`peer-protocol.md`): for each message its
 * length in eight bytes, big-endian, then a `raftpb.Message`. Permanent.
 */

import { InputBuffer } from "@etcd-ts/base";
import { decodeMessage, type Message, sizeOfMessage, writeMessage } from "@etcd-ts/proto";
import { isLinkHeartbeat, readLength, writeLength } from "./link.ts";

const LENGTH_BYTES = 8;

export function encodeMessageFrames(messages: readonly Message[]): Buffer {
  let size = 0;
  for (const message of messages) size += LENGTH_BYTES + sizeOfMessage(message);
  const frames = Buffer.allocUnsafe(size);
  let position = 0;
  for (const message of messages) {
    const end = writeMessage(message, frames, position + LENGTH_BYTES);
    writeLength(end - position - LENGTH_BYTES, frames, position);
    position = end;
  }
  return frames;
}

export class MessageFrames {
  private readonly input = new InputBuffer();
  /** Length of the message that comes next. Undefined if the length itself comes next. */
  private bodyBytes: number | undefined;

  /** Returns the messages that this chunk completes. Throws if the sender breaks the format. */
  push(chunk: Buffer): Message[] {
    this.input.append(chunk);
    const messages: Message[] = [];
    for (;;) {
      if (this.bodyBytes === undefined) {
        const length = this.input.takeWhole(LENGTH_BYTES);
        if (length === undefined) return messages;
        this.bodyBytes = readLength(length, 0);
      }
      const body = this.input.takeWhole(this.bodyBytes);
      if (body === undefined) return messages;
      this.bodyBytes = undefined;
      const message = decodeMessage(body);
      if (!isLinkHeartbeat(message)) messages.push(message);
    }
  }
}
