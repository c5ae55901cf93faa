/**
 * Reads bucket `key` of a committed tree, from its first record or a later one to its last, into
 * chunks. At a start, the loop builds its index from them.
 */

import { utf8Bytes } from "@etcd-ts/base";
import { DatabaseError, describePage } from "../bbolt/index.ts";
import { pageId } from "../bbolt/page-layout.ts";
import type { CommittedRoot } from "./backend-types.ts";
import type { NodeFile } from "./node-file.ts";
import { RecordChunk } from "./record-chunk.ts";
import { recordKeyError, recordMain, recordMinor } from "./record-key.ts";
import { TreeWalk } from "./tree-walk.ts";

export class RecordLoader {
  private readonly walk: TreeWalk;
  private readonly path: string;
  private readonly pageBytes: number;
  /** The cursor is at an element that is not in a chunk yet. */
  private hasRecord: boolean;
  private node: Uint8Array | undefined;
  private nodeAt = 0;

  /** `from`: the key of a record. Earlier records are left out. */
  constructor(file: NodeFile, root: CommittedRoot, from?: Uint8Array) {
    this.path = file.file.path;
    this.pageBytes = file.pageBytes;
    this.walk = new TreeWalk(file, root);
    this.hasRecord = this.walk.enter(utf8Bytes("key"), from) && this.walk.step();
  }

  /** Whether all records were read. */
  get isDone(): boolean {
    return !this.hasRecord;
  }

  /** Size of the next leaf, which must fit into one chunk. */
  get nodeBytes(): number {
    return this.hasRecord ? this.walk.cursor.node.length : 0;
  }

  /** Fills the chunk, which must have space for {@link nodeBytes}. */
  fill(chunk: RecordChunk): void {
    chunk.clear();
    this.node = undefined;
    while (this.hasRecord && !chunk.isFull) {
      const fits = this.takeNode(chunk);
      if (!fits) return;
      this.addRecord(chunk);
      this.hasRecord = this.walk.step();
    }
  }

  /** Reads all remaining records on this thread. Each chunk is valid until the next one. */
  *chunks(): Generator<RecordChunk> {
    let chunk = new RecordChunk();
    while (!this.isDone) {
      if (this.nodeBytes > chunk.data.length) chunk = new RecordChunk(RecordChunk.memoryFor(this.nodeBytes));
      this.fill(chunk);
      yield chunk;
    }
  }

  /** Makes sure that the cursor's leaf is in the chunk. Returns false if it does not fit. */
  private takeNode(chunk: RecordChunk): boolean {
    const { node } = this.walk.cursor;
    if (node === this.node) return true;
    if (!chunk.fitsNode(node.length)) return false;
    this.nodeAt = chunk.addNode(node);
    this.node = node;
    return true;
  }

  private addRecord(chunk: RecordChunk): void {
    const { node, keyStart, keyEnd, valueEnd } = this.walk.cursor;
    const fault = recordKeyError(node, keyStart, keyEnd);
    if (fault !== undefined) {
      const page = describePage(pageId(node), this.pageBytes);
      throw new DatabaseError(
        `${this.path}: ${page}: bucket "key" holds a key that is no revision: ${fault}`,
      );
    }
    const main = recordMain(node, keyStart);
    const minor = recordMinor(node, keyStart, keyEnd - keyStart);
    chunk.addRecord(main, minor, this.nodeAt + keyEnd, this.nodeAt + valueEnd);
  }
}
