/**
 * The messages of the replicated log: types, and codecs that read the form of every release and
 * write that of releases up to 3.6.
 */

export * from "./conf-change.ts";
export {
  decodeEntry,
  decodeHardState,
  encodeEntry,
  encodeHardState,
  sizeOfEntry,
  sizeOfHardState,
  writeEntry,
  writeHardState,
} from "./entry.ts";
export { decodeMessage, encodeMessage, sizeOfMessage, writeMessage } from "./message.ts";
export {
  decodeConfState,
  decodeSnapshot,
  encodeConfState,
  encodeSnapshot,
} from "./snapshot.ts";
export * from "./types.ts";
export { RaftpbError, WireReader } from "./wire.ts";
