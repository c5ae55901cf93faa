/**
 * The database file in bbolt's format, version 2: reads and writes pages, trees, meta pages and
 * whole files.
 */

export { BulkWriter } from "./bulk-writer.ts";
export { hasChecksums, NO_CHECKSUM, type NodeReference, type Tree } from "./checksum.ts";
export { SCAN_START, type ScanPosition } from "./checksum-scan.ts";
export { CompactedCopy } from "./compacted-copy.ts";
export { createDatabase } from "./create-database.ts";
export { type BucketOptions, type Commit, Database, type DatabaseOptions } from "./database.ts";
export { DatabaseReader } from "./database-reader.ts";
export { FreeListWalk } from "./free-list-walk.ts";
export { decodeMeta, encodeMeta, findMeta, type Meta, readMeta } from "./meta-page.ts";
export { OPERATION_DELETE, OPERATION_PUT, OperationPacker, OperationReader } from "./operation-batch.ts";
export {
  checkDatabase,
  mustHaveOrderedKeys,
  type PageCheckReport,
  type PageLists,
  type PageProblem,
} from "./page-check.ts";
export {
  DatabaseError,
  describePage,
  KEY_BYTES_MAX,
  nodeFault,
  PAGE_BYTES_DEFAULT,
  pageOverflow,
} from "./page-layout.ts";
export { readNode } from "./page-store.ts";
export { isInRange, type LostRange, Salvage } from "./salvage.ts";
export {
  ABSENT,
  type Bucket,
  FOUND,
  MISSED,
  type PageSource,
  rootBucket,
  type SeekResult,
  TreeCursor,
} from "./tree-cursor.ts";
export { type ReadNode, TreeDifference } from "./tree-difference.ts";
