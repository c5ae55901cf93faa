/**
 * Planted bugs of a disk: syncs without effect, and a meta page that is written before its data.
 */

import type { DiskOperation, Intercept } from "@etcd-ts/storage/testing";
import type { PlantedBug } from "./planted-bugs.ts";

const META_PAGES_END = 2 * 4096;

/** How the disk changes an operation because of the bug. */
export function diskFault(bug: PlantedBug | undefined): Intercept {
  if (bug === "sync-skipped") return (operation) => (operation.kind === "sync" ? "skip" : undefined);
  if (bug === "directory-sync-skipped")
    return (operation) => (operation.kind === "sync-directory" ? "skip" : undefined);
  return bug === "meta-before-data" ? skipSyncBeforeMeta() : () => undefined;
}

/**
 * A commit has two syncs, and the first one makes its pages durable. Without it, the meta page can
 * reach the disk before them, as if the commit had the wrong order.
 */
function skipSyncBeforeMeta(): Intercept {
  const isOfDatabase = databaseFilter();
  let dataSinceMeta = false;
  return (operation) => {
    if (!isOfDatabase(operation)) return undefined;
    if (operation.kind === "write") dataSinceMeta = operation.position >= META_PAGES_END;
    return operation.kind === "sync" && dataSinceMeta ? "skip" : undefined;
  };
}

/** Recognizes the changes to the database's file. It must be called for all changes. */
export function databaseFilter(): (operation: DiskOperation) => boolean {
  let database = -1;
  return (operation) => {
    if (operation.kind === "create" && operation.path.includes("/snap/db")) database = operation.file;
    return "file" in operation && operation.file === database;
  };
}
