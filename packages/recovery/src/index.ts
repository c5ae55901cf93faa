/**
 * Recovery: the continuous backup, restores, and the repair of a damaged database. Start at
 * `decisions/verdict.ts` for the rules, and at `archive/catalog.ts` for the format of a backup.
 * A member that only uploads loads `@etcd-ts/recovery/member` instead.
 */

export { Archive, readKeys, UnmarkedError } from "./archive/archive.ts";
export { chainsOf, totalBytes } from "./archive/catalog.ts";
export type { Chunks, ObjectStore, StoredObject } from "./archive/object-store.ts";
export {
  adopt,
  initialize,
  prunablePaths,
  rebuildHead,
  removePaths,
  requestSnapshot,
  timelinePaths,
} from "./archive/upkeep.ts";
export type { PeerReport } from "./decisions/empty-start.ts";
export {
  isWalComplete,
  NO_OVERRIDES,
  type Overrides,
  type PeerProvenance,
  type Provenance,
} from "./decisions/repair.ts";
export { inheritedIndex, type Target } from "./decisions/restore.ts";
export type { KeyValueHash } from "./decisions/verdict.ts";
export { autoRepair } from "./repair/auto-repair.ts";
export { findDamage } from "./repair/find-damage.ts";
export { NO_OPERATION, termsOfVoters } from "./repair/leader-proof.ts";
export { planText, Repair, RepairError } from "./repair/repair.ts";
export { examineBackup, fetchBackup, startEmpty } from "./repair/sources.ts";
export { check, type LiveCluster } from "./restore/check.ts";
export { consentToRestore, EmptyStart } from "./restore/cluster-restore.ts";
export {
  findChanges,
  type Restored,
  type RevisionSummary,
  restore,
  suspicionOf,
  withScratch,
} from "./restore/operations.ts";
export { type RestoredCluster, writeRestored } from "./restore/restored-member.ts";
export { storeSnapshot } from "./restore/snapshot-stream.ts";
export { type CompareHashes, MemberSource } from "./upload/member-source.ts";
export type { Source as UploadSource } from "./upload/protocol.ts";
export { Uploader } from "./upload/uploader.ts";
