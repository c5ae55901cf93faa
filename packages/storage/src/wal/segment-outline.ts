/**
 * Where the records of a segment are, from their headers alone. This is enough to find the newest
 * snapshot record and to leave out what lies before it: a full segment has 64 MB, and a start needs
 * only its end.
 *
 * No data are checked here. Each record on which a result depends is checked when it is loaded.
 */

import { decodeEntry, decodeHardState } from "@etcd-ts/proto";
import type { DiskFile } from "../disk/disk.ts";
import type { SkippedRange } from "./loaded-segment.ts";
import { RecordType } from "./record.ts";
import { SegmentReader } from "./segment-reader.ts";
import { decodeWalSnapshot, type WalSnapshot } from "./walpb.ts";

/** The constructor and the methods throw if the segment looks torn or damaged. */
export class SegmentOutline {
  /** Maps the offset of each snapshot record to its content, in order. */
  readonly snapshots = new Map<number, WalSnapshot>();
  /** The commit index of the last hard state, or undefined if there is none. */
  readonly commit: number | undefined;
  private readonly reader: SegmentReader;
  private readonly entryOffsets: number[] = [];
  private readonly lastStateOffset: number = 0;
  /** End of the records at the beginning that identify the log. */
  private readonly headEnd: number = 0;

  constructor(file: DiskFile, isLast: boolean) {
    const reader = new SegmentReader(file, isLast);
    this.reader = reader;
    for (let type = reader.skim(); type !== undefined; type = reader.skim()) {
      const offset = reader.recordStart;
      if (type === RecordType.Entry) this.entryOffsets.push(offset);
      else if (type === RecordType.State) this.lastStateOffset = offset;
      else if (type === RecordType.Snapshot)
        this.snapshots.set(offset, decodeWalSnapshot(reader.seek(offset)));
      else if (offset === this.headEnd) this.headEnd = reader.validEnd;
    }
    if (this.lastStateOffset > 0) this.commit = decodeHardState(reader.seek(this.lastStateOffset)).commit;
  }

  /**
   * What a start from the snapshot can leave out: the records between the head and the snapshot's
   * last entry. That entry was durable before the member took the snapshot, so nothing before it is
   * torn. The log lacks it if the snapshot is a leader's, which can share a write with any entry.
   */
  before({ index, term }: WalSnapshot): SkippedRange | undefined {
    const { reader, entryOffsets } = this;
    let end = this.lastStateOffset;
    for (const [offset, snapshot] of this.snapshots)
      if (snapshot.index === index) end = Math.min(end, offset);
    // Overwritten entries can mislead the search, which only costs time.
    for (let low = 0, high = entryOffsets.findLastIndex((offset) => offset < end) + 1; low < high; ) {
      const middle = (low + high) >>> 1;
      const entry = decodeEntry(reader.seek(entryOffsets[middle]!));
      const order = entry.term - term || entry.index - index;
      if (order === 0)
        return middle === 0 ? undefined : { first: this.headEnd, last: entryOffsets[middle - 1]! };
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return undefined;
  }
}
