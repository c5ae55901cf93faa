/**
 * Reads the entries that a lagging follower lacks from the WAL of a running member, a few megabytes
 * at a time. It takes no lock and keeps no state, so segments can be purged between two reads.
 *
 * A follower applies whatever it is sent, so an entry is returned only with proof that it is
 * committed: a later hard state commits it, or it leads without a break to an entry that the caller
 * knows to be committed. Reading ends at that entry, and so never meets a write in progress.
 */

import { assert } from "@etcd-ts/base";
import {
  decodeEntry,
  decodeHardState,
  decodeWalMetadata,
  type Entry,
  EntryType,
  type WalMetadata,
} from "@etcd-ts/proto";
import type { Disk } from "../disk/disk.ts";
import { RecordType, WalError } from "./record.ts";
import { isWithinLag } from "./retention.ts";
import { type SegmentName, segmentPositionAt } from "./segment-name.ts";
import { SegmentReader } from "./segment-reader.ts";
import { UncommittedEntries } from "./uncommitted-entries.ts";
import { lastRunOf, listSegments, type WalPosition } from "./wal-reader.ts";
import { decodeWalSnapshot } from "./walpb.ts";

export interface CatchUpSource {
  readonly directory: string;
  readonly owner: WalMetadata;
  readonly segmentSizeBytes: number;
}

/** A committed entry, and where its record is. */
export interface EntryLocation extends WalPosition {
  readonly sequence: number;
  readonly offset: number;
}

export interface CatchUpRead {
  /** The entries after this index are wanted. */
  readonly index: number;
  /** That entry's location, if an earlier result ended with it. It saves a search of the segment. */
  readonly location: EntryLocation | undefined;
  /** A later entry that is committed and durable in this WAL, or a snapshot that has replaced it. */
  readonly last: WalPosition;
  /** Reading ends with the entry that reaches this size. */
  readonly bytesMax: number;
  /** See `WalRetention`. */
  readonly lagBytesMax: number;
}

export type CatchUpResult =
  /** `term` is that of the entry at the requested index. There is at least one entry. */
  | {
      readonly kind: "entries";
      readonly term: number;
      readonly entries: readonly Entry[];
      readonly end: EntryLocation;
    }
  /** The WAL is sound, but does not have the entries, or has too many. */
  | { readonly kind: "unavailable"; readonly reason: string }
  /** A segment is damaged, missing or unreadable. */
  | { readonly kind: "failed"; readonly reason: string };

interface LocatedEntry extends EntryLocation {
  readonly entry: Entry;
  readonly bytes: number;
}

/** Does not throw for anything that it finds on the disk. */
export function readForCatchUp(disk: Disk, source: CatchUpSource, read: CatchUpRead): CatchUpResult {
  assert(read.index < read.last.index, "a read for a follower ends at a later entry");
  const run = new CommittedRun(source, read);
  let failure: Error | undefined;
  try {
    const all = listSegments(disk, source.directory);
    const { location, index } = read;
    const position =
      location === undefined
        ? segmentPositionAt(all, index)
        : all.findIndex(({ sequence }) => sequence === location.sequence);
    if (position < 0) return { kind: "unavailable", reason: "the entries have been purged" };
    if (!isWithinLag(all, position, read.lagBytesMax, source.segmentSizeBytes))
      return { kind: "unavailable", reason: "a snapshot is cheaper than the entries" };
    const segments = all.slice(position);
    const [oldest] = lastRunOf(segments);
    if (oldest !== segments[0])
      throw new WalError("missing", source.directory, undefined, `no segment precedes ${oldest!.name}`);
    for (const segment of segments) if (!run.isComplete) run.readSegment(disk, segment);
    if (!run.isComplete)
      throw new WalError("damaged", source.directory, undefined, `entry ${read.last.index} is missing`);
  } catch (error) {
    // A decoder throws too, if the type of a record has changed: no checksum covers it.
    failure = error as Error;
  }
  const { term, entries, end } = run;
  if (entries.length > 0) return { kind: "entries", term, entries, end: end! };
  if (failure !== undefined) return { kind: "failed", reason: failure.message };
  return { kind: "unavailable", reason: "a snapshot has replaced the entries" };
}

/** Collects consecutive committed entries. */
class CommittedRun {
  /** The term of the entry before the first one. */
  term = 0;
  readonly entries: Entry[] = [];
  /** The last committed entry from the requested index on. */
  end: EntryLocation | undefined;
  isComplete = false;
  private bytes = 0;
  private readonly uncommitted: UncommittedEntries<LocatedEntry>;
  /** The checksum at the end of the previous segment. */
  private crc: number | undefined;

  constructor(
    private readonly source: CatchUpSource,
    private readonly read: CatchUpRead,
  ) {
    this.end = read.location;
    this.term = read.location?.term ?? 0;
    this.uncommitted = new UncommittedEntries(read.location?.index);
  }

  readSegment(disk: Disk, { name, sequence }: SegmentName): void {
    const file = disk.open(`${this.source.directory}/${name}`, "read");
    try {
      const reader = new SegmentReader(file, false);
      const fail = (reason: string): never => {
        throw new WalError("damaged", file.path, reader.recordStart, reason);
      };
      if (sequence === this.read.location?.sequence) reader.seek(this.read.location.offset);
      else if (reader.next() !== "record" || reader.type !== RecordType.Crc) fail("the segment has no head");
      else if (reader.crc !== (this.crc ?? reader.crc)) fail("crc mismatch with the segment before");
      while (!this.isComplete && reader.next() === "record") this.onRecord(reader, sequence, fail);
      this.crc = reader.crc;
    } finally {
      file.close();
    }
  }

  private onRecord(reader: SegmentReader, sequence: number, fail: (reason: string) => never): void {
    const { last } = this.read;
    const data = reader.data();
    switch (reader.type) {
      case RecordType.Entry: {
        const entry = decodeEntry(data);
        const { index, term, type } = entry;
        if (term === 0 || index === 0 || type > EntryType.ConfChangeV2)
          fail("an entry record holds no entry");
        this.uncommitted.add({
          index,
          term,
          sequence,
          offset: reader.recordStart,
          entry,
          bytes: data.length,
        });
        if (index === last.index && term === last.term) this.commitTo(index, term, fail);
        return;
      }
      case RecordType.State: {
        const { commit, term } = decodeHardState(data);
        return this.commitTo(commit, term, fail);
      }
      case RecordType.Snapshot: {
        const snapshot = decodeWalSnapshot(data);
        const isReplaced = this.uncommitted.onSnapshot(snapshot);
        if (isReplaced && snapshot.index >= this.read.index) this.isComplete = true;
        return;
      }
      case RecordType.Metadata: {
        const { nodeId, clusterId } = decodeWalMetadata(data);
        const { owner } = this.source;
        if (nodeId !== owner.nodeId || clusterId !== owner.clusterId) fail("the segment is another member's");
      }
    }
  }

  /** `term` is the member's term when it knew `commit`, so no committed entry has a later one. */
  private commitTo(commit: number, term: number, fail: (reason: string) => never): void {
    const { index, last, bytesMax } = this.read;
    const committed = this.uncommitted.commitTo(commit);
    if ((committed.at(-1)?.term ?? 0) > term) fail(`term ${term} commits an entry of a later term`);
    for (const { entry, bytes, ...location } of committed) {
      if (entry.index < index) continue;
      const isNext = entry.index === (this.end === undefined ? index : this.end.index + 1);
      if (!isNext || entry.index > last.index || this.bytes >= bytesMax) {
        this.isComplete = true;
        return;
      }
      if (this.end === undefined) this.term = entry.term;
      else {
        this.entries.push(entry);
        this.bytes += bytes;
      }
      this.end = location;
    }
    if (commit >= last.index || this.bytes >= bytesMax) this.isComplete = true;
  }
}
