/** Reads a message whose schema is not compiled in. */

import { Reader } from "./reader.ts";
import { BYTES, VARINT } from "./writer.ts";

export type WireValue = bigint | Uint8Array;

/** Each field's number and value. Throws if the message is malformed or has fixed-size fields. */
export function* wireFields(bytes: WireValue): Generator<[number, WireValue]> {
  if (typeof bytes === "bigint") throw new Error("expected a message");
  const reader = new Reader();
  for (reader.open(bytes, 0, bytes.length); reader.pos < bytes.length; ) {
    const tag = reader.tag();
    if ((tag & 7) !== VARINT && (tag & 7) !== BYTES) throw new Error("unexpected wire type");
    yield [tag >>> 3, (tag & 7) === VARINT ? reader.bigInt64() : reader.bytes()];
  }
}
