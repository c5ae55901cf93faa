/**
 * Reads the committed entries of a log from any index on, one segment at a time, also from before
 * its newest snapshot record. It takes no lock and changes nothing.
 */

import { decodeEntry, decodeHardState, type Entry } from "@etcd-ts/proto";
import type { Disk } from "../disk/disk.ts";
import { type LoadedSegment, loadSegment, mustFollow, visitRecords } from "./loaded-segment.ts";
import { RecordType, WalError } from "./record.ts";
import { segmentPositionAt } from "./segment-name.ts";
import { UncommittedEntries } from "./uncommitted-entries.ts";
import { lastRunOf, listSegments } from "./wal-reader.ts";
import { decodeWalSnapshot } from "./walpb.ts";

/**
 * Yields ascending runs of the entries from index `first` on. A run that does not follow the
 * previous one, or a first one that begins later, shows a gap: segments were removed or are
 * damaged, or a snapshot from a leader replaced the log.
 */
export function* committedEntries(disk: Disk, directory: string, first: number): Generator<Entry[]> {
  const all = lastRunOf(listSegments(disk, directory));
  const segments = all.slice(Math.max(0, segmentPositionAt(all, first)));
  let uncommitted = new UncommittedEntries<Entry>();
  let previous: LoadedSegment | undefined;
  for (const { name } of segments) {
    const file = disk.open(`${directory}/${name}`, "read");
    let segment: LoadedSegment;
    try {
      segment = loadSegment(file, name === all.at(-1)!.name);
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
      previous = undefined;
      uncommitted = new UncommittedEntries();
      continue;
    } finally {
      file.close();
    }
    if (previous !== undefined) mustFollow(segment, previous);
    previous = segment;
    const runs: Entry[][] = [];
    visitRecords(segment, (type, data) => {
      if (type === RecordType.Entry) uncommitted.add(decodeEntry(data));
      else if (type === RecordType.Snapshot) uncommitted.onSnapshot(decodeWalSnapshot(data));
      else if (type === RecordType.State) {
        for (const entry of uncommitted.commitTo(decodeHardState(data).commit)) {
          if (entry.index < first) continue;
          if (runs.at(-1)?.at(-1)?.index === entry.index - 1) runs.at(-1)!.push(entry);
          else runs.push([entry]);
        }
      }
    });
    yield* runs;
  }
}
