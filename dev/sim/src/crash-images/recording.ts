/**
 * Runs a member and records every change of its disk, together with every request and response of
 * its clients. This shows what clients knew when the power failed at any change.
 */

import { SeededRandom } from "@etcd-ts/base";
import { type DiskOperation, FaultyDisk } from "@etcd-ts/storage/testing";
import { PinnedTrees } from "../checkers/pinned-trees.ts";
import { readRecords } from "../checkers/record.ts";
import { diskFault } from "../disk-fault.ts";
import type { PlantedBug } from "../planted-bugs.ts";
import { Scheduler } from "../scheduler.ts";
import { SimulatedMember } from "../simulated-member.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import { type Acknowledgement, History, type HistoryEntry, type Operation } from "../workload/history.ts";
import { Caller } from "./caller.ts";
import type { Load } from "./loads.ts";

export interface Recording {
  readonly load: Load;
  readonly operations: readonly DiskOperation[];
  /** The disk before the first change. */
  readonly before: FaultyDisk;
  /** What the readers found, and after how many changes. */
  readonly faults: readonly { readonly point: number; readonly text: string }[];
  /** What clients had sent and received after this many changes. */
  historyAt(operations: number): History;
}

/** Virtual time within which every load must end. */
const TIME_MAX_MS = 600_000;

/** `before`: a disk with an existing directory, which the member takes over. */
export function record(
  load: Load,
  seed: number,
  bug?: PlantedBug,
  before = load.before?.() ?? new FaultyDisk(),
): Recording {
  const random = new SeededRandom(seed);
  const scheduler = new Scheduler();
  const disk = before.fork({ record: true });
  disk.intercept = diskFault(bug);
  const history = new PlacedHistory(disk);
  const member = new SimulatedMember(scheduler, disk, random, bug);
  member.defragmentationPauseMs = load.defragmentationPauseMs ?? member.defragmentationPauseMs;
  addFound(history, before);
  const faults: Recording["faults"][number][] = [];
  const onFault = (text: string) => void faults.push({ point: disk.operations.length, text });
  member.boot();
  for (const phase of load.phases(random)) {
    const callers = phase.calls.map((calls) => new Caller(scheduler, member, calls, history));
    const readers = load.hasReaders ? new PinnedTrees(scheduler, member, random, onFault) : undefined;
    runUntil(scheduler, () => callers.every((caller) => caller.done));
    readers?.stop();
    if (phase.end === "kill") member.kill();
    else member.stopCleanly();
    if (phase.boots) member.boot();
  }
  return {
    load,
    operations: disk.operations,
    before,
    faults,
    historyAt: (operations) => history.at(operations),
  };
}

/** The contents of an existing directory count as acknowledged before the first change. */
function addFound(history: History, before: FaultyDisk): void {
  if (!before.exists(DIRECTORY.database)) return;
  const disk = before.fork();
  const scheduler = new Scheduler();
  const member = new SimulatedMember(scheduler, disk, new SeededRandom(1), undefined);
  member.boot();
  runUntil(scheduler, () => member.member!.isPublished);
  member.stopCleanly();
  disk.kill();
  for (const { key, value, main } of readRecords(disk, DIRECTORY.database)) {
    if (value === undefined) continue;
    const entry = history.invoke({ kind: "put", key, value }, 0);
    history.acknowledge(entry, { atMs: 0, revision: main });
  }
}

export function runUntil(scheduler: Scheduler, isDone: () => boolean): void {
  const endMs = scheduler.nowMs + TIME_MAX_MS;
  while (!isDone()) {
    if (scheduler.nowMs > endMs) throw new Error("the member does not go on");
    scheduler.runUntil(scheduler.nowMs + 20);
  }
}

class PlacedHistory extends History {
  private readonly requested: number[] = [];
  private readonly completed: number[] = [];
  private readonly positions = new Map<HistoryEntry, number>();

  constructor(private readonly disk: FaultyDisk) {
    super();
  }

  override invoke(operation: Operation, atMs: number): HistoryEntry {
    const entry = super.invoke(operation, atMs);
    this.positions.set(entry, this.requested.length);
    this.requested.push(this.disk.operations.length);
    this.completed.push(Number.POSITIVE_INFINITY);
    return entry;
  }

  override acknowledge(entry: HistoryEntry, acknowledgement: Acknowledgement): void {
    super.acknowledge(entry, acknowledgement);
    this.completed[this.positions.get(entry)!] = this.disk.operations.length;
  }

  at(operations: number): History {
    const past = new History();
    for (const [i, entry] of this.entries.entries()) {
      if (this.requested[i]! > operations) break;
      const known = past.invoke(entry.operation, entry.invokedAtMs);
      if (this.completed[i]! <= operations) past.acknowledge(known, entry.acknowledged!);
    }
    return past;
  }
}
