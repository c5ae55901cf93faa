/**
 * Decodes replicated messages: requests in the log, and records of the database. Another member has
 * accepted them, so the limits for a client's request do not apply. Upstream members can write:
 *
 * - txns nested to any depth;
 * - strings that are not UTF-8 (before 3.7);
 * - unknown fields as a client sent them, of which only the extent was checked.
 */

import type { Codec } from "../codec.ts";
import { failInvalid, ProtoError } from "./proto-error.ts";
import { Reader, withReader } from "./reader.ts";

const START_GROUP = 3;
const END_GROUP = 4;
/** The tag of the highest field number, which no message uses, without a wire type. */
const UNKNOWN_TAG = 0xfffffff8;

/**
 * Throws {@link ProtoError} only for bytes that no release writes. The result can have any depth,
 * so callers must not recurse into it. Its strings are those of `lossless-string.ts`.
 */
export function decodeReplicated<T>(codec: Codec<T>, bytes: Uint8Array): T {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
  }
  const reader = new LenientReader();
  const message = withReader(reader, () => codec.decode(bytes));
  // The list grows during the loop.
  for (const read of reader.deferred) read();
  return message;
}

class LenientReader extends Reader {
  /** Submessages are read after their parent, so their depth takes no stack. */
  readonly deferred: (() => void)[] = [];

  override nested<T>(message: T, read: (reader: Reader, message: T) => void): T {
    const bytes = this.bytes();
    this.deferred.push(() => {
      this.open(bytes, 0, bytes.length);
      read(this, message);
    });
    return message;
  }

  override tag(): number {
    this.varint();
    return this.hi === 0 ? this.lo >>> 0 : UNKNOWN_TAG + (this.lo & 7);
  }

  override string(): string {
    return this.losslessString();
  }

  override skip(tag: number): void {
    if (tag >>> 3 === 0) failInvalid();
    let openGroups = 0;
    for (let type = tag & 7; ; type = this.tag() & 7) {
      if (type === START_GROUP) openGroups++;
      else if (type === END_GROUP && openGroups > 0) openGroups--;
      else super.skip(UNKNOWN_TAG + type);
      if (openGroups === 0) return;
    }
  }

  protected override onVarintOverflow(): void {}
}
