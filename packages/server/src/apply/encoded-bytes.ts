/** Converts between bytes and encoded messages. */

import type { EncodedMessage } from "@etcd-ts/mvcc";

export function encodedBytes(bytes: Uint8Array): EncodedMessage {
  return {
    size: bytes.length,
    writeTo(target, position) {
      target.set(bytes, position);
      return position + bytes.length;
    },
  };
}
