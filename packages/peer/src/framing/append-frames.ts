/**
 * The format of the stream of appends (`msgappv2`, `peer-protocol.md`). Most appends continue
 * where the last one ended. Both sides remember that place, so that a frame contains little except
 * entries. Permanent.
 *
 *     frame := 0x00                                               heartbeat
 *            | 0x01  count  (length  raftpb.Entry){count}  commit an append that continues there
 *            | 0x02  length  raftpb.Message                       any other append: sets the place
 *
 * `count`, `length` and `commit` are eight bytes, big-endian. The place is a term and an index;
 * both are 0 when the connection opens.
 */

import { InputBuffer } from "@etcd-ts/base";
import {
  decodeEntry,
  decodeMessage,
  type Entry,
  Message,
  MessageType,
  sizeOfEntry,
  sizeOfMessage,
  writeEntry,
  writeMessage,
} from "@etcd-ts/proto";
import { FramingError, isLinkHeartbeat, readLength, readNumber, writeLength } from "./link.ts";

const LINK_HEARTBEAT_FRAME = 0;
const ENTRIES_FRAME = 1;
const MESSAGE_FRAME = 2;
const TYPE_BYTES = 1;
const NUMBER_BYTES = 8;

/**
 * The place where the next append continues. Both sides of a connection compute it in the same way.
 */
class Place {
  private term = 0;
  private index = 0;

  /** Whether `message` continues at this place, so that its entries are enough. */
  isStartOf(message: Message): boolean {
    return message.index === this.index && message.logTerm === this.term && message.term === this.term;
  }

  pass(message: Message): void {
    const { entries } = message;
    this.term = message.term;
    this.index = entries.length === 0 ? message.index : entries[entries.length - 1]!.index;
  }

  append(entries: readonly Entry[], commit: number): Message {
    const message = new Message(MessageType.App);
    message.term = this.term;
    message.logTerm = this.term;
    message.index = this.index;
    message.entries = entries;
    message.commit = commit;
    this.index += entries.length;
    return message;
  }
}

export class AppendEncoder {
  private readonly place = new Place();

  /**
   * Encodes messages in order. If one frame is not sent, the connection must end, since the
   * receiver would lose the place.
   */
  encode(messages: readonly Message[]): Buffer {
    if (messages.length === 1) return this.frame(messages[0]!);
    return Buffer.concat(messages.map((message) => this.frame(message)));
  }

  private frame(message: Message): Buffer {
    if (isLinkHeartbeat(message)) return Buffer.of(LINK_HEARTBEAT_FRAME);
    const goesOn = this.place.isStartOf(message);
    this.place.pass(message);
    return goesOn ? entriesFrame(message) : messageFrame(message);
  }
}

function entriesFrame({ entries, commit }: Message): Buffer {
  let size = TYPE_BYTES + 2 * NUMBER_BYTES;
  for (const entry of entries) size += NUMBER_BYTES + sizeOfEntry(entry);
  const frame = Buffer.allocUnsafe(size);
  frame[0] = ENTRIES_FRAME;
  let position = writeLength(entries.length, frame, TYPE_BYTES);
  for (const entry of entries) {
    position = writeLength(sizeOfEntry(entry), frame, position);
    position = writeEntry(entry, frame, position);
  }
  writeLength(commit, frame, position);
  return frame;
}

function messageFrame(message: Message): Buffer {
  const size = sizeOfMessage(message);
  const frame = Buffer.allocUnsafe(TYPE_BYTES + NUMBER_BYTES + size);
  frame[0] = MESSAGE_FRAME;
  writeMessage(message, frame, writeLength(size, frame, TYPE_BYTES));
  return frame;
}

/** The part of a frame that comes next. */
type Expected =
  | { readonly kind: "type" | "count" | "entry length" | "commit" | "message length" }
  | { readonly kind: "entry" | "message"; readonly bytes: number };

const TYPE: Expected = { kind: "type" };

export class AppendDecoder {
  private readonly input = new InputBuffer();
  private readonly place = new Place();
  private expected: Expected = TYPE;
  /** Entries of the frame that is being read. */
  private entries: Entry[] = [];
  private entriesLeft = 0;

  /** Frames contain neither sender nor receiver: they are the two ends of the connection. */
  constructor(
    private readonly from: bigint,
    private readonly to: bigint,
  ) {}

  /** Returns the appends that this chunk completes. Throws if the sender breaks the format. */
  push(chunk: Buffer): Message[] {
    this.input.append(chunk);
    const messages: Message[] = [];
    for (;;) {
      const bytes = this.input.takeWhole(sizeOf(this.expected));
      if (bytes === undefined) return messages;
      const message = this.read(bytes);
      if (message !== undefined) messages.push(message);
    }
  }

  /** Reads the expected part. Returns the message if the part completes one. */
  private read(bytes: Buffer): Message | undefined {
    switch (this.expected.kind) {
      case "type":
        this.expected = afterType(bytes[0]!);
        return undefined;
      case "count":
        this.entries = [];
        this.entriesLeft = readNumber(bytes, 0);
        this.expectEntry();
        return undefined;
      case "entry length":
        this.expected = { kind: "entry", bytes: readLength(bytes, 0) };
        return undefined;
      case "entry":
        this.entries.push(decodeEntry(bytes));
        this.entriesLeft--;
        this.expectEntry();
        return undefined;
      case "message length":
        this.expected = { kind: "message", bytes: readLength(bytes, 0) };
        return undefined;
      case "commit":
        return this.deliver(this.place.append(this.entries, readNumber(bytes, 0)));
      case "message": {
        const message = decodeMessage(bytes);
        this.place.pass(message);
        return this.deliver(message);
      }
    }
  }

  private expectEntry(): void {
    this.expected = { kind: this.entriesLeft > 0 ? "entry length" : "commit" };
  }

  private deliver(message: Message): Message {
    this.expected = TYPE;
    this.entries = [];
    message.from = this.from;
    message.to = this.to;
    return message;
  }
}

function sizeOf(expected: Expected): number {
  if (expected.kind === "type") return TYPE_BYTES;
  return "bytes" in expected ? expected.bytes : NUMBER_BYTES;
}

function afterType(type: number): Expected {
  switch (type) {
    case LINK_HEARTBEAT_FRAME:
      return TYPE;
    case ENTRIES_FRAME:
      return { kind: "count" };
    case MESSAGE_FRAME:
      return { kind: "message length" };
    default:
      throw new FramingError(`a frame of the unknown type ${type}`);
  }
}
