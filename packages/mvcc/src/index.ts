/** The key-value store: every change of every key, by revision. Start at `mvcc-store.ts`. */

export type { Block as CheckpointBlock } from "./checkpoint/checkpoint-format.ts";
export {
  type CheckpointOutcome,
  CheckpointReader,
  CheckpointWriter,
  makeIndex,
} from "./checkpoint/checkpoint-thread.ts";
export {
  CheckpointReading,
  type CheckpointRequirements,
  CheckpointWriting,
  type CommittedDatabase,
  type IndexRequirements,
  indexOfDatabase,
  type ReadCheckpoint,
  removeCheckpoint,
} from "./checkpoint/checkpoint-work.ts";
export {
  CHECKPOINT_PACE,
  type CheckpointCommand,
  type CheckpointPace,
  Checkpoints,
  type LastCheckpoint,
  type UsedCheckpoint,
} from "./checkpoint/checkpoints.ts";
export { contentsOf } from "./index/index-contents.ts";
export { INDEX_SHAPE, MvccStore } from "./mvcc-store.ts";
export { keyLengthAt, keyStartAt, parsed, parseKeyValue } from "./records/key-value.ts";
export { type RecordSource, visitChecked } from "./records/record-check.ts";
export { RevisionHash } from "./records/revision-hash.ts";
export {
  type CompactionMarks,
  markedRevisions,
  type ReadyIndex,
  Restoration,
} from "./restore/restoration.ts";
export { ResponseHeaders } from "./state/response-header.ts";
export {
  type ChangeListener,
  type Changes,
  type CompactionHash,
  type EncodedMessage,
  type FinishedCompaction,
  type HashOutcome,
  type HashTask,
  type KeyValueStore,
  type RangeStreamTask,
  type ReadTask,
  type SpaceTask,
  StoreCounters,
  type StoreError,
  type Task,
  type WriteTask,
} from "./state/store-types.ts";
export { validateDeleteRange, validatePut, validateRange, validateTxn } from "./write/validation.ts";
