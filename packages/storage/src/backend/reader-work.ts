/**
 * The synchronous work of the reader thread: requests in, replies out. Fetches are completed at
 * once. Long jobs (the load at a start, hashes) run in slices of about a mebibyte in between. A
 * snapshot is read chunk by chunk on request.
 *
 * Every job reads a root that the loop has pinned until the job ends. Roots and fetches name their
 * file: after a defragmentation the old file stays open until the loop no longer needs it.
 */

import { createHash, type Hash } from "node:crypto";
import { assert } from "@etcd-ts/base";
import type { Disk } from "../disk/disk.ts";
import type { CommittedRoot, PageFetch } from "./backend-types.ts";
import { BackendHash, type HashJob, RecordHash, type RecordHashOptions } from "./database-hash.ts";
import { NodeFile, type PackedNodes } from "./node-file.ts";
import { PageStream } from "./page-stream.ts";
import { RecordChunk } from "./record-chunk.ts";
import { RecordLoader } from "./record-loader.ts";

/** How many chunks of a load can be on their way. */
const LOAD_CHUNKS = 4;

export type ReaderRequest =
  | { readonly kind: "fetch"; readonly fetch: PageFetch }
  | { readonly kind: "load"; readonly root: CommittedRoot }
  /** The loop has visited a chunk. */
  | { readonly kind: "chunk-back"; readonly memory: SharedArrayBuffer }
  /** The rest of the load is not wanted. */
  | { readonly kind: "end-load" }
  | { readonly kind: "hash"; readonly job: number; readonly root: CommittedRoot }
  | {
      readonly kind: "hash-records";
      readonly job: number;
      readonly root: CommittedRoot;
      readonly options: RecordHashOptions;
    }
  | {
      readonly kind: "snapshot";
      readonly job: number;
      readonly root: CommittedRoot;
      readonly omitsDigest?: boolean;
    }
  | { readonly kind: "next-snapshot-chunk"; readonly job: number; readonly bytesMax: number }
  /** Ends a snapshot, complete or not. */
  | { readonly kind: "end-snapshot"; readonly job: number }
  /** The present file of the database now has this number. */
  | { readonly kind: "open-file"; readonly job: number; readonly file: number; readonly pageBytes: number }
  | { readonly kind: "close-file"; readonly file: number };

export type ReaderReply =
  | { readonly kind: "pages"; readonly fetch: number; readonly nodes: PackedNodes }
  | { readonly kind: "chunk"; readonly memory: SharedArrayBuffer }
  | { readonly kind: "loaded" }
  | { readonly kind: "hashed"; readonly job: number; readonly hash: number }
  | { readonly kind: "file-opened"; readonly job: number }
  | {
      readonly kind: "snapshot-chunk";
      readonly job: number;
      readonly bytes: Uint8Array<ArrayBuffer>;
      /** SHA-256 of all chunks. Only set in the last one. */
      readonly digest: Uint8Array | undefined;
    };

/** Takes a reply. `transfer` lists memory that the worker does not use any more. */
export type Reply = (reply: ReaderReply, transfer: readonly ArrayBuffer[]) => void;

interface Snapshot {
  readonly stream: PageStream;
  readonly digest: Hash | undefined;
  /** The size of a requested chunk that waits until the stream is prepared. */
  wantedBytes?: number | undefined;
}

interface Load {
  readonly loader: RecordLoader;
  readonly idle: RecordChunk[];
}

export class ReaderWork {
  private readonly files = new Map<number, NodeFile>();
  private load: Load | undefined;
  private readonly hashes = new Map<number, HashJob>();
  private readonly snapshots = new Map<number, Snapshot>();

  constructor(
    private readonly disk: Disk,
    private readonly path: string,
    pageBytes: number,
    private readonly reply: Reply,
  ) {
    this.openFile(1, pageBytes);
  }

  handle(request: ReaderRequest): void {
    switch (request.kind) {
      case "fetch":
        this.fetch(request.fetch);
        return;
      case "load":
        this.startLoad(request.root);
        return;
      case "chunk-back":
        this.load?.idle.push(new RecordChunk(request.memory));
        return;
      case "end-load":
        this.endLoad();
        return;
      case "hash":
        this.hashes.set(request.job, new BackendHash(this.file(request.root.file), request.root));
        return;
      case "hash-records":
        this.hashes.set(
          request.job,
          new RecordHash(this.file(request.root.file), request.root, request.options),
        );
        return;
      case "snapshot":
        this.startSnapshot(request.job, request.root, request.omitsDigest);
        return;
      case "next-snapshot-chunk":
        this.nextChunk(request.job, request.bytesMax);
        return;
      case "end-snapshot":
        this.snapshots.delete(request.job);
        return;
      case "open-file":
        this.openFile(request.file, request.pageBytes);
        this.reply({ kind: "file-opened", job: request.job }, []);
        return;
      case "close-file":
        this.file(request.file).close();
        this.files.delete(request.file);
    }
  }

  /**
   * Runs one slice of each long job. Returns false if there is nothing to do until the next
   * request.
   */
  work(): boolean {
    const loads = this.workOnLoad();
    for (const [id, job] of this.hashes) {
      const isHashed = job.run();
      if (!isHashed) continue;
      this.hashes.delete(id);
      this.reply({ kind: "hashed", job: id, hash: job.hash }, []);
    }
    let prepares = false;
    for (const [job, snapshot] of this.snapshots) {
      if (snapshot.wantedBytes !== undefined) this.nextChunk(job, snapshot.wantedBytes);
      prepares ||= snapshot.wantedBytes !== undefined;
    }
    return loads || prepares || this.hashes.size > 0;
  }

  close(): void {
    for (const file of this.files.values()) file.close();
  }

  private openFile(number: number, pageBytes: number): void {
    this.files.set(number, new NodeFile(this.disk.open(this.path, "read"), pageBytes));
  }

  private file(number: number): NodeFile {
    const file = this.files.get(number);
    assert(file !== undefined, "a file that is not open");
    return file;
  }

  private fetch(fetch: PageFetch): void {
    const nodes = this.file(fetch.file).readPacked(fetch.pages, fetch);
    this.reply({ kind: "pages", fetch: fetch.id, nodes }, nodes.buffers);
  }

  private startLoad(root: CommittedRoot): void {
    assert(this.load === undefined, "one load at a time");
    const idle = Array.from({ length: LOAD_CHUNKS }, () => new RecordChunk());
    this.load = { loader: new RecordLoader(this.file(root.file), root), idle };
  }

  private endLoad(): void {
    if (this.load !== undefined) this.reply({ kind: "loaded" }, []);
    this.load = undefined;
  }

  /** Fills one chunk. Returns false if none is free or the load has ended. */
  private workOnLoad(): boolean {
    if (this.load === undefined) return false;
    const { loader, idle } = this.load;
    if (loader.isDone) {
      this.endLoad();
      return false;
    }
    let chunk = idle.pop();
    if (chunk === undefined) return false;
    if (loader.nodeBytes > chunk.data.length)
      chunk = new RecordChunk(RecordChunk.memoryFor(loader.nodeBytes));
    loader.fill(chunk);
    this.reply({ kind: "chunk", memory: chunk.memory }, []);
    return idle.length > 0 || loader.isDone;
  }

  private startSnapshot(job: number, root: CommittedRoot, omitsDigest = false): void {
    const stream = new PageStream(this.file(root.file), root);
    this.snapshots.set(job, { stream, digest: omitsDigest ? undefined : createHash("sha256") });
  }

  private nextChunk(job: number, bytesMax: number): void {
    const snapshot = this.snapshots.get(job);
    assert(snapshot !== undefined, "a chunk of a snapshot that has ended");
    snapshot.wantedBytes = snapshot.stream.prepare() ? undefined : bytesMax;
    if (snapshot.wantedBytes !== undefined) return;
    const bytes = snapshot.stream.next(bytesMax);
    snapshot.digest?.update(bytes);
    const isLast = snapshot.stream.position === snapshot.stream.bytes;
    const digest = isLast && snapshot.digest ? Uint8Array.from(snapshot.digest.digest()) : undefined;
    this.reply({ kind: "snapshot-chunk", job, bytes, digest }, [bytes.buffer]);
  }
}
