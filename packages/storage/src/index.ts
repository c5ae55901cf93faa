export type { WalMetadata } from "@etcd-ts/proto";
export * from "./backend/backend-types.ts";
export * from "./backend/commit-thread.ts";
export * from "./backend/committer.ts";
export {
  BackendHash,
  hashOfFile,
  packRevision,
  RecordHash,
  type RecordHashOptions,
} from "./backend/database-hash.ts";
export * from "./backend/inline-storage.ts";
export * from "./backend/node-file.ts";
export type { PageStream } from "./backend/page-stream.ts";
export * from "./backend/paged-backend.ts";
export * from "./backend/reader-thread.ts";
export { type ReaderReply, type ReaderRequest, ReaderWork } from "./backend/reader-work.ts";
export { RecordChunk } from "./backend/record-chunk.ts";
export { addDigest, DigestCursor, type RecordDigests } from "./backend/record-digests.ts";
export {
  decodeRecordKey,
  encodeRecordKey,
  minorOf,
  recordKeyBytes,
  recordKeyError,
} from "./backend/record-key.ts";
export { RecordLoader } from "./backend/record-loader.ts";
export * from "./bbolt/index.ts";
export * from "./disk/disk.ts";
export * from "./disk/real-disk.ts";
export * from "./lock/data-directory.ts";
export * from "./lock/real-retry.ts";
export * from "./snap/snap-file.ts";
export * from "./snap/snapshot-digest.ts";
export * from "./snap/snapshotter.ts";
export * from "./snap/v2-store.ts";
export * from "./wal/catch-up-read.ts";
export { CatchUpThread } from "./wal/catch-up-thread.ts";
export { committedEntries } from "./wal/committed-entries.ts";
export * from "./wal/open-wal.ts";
export { SEGMENT_SIZE_BYTES, WalError, type WalErrorCode } from "./wal/record.ts";
export { NO_RETENTION, type WalRetention } from "./wal/retention.ts";
export type { WalRepair } from "./wal/segment-file.ts";
export * from "./wal/wal.ts";
export * from "./wal/wal-batch.ts";
export {
  LOG_START,
  listWalSnapshots,
  newestWalSnapshot,
  readWal,
  type WalContents,
  type WalPosition,
  walExists,
} from "./wal/wal-reader.ts";
export { DEFAULT_WAL_OPTIONS, type WalOptions, type WalState } from "./wal/wal-state.ts";
export * from "./wal/wal-thread.ts";
export * from "./wal/wal-writer.ts";
export type { WalSnapshot } from "./wal/walpb.ts";
