/**
 * Raft as etcd runs it: pure and deterministic, equal to upstream message for message. Start at
 * `RawNode`.
 *
 * Besides the two waits in `docs/internals/design.md` and the options of `RaftConfig`, it differs
 * from etcd-io/raft in that a leadership transfer may be forwarded more than once, and a leader
 * appends copies of forwarded entries. Sizes for limits are those of release 3.7's encoding,
 * although the form of 3.6 is written.
 */

export type { RaftConfig, ReadOnlyOption } from "./core/config.ts";
export { PROPOSAL_DROPPED, type RaftError, STEP_LOCAL_MESSAGE, STEP_PEER_NOT_FOUND } from "./core/errors.ts";
export type { RaftState, ReadState } from "./core/raft.ts";
export { type Peer, RawNode, type Ready, type SoftState, type Status } from "./core/raw-node.ts";
export { type Logger, SILENT_LOGGER } from "./logger.ts";
export {
  isLocalMessage,
  isLocalTarget,
  isResponseMessage,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  NONE,
} from "./message-kinds.ts";
export { countWithin } from "./storage/entry-size.ts";
export { MemoryStorage, type StorageError } from "./storage/memory-storage.ts";
export {
  type CompactedEntries,
  type InitialState,
  type Storage,
  TERM_COMPACTED,
  TERM_UNAVAILABLE,
} from "./storage/storage.ts";
export { describeConfState, describeEntry, describeMessage, describeSnapshot } from "./text/describe.ts";
export type { Progress, ProgressState } from "./tracker/progress.ts";
