/**
 * Writes the checkpoint file block by block, and reads it into an index, adding the database's
 * later records. Works over any disk: the real host runs it on a thread, the simulated one inline.
 */

import { crc32cUpdate } from "@etcd-ts/base";
import {
  type CommittedRoot,
  type Disk,
  type DiskFile,
  encodeRecordKey,
  minorOf,
  NodeFile,
  parentOf,
  RecordLoader,
  type VisitRecord,
} from "@etcd-ts/storage";
import { forgetObsolete } from "../compaction/obsolete-changes.ts";
import { KeyIndex, type KeyIndexOptions } from "../index/key-index.ts";
import { IndexRestore } from "../restore/index-restore.ts";
import { generationsFromOf, type MarkedRevisions, type ReadyIndex } from "../restore/restoration.ts";
import {
  type Block,
  BlockKind,
  BlockReader,
  BlockWriter,
  CheckpointDiscarded,
  type CheckpointHead,
  type CheckpointIdentity,
  decodeEnd,
  decodeHead,
  encodeEnd,
  type RecordTail,
} from "./checkpoint-format.ts";
import { IndexReader } from "./index-reader.ts";

/** Shape of the index to build. */
export type IndexShape = Omit<KeyIndexOptions, "valueBytesMax">;

/** How many records before the checkpoint's revision must be unchanged. */
const TAIL_RECORDS = 1000;

/** A committed database. Its root is pinned while it is read. */
export interface CommittedDatabase {
  readonly path: string;
  readonly pageBytes: number;
  readonly root: CommittedRoot;
}

/** What a checkpoint must match to be used. */
export interface CheckpointRequirements extends CheckpointIdentity {
  readonly database: CommittedDatabase;
  readonly consistentIndex: number;
  /** The member that made the database's last commit. */
  readonly writerId: bigint;
}

/** Writes a checkpoint under a temporary name, so readers only ever see a complete one. */
export class CheckpointWriting {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly temporary: string;
  private readonly file: DiskFile;
  private readonly blocks: BlockWriter;
  private readonly syncs: boolean;

  /**
   * Without `syncs`, a power failure soon afterwards can leave half of the file. Its checksums show
   * that.
   */
  constructor(disk: Disk, path: string, syncs = true) {
    this.disk = disk;
    this.syncs = syncs;
    this.path = path;
    this.temporary = temporaryPath(path);
    this.file = disk.open(this.temporary, "create");
    this.blocks = new BlockWriter(this.file, syncs);
  }

  /** Throws if the disk is full or fails, after removing what was written. */
  add(block: Block): void {
    this.orNothing(() => this.blocks.add(block));
  }

  /** Call when the database is durable at the checkpoint's revision. */
  finish(revision: number, database: CommittedDatabase): void {
    this.orNothing(() => {
      this.blocks.add(encodeEnd(lastRecords(this.disk, database, revision)));
      if (this.syncs) this.file.sync();
    });
    this.file.close();
    this.disk.rename(this.temporary, this.path);
    if (this.syncs) this.disk.syncDirectory(parentOf(this.path));
  }

  private orNothing(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.abandon();
      throw error;
    }
  }

  /**
   * Removes only the unfinished file: the finished one may already be gone, since another database
   * can have arrived.
   */
  abandon(): void {
    this.file.close();
    if (this.disk.exists(this.temporary)) this.disk.remove(this.temporary);
  }
}

function temporaryPath(path: string): string {
  return `${path}.tmp`;
}

/**
 * Removes the checkpoint for good, because the database is no longer the one it was made of. A file
 * that is still being written is left to its writer.
 */
export function removeCheckpoint(disk: Disk, path: string): void {
  if (!disk.exists(path)) return;
  disk.remove(path);
  disk.syncDirectory(parentOf(path));
}

export interface ReadCheckpoint extends ReadyIndex {
  /** The revision at which the checkpoint was made. */
  readonly revision: number;
  /** How many database records came after the checkpoint. */
  readonly added: number;
}

/** A database whose index must be built without a checkpoint. */
export interface IndexRequirements {
  readonly database: CommittedDatabase;
  readonly marks: MarkedRevisions;
  readonly shape: IndexShape;
}

/** Builds the index from all records. Values stay in the database. */
export function indexOfDatabase(disk: Disk, { database, marks, shape }: IndexRequirements): ReadyIndex {
  const index = new KeyIndex({ ...shape, valueBytesMax: 0 });
  index.generationsFrom = generationsFromOf(marks);
  const records = new IndexRestore(index, { staysCold: true });
  visitRecords(disk, database, 0, records.add);
  records.end();
  return { parts: index.detach(), lastMain: records.lastMain };
}

/**
 * Reads a checkpoint: first the file itself, then what the database holds beyond it. Both steps
 * throw CheckpointDiscarded.
 */
export class CheckpointReading {
  readonly head: CheckpointHead;
  private readonly index: KeyIndex;
  private readonly end: RecordTail;

  constructor(disk: Disk, path: string, shape: IndexShape) {
    const file = disk.open(path, "read");
    try {
      const blocks = new BlockReader(file);
      this.head = decodeHead(blocks.next());
      this.index = new KeyIndex({ ...shape, valueBytesMax: 0 });
      this.index.generationsFrom = generationsFromOf({
        finished: this.head.finishedMark,
        scheduled: this.head.scheduledMark,
      });
      this.index.raisedRevision = this.head.raisedRevision;
      const reader = new IndexReader(this.index, this.head.keys);
      let block = blocks.next();
      for (; block.kind !== BlockKind.end; block = blocks.next()) reader.add(block);
      this.end = decodeEnd(block.payload);
      reader.end(this.head.revision);
    } finally {
      file.close();
    }
  }

  /** Returns the index with everything that the database holds. */
  complete(disk: Disk, demand: CheckpointRequirements): ReadCheckpoint {
    this.mustFit(demand);
    const { index, head } = this;
    const { database, finishedMark, scheduledMark } = demand;
    this.mustHaveRecordsOf(disk, database, Math.max(finishedMark, scheduledMark));
    const { lastMain, count: added } = this.addRecordsBehind(disk, database);
    // A removal that was not finished starts again, and then deletes some records a second time.
    if (finishedMark > head.finishedMark) forgetObsolete(index, finishedMark);
    return { parts: index.detach(), lastMain, revision: head.revision, added };
  }

  /**
   * Checks that the database's records just before the checkpoint are unchanged. Up to `compacted`
   * some may be gone, but a compaction at or below the checkpoint's revision keeps the last one.
   */
  private mustHaveRecordsOf(disk: Disk, database: CommittedDatabase, compacted: number): void {
    const { fromMain, fromMinor, crcs } = this.end;
    let next = 0;
    let isSame = true;
    let mayLack = fromMain <= compacted;
    visitRecords(disk, database, fromMain, (main, sub, tombstone, bytes, start, end) => {
      if (main > this.head.revision) return false;
      if (main === fromMain && minorOf(sub, tombstone) < fromMinor) return true;
      const at = crcs.indexOf(recordCrc(main, sub, tombstone, bytes, start, end), next);
      isSame = at === next || (at > next && mayLack);
      next = at + 1;
      mayLack = main <= compacted;
      return isSame;
    });
    if (!isSame || next !== crcs.length)
      throw new CheckpointDiscarded("the database is not the one that it was made of");
  }

  private addRecordsBehind(disk: Disk, database: CommittedDatabase): IndexRestore {
    const { index, head } = this;
    const records = new IndexRestore(index, { after: head.revision, staysCold: true });
    visitRecords(disk, database, head.revision + 1, records.add);
    return records;
  }

  private mustFit(demand: CheckpointRequirements): void {
    const { head } = this;
    if (head.clusterId !== demand.clusterId || head.memberId !== demand.memberId)
      throw new CheckpointDiscarded("it is another member's");
    // A replacement can have the same last records, and differ in the corrupt one that it replaces.
    if (head.memberId !== demand.writerId)
      throw new CheckpointDiscarded("the database was last written by another member or program");
    // A compaction may have removed the tombstone of a key that the checkpoint knows as live.
    if (Math.max(demand.finishedMark, demand.scheduledMark) > head.revision)
      throw new CheckpointDiscarded("the database has been compacted beyond it");
    if (demand.finishedMark < head.finishedMark || demand.scheduledMark < head.scheduledMark)
      throw new CheckpointDiscarded("the database lacks its last compaction");
    if (head.consistentIndex > demand.consistentIndex)
      throw new CheckpointDiscarded("the database ends before it");
  }
}

/** The last records up to a revision. */
function lastRecords(disk: Disk, database: CommittedDatabase, revision: number): RecordTail {
  const from = Math.max(0, revision - TAIL_RECORDS + 1);
  const records: { readonly main: number; readonly minor: number; readonly crc: number }[] = [];
  visitRecords(disk, database, from, (main, sub, tombstone, bytes, start, end) => {
    if (main > revision) return false;
    // One revision can have millions of records.
    if (records.length === 2 * TAIL_RECORDS) records.splice(0, TAIL_RECORDS);
    records.push({
      main,
      minor: minorOf(sub, tombstone),
      crc: recordCrc(main, sub, tombstone, bytes, start, end),
    });
    return true;
  });
  const tail = records.slice(-TAIL_RECORDS);
  return {
    fromMain: tail[0]?.main ?? from,
    fromMinor: tail[0]?.minor ?? 0,
    crcs: tail.map(({ crc }) => crc),
  };
}

function recordCrc(...[main, sub, tombstone, bytes, start, end]: Parameters<VisitRecord>): number {
  return crc32cUpdate(crc32cUpdate(0, encodeRecordKey(main, sub, tombstone)), bytes, start, end);
}

/** Visits the records from a main revision on, until `visit` returns false. */
function visitRecords(
  disk: Disk,
  { path, pageBytes, root }: CommittedDatabase,
  main: number,
  visit: VisitRecord,
): void {
  const file = new NodeFile(disk.open(path, "read"), pageBytes);
  try {
    const loader = new RecordLoader(file, root, encodeRecordKey(main, 0, false));
    let isWanted = true;
    const asLongAsWanted: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
      isWanted = visit(main, sub, tombstone, bytes, start, end);
      return isWanted;
    };
    for (const chunk of loader.chunks()) {
      chunk.visit(asLongAsWanted);
      if (!isWanted) break;
    }
  } finally {
    file.close();
  }
}
