/**
 * Continuous backup: snapshots and committed entries in a directory or a bucket. Start at
 * `archive/catalog.ts`. Members load only `@etcd-ts/backup/member`.
 */

export { Archive } from "./archive/archive.ts";
export { chainsOf, totalBytes } from "./archive/catalog.ts";
export { type Change, findChanges, restore, verify } from "./restore/operations.ts";
export type { Target } from "./restore/playback.ts";
