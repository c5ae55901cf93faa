/**
 * Continuous backup: snapshots and committed entries in a directory or a bucket. Start at
 * `archive/catalog.ts`. Members load only `@etcd-ts/backup/member`.
 */

export { Archive, identitiesIn } from "./archive/archive.ts";
export { fingerprintIn } from "./archive/batch.ts";
export { type Catalog, chainsOf, hasFailedVerification, lastFile, totalBytes } from "./archive/catalog.ts";
export { currentTimeline, inheritedIndex } from "./archive/lineage.ts";
export { prunablePaths, requestSnapshot, timelinePaths } from "./archive/upkeep.ts";
export { check, type LiveCluster } from "./restore/check.ts";
export { type Change, findChanges, replayTo, restore, verify } from "./restore/operations.ts";
export type { ReplayHooks, Target } from "./restore/playback.ts";
export { Replica } from "./restore/replica.ts";
