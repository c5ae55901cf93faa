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
  NodeFile,
  parentOf,
  RecordLoader,
  type VisitRecord,
} from "@etcd-ts/storage";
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
    this.mustHaveRecordsOf(disk, demand.database);
    const { lastMain, count: added } = this.addRecordsBehind(disk, demand.database);
    return { parts: this.index.detach(), lastMain, added };
  }

  /** Checks that the database's records just before the checkpoint are unchanged. */
  private mustHaveRecordsOf(disk: Disk, database: CommittedDatabase): void {
    const { end, head } = this;
    const tail = new TailCheck();
    visitRecords(disk, database, end.fromMain, (main, sub, tombstone, bytes, start, stop) => {
      if (main > head.revision) return false;
      if (main > end.fromMain || 2 * sub + (tombstone ? 1 : 0) >= end.fromMinor)
        tail.add(main, sub, tombstone, bytes, start, stop);
      return true;
    });
    const { count, crc } = tail.result();
    if (count !== end.count || crc !== end.crc)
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
    if (head.finishedMark !== demand.finishedMark || head.scheduledMark !== demand.scheduledMark)
      throw new CheckpointDiscarded("the database has been compacted since");
    if (head.consistentIndex > demand.consistentIndex)
      throw new CheckpointDiscarded("the database ends before it");
  }
}

/** The last records up to a revision. */
function lastRecords(disk: Disk, database: CommittedDatabase, revision: number): RecordTail {
  const tail = new TailCheck();
  const from = Math.max(0, revision - TAIL_RECORDS + 1);
  visitRecords(disk, database, from, (main, sub, tombstone, bytes, start, end) => {
    if (main <= revision) tail.add(main, sub, tombstone, bytes, start, end);
    return main <= revision;
  });
  const result = tail.result();
  return result.count === 0 ? { ...result, fromMain: from } : result;
}

/** Remembers the last of the records added: where they begin, and the CRC over their CRCs. */
class TailCheck {
  private added = 0;
  private readonly crcs = new Uint32Array(TAIL_RECORDS);
  private readonly mains = new Float64Array(TAIL_RECORDS);
  private readonly minors = new Float64Array(TAIL_RECORDS);

  readonly add: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    const at = this.added++ % TAIL_RECORDS;
    this.crcs[at] = crc32cUpdate(crc32cUpdate(0, encodeRecordKey(main, sub, tombstone)), bytes, start, end);
    this.mains[at] = main;
    this.minors[at] = 2 * sub + (tombstone ? 1 : 0);
    return true;
  };

  result(): RecordTail {
    const count = Math.min(this.added, TAIL_RECORDS);
    const first = this.added - count;
    const bytes = new Uint8Array(4 * count);
    const view = new DataView(bytes.buffer);
    for (let i = 0; i < count; i++)
      view.setUint32(4 * i, this.crcs[(first + i) % TAIL_RECORDS] as number, true);
    return {
      fromMain: count === 0 ? 0 : (this.mains[first % TAIL_RECORDS] as number),
      fromMinor: count === 0 ? 0 : (this.minors[first % TAIL_RECORDS] as number),
      count,
      crc: crc32cUpdate(0, bytes),
    };
  }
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
