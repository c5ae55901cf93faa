/**
 * The work of commit thread and reader thread, on the caller's own thread. A simulation uses it
 * between the loop and a faulty disk; tests use it too. The caller decides when a batch is
 * committed, when its report is delivered and when pages arrive, and so can delay and reorder all
 * of them. The engine is the real one.
 */

import { assert } from "@etcd-ts/base";
import type { Disk } from "../disk/disk.ts";
import type { CommitBatch, CommitReport, CommittedRoot, PageFetch, PageNode } from "./backend-types.ts";
import {
  Committer,
  type CommitterOptions,
  type DefragmentationEnd,
  type OpenedDatabase,
} from "./committer.ts";
import { NodeFile } from "./node-file.ts";
import { PageStream } from "./page-stream.ts";
import type { RecordChunk } from "./record-chunk.ts";
import { RecordLoader } from "./record-loader.ts";

export class InlineStorage {
  private readonly files = new Map<number, NodeFile>();
  private newestFile: number;

  /** Returns undefined while another process has the database's lock. */
  static open(disk: Disk, path: string, options: CommitterOptions): InlineStorage | undefined {
    const committer = Committer.open(disk, path, options);
    if (committer === undefined) return undefined;
    return new InlineStorage(disk, path, options, committer);
  }

  private constructor(
    private readonly disk: Disk,
    private readonly path: string,
    private readonly options: CommitterOptions,
    public committer: Committer,
  ) {
    this.newestFile = committer.opened.file;
    this.openFile(this.newestFile);
  }

  /** Reads the present file. */
  get reader(): NodeFile {
    return this.files.get(this.newestFile)!;
  }

  get opened(): OpenedDatabase {
    return this.committer.opened;
  }

  commit(batch: CommitBatch): CommitReport {
    return this.committer.commit(batch);
  }

  /** The file that a root belongs to, which may have been replaced. */
  fileOf(root: { readonly file: number }): NodeFile {
    const file = this.files.get(root.file);
    assert(file !== undefined, "a file is read that is not open");
    return file;
  }

  read(fetch: PageFetch): PageNode[] {
    return this.fileOf(fetch).readNodes(fetch.pages, fetch);
  }

  /** `root` must stay pinned while its pages are read. */
  snapshot(root: CommittedRoot): PageStream {
    return new PageStream(this.fileOf(root), root);
  }

  /**
   * Runs one slice of the committer's background work. Returns the result of a defragmentation that
   * has ended with it.
   */
  work(): DefragmentationEnd | undefined {
    this.committer.work();
    const end = this.committer.takeDefragmentationEnd();
    if (end !== undefined && "moved" in end) this.openFile(end.moved.file);
    return end;
  }

  /** Replaces the present database by a received one. The old one can still be read. */
  replace(received: string): OpenedDatabase {
    this.committer.close();
    const options = { ...this.options, received, file: this.newestFile + 1 };
    const committer = Committer.open(this.disk, this.path, options);
    assert(committer !== undefined, "a database that was just received is locked");
    this.committer = committer;
    this.openFile(committer.opened.file);
    return committer.opened;
  }

  /** Closes a file that nothing reads any more. */
  closeFile(number: number): void {
    this.files.get(number)?.close();
    this.files.delete(number);
  }

  /**
   * Reads bucket `key` from beginning to end, as a start does. A chunk is valid only during the
   * call.
   */
  load(root: CommittedRoot, onChunk: (chunk: RecordChunk) => void): void {
    for (const chunk of new RecordLoader(this.fileOf(root), root).chunks()) onChunk(chunk);
  }

  close(): void {
    for (const file of this.files.values()) file.close();
    this.committer.close();
  }

  private openFile(number: number): void {
    this.files.set(number, new NodeFile(this.disk.open(this.path, "read"), this.committer.opened.pageBytes));
    this.newestFile = number;
  }
}
