/**
 * Replaces this member's database with one that the leader has sent. From the moment when the
 * leader's snapshot is in the log, no entries are applied: they wait here, while reads and watches
 * use the current database. After the replacement, reads that had begun still finish on the old
 * one.
 */

import { assert } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/proto";
import type { Backend, PageNode } from "@etcd-ts/storage";
import type { StorageCommand } from "../disk/storage-jobs.ts";
import type { ReceivedDatabase } from "./events.ts";

export class SnapshotInstall {
  /** Index of the snapshot whose database is awaited, and the entries that follow it. */
  private awaited: { readonly index: number; readonly entries: Entry[] } | undefined;
  private replaced: Backend[] = [];

  constructor(private readonly commands: StorageCommand[]) {}

  get isAwaited(): boolean {
    return this.awaited !== undefined;
  }

  /** Called when the snapshot at `index` is in the log. */
  begin(index: number, hashSeed: number): void {
    // The entries that were kept so far are dropped, so the new database must contain them.
    const keptIndex = this.awaited === undefined ? 0 : this.awaited.index + this.awaited.entries.length;
    assert(index > keptIndex, "a snapshot supersedes the one that is being installed");
    this.awaited = { index, entries: [] };
    this.commands.push({ kind: "receive-database", index, hashSeed });
  }

  /** Keeps committed entries until the database that precedes them has arrived. */
  keep(entries: readonly Entry[]): void {
    assert(this.awaited !== undefined, "entries are kept only while a database is awaited");
    for (const entry of entries) this.awaited.entries.push(entry);
  }

  /**
   * Returns the entries that follow the new database. Undefined if the leader has sent another
   * snapshot since, whose database is now awaited.
   */
  end({ index, opened }: ReceivedDatabase): readonly Entry[] | undefined {
    const { awaited } = this;
    // Otherwise the file of an older snapshot has replaced that of a newer one.
    assert(awaited !== undefined && index <= awaited.index, "databases are installed in order");
    if (awaited.index === index) {
      this.awaited = undefined;
      return awaited.entries;
    }
    this.commands.push({ kind: "close-file", file: opened.file });
    return undefined;
  }

  /** Keeps a replaced database until its last readers have finished. */
  replace(backend: Backend): void {
    this.replaced.push(backend);
  }

  /** Returns false if no replaced database has requested these pages. */
  onPages(fetch: number, nodes: readonly PageNode[]): boolean {
    const backend = this.replaced.find((each) => each.awaits(fetch));
    backend?.onPages(fetch, nodes);
    return backend !== undefined;
  }

  /** Closes files that are no longer read, of the current database and of replaced ones. */
  closeFiles(present: Backend): void {
    this.closeFilesOf(present);
    if (this.replaced.length === 0) return;
    for (const backend of this.replaced) this.closeFilesOf(backend);
    this.replaced = this.replaced.filter((backend) => backend.isReadOn);
  }

  private closeFilesOf(backend: Backend): void {
    for (const file of backend.takeEndedFiles()) this.commands.push({ kind: "close-file", file });
  }
}
