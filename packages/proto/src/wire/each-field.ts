/** Looks through an encoded message without decoding it. */

import { ProtoError } from "./proto-error.ts";
import type { Reader } from "./reader.ts";
import { BYTES } from "./writer.ts";

/**
 * Calls `visit` with the number and wire type of each field. The reader is at the value, which goes
 * to `reader.end`; `visit` may read it or not. Returns false if `visit` has returned false, which
 * ends the search. Malformed bytes end it too.
 */
export function eachField(reader: Reader, visit: (field: number, type: number) => boolean): boolean {
  const { end } = reader;
  try {
    while (reader.pos < end) {
      const tag = reader.tag();
      const valueAt = reader.pos;
      reader.skip(tag);
      const next = reader.pos;
      reader.pos = valueAt;
      if ((tag & 7) === BYTES) reader.varint(); // the length
      reader.end = next;
      const goesOn = visit(tag >>> 3, tag & 7);
      reader.pos = next;
      reader.end = end;
      if (!goesOn) return false;
    }
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    reader.end = end;
  }
  return true;
}
