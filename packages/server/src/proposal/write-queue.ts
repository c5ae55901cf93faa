/**
 * The writes that wait to be proposed. While all of them fit into the next append, they are one
 * list. Otherwise each connection has a lane, which keeps the order of its writes, and an append is
 * filled from:
 *
 * 1. the lane of the member's own proposals,
 * 2. lanes with little in flight, so that a small write never waits for another client's backlog,
 * 3. all lanes by deficit round robin, as far as the window allows.
 *
 * Nothing can overtake a write that is proposed, in the WAL or on its way to the leader. The window
 * limits those, and so keeps a backlog here, where it can be overtaken. While light writers share
 * the member with a flood, the window narrows: their latency then counts more than its throughput.
 */

import { WRITE_BYTES_IN_FLIGHT } from "../limits.ts";
import type { Proposal } from "./proposal.ts";

/** The weight of a write is its size plus this, for the work that any entry causes. */
const ENTRY_WEIGHT = 1024;
/** The weight that a lane may have in flight outside of the window, and its share of a round. */
const QUANTUM = 32 * 1024;
const NARROW_WINDOW = WRITE_BYTES_IN_FLIGHT / 4;
/** A light writer is expected to write again for this long. */
const LIGHT_WRITER_MS = 1000;

class Lane {
  waiting: Proposal[] = [];
  /** How many of `waiting` are in the append that is being filled. Shifting each would be O(n). */
  selected = 0;
  /** The waiting writes have this total weight. */
  weight = 0;
  weightInFlight = 0;
  deficit = 0;

  constructor(readonly client: object | undefined) {}
}

/** An append whose writes are in flight. */
interface Batch {
  /** Writes are applied in order, so the others are over when this one is. */
  readonly last: Proposal;
  readonly atMs: number;
  /** What it takes of the window. */
  readonly weight: number;
  /** Undefined if there were no lanes. */
  readonly lanes: ReadonlyMap<Lane, number> | undefined;
}

/** The next append, while it is filled from the lanes. */
interface Selection {
  readonly proposals: Proposal[];
  readonly lanes: Map<Lane, number>;
  bytes: number;
}

export class WriteQueue {
  count = 0;
  /** Total size of the waiting requests. */
  bytes = 0;
  /** The newest writes, which are in no lane yet. */
  private arrivals: Proposal[] = [];
  private readonly own = new Lane(undefined);
  /** Each connection with writes waiting or in flight has a lane. The first is served next. */
  private readonly lanes = new Map<object, Lane>();
  /** Undefined if it must be searched again. */
  private heaviest: Lane | undefined;
  /** Whether a lane may have a write that need not wait for the window. */
  private mayHaveLight = false;
  private readonly batches: Batch[] = [];
  private window = WRITE_BYTES_IN_FLIGHT;
  private windowUsed = 0;
  /** When all writes of a lane last overtook the others. */
  private lightWriterAtMs = Number.NEGATIVE_INFINITY;

  add(proposal: Proposal): void {
    this.arrivals.push(proposal);
    this.count++;
    this.bytes += proposal.body.length;
  }

  /** Puts writes ahead of all that wait. Nothing may be in flight. */
  putBack(proposals: readonly Proposal[]): void {
    this.retire(Number.POSITIVE_INFINITY);
    for (const proposal of [...proposals, ...this.takeWhere(() => true)]) this.add(proposal);
  }

  /** If false, `take` would return nothing. */
  get hasDue(): boolean {
    if (this.count === 0) return false;
    return this.arrivals.length > 0 || this.own.weight > 0 || this.mayHaveLight || this.windowFree > 0;
  }

  private get windowFree(): number {
    return this.window - this.windowUsed;
  }

  /** Returns the writes of the next append, of about `bytesMax`. They are in flight from now on. */
  take(bytesMax: number, nowMs: number): readonly Proposal[] {
    const { arrivals, count, bytes } = this;
    const weight = bytes + count * ENTRY_WEIGHT;
    const fits = (bytes <= bytesMax || count === 1) && weight <= this.windowFree;
    if (!fits || count > arrivals.length) return this.takeFromLanes(bytesMax, nowMs);
    this.arrivals = [];
    this.count = 0;
    this.bytes = 0;
    return this.begin(arrivals, nowMs, weight, undefined);
  }

  private begin(proposals: readonly Proposal[], atMs: number, weight: number, lanes: Batch["lanes"]) {
    const last = proposals.at(-1);
    if (last !== undefined) this.batches.push({ last, atMs, weight, lanes });
    this.windowUsed += weight;
    return proposals;
  }

  private takeFromLanes(bytesMax: number, nowMs: number): readonly Proposal[] {
    this.fillLanes();
    this.heaviest = undefined;
    const selection: Selection = { proposals: [], lanes: new Map(), bytes: 0 };
    // Each step leaves a part of the append to the later ones, so that none of them starves.
    while (this.own.weight > 0 && selection.bytes < bytesMax / 2) this.select(this.own, selection);
    if (this.mayHaveLight) this.selectLight(selection, selection.bytes + bytesMax / 2, nowMs);
    const isFlooded = this.bytes + this.count * ENTRY_WEIGHT > WRITE_BYTES_IN_FLIGHT;
    const isShared = nowMs < this.lightWriterAtMs + LIGHT_WRITER_MS;
    this.window = isFlooded && isShared ? NARROW_WINDOW : WRITE_BYTES_IN_FLIGHT;
    const weight = this.selectByDeficit(selection, Math.max(bytesMax, selection.bytes + 1));
    for (const lane of selection.lanes.keys()) {
      lane.waiting.splice(0, lane.selected);
      lane.selected = 0;
    }
    return this.begin(selection.proposals, nowMs, weight, selection.lanes);
  }

  private selectLight(selection: Selection, bytesMax: number, nowMs: number): void {
    for (const lane of [...this.lanes.values()]) {
      const before = selection.proposals.length;
      while (lane.weight > 0 && lane.weightInFlight + weightOf(lane.waiting[lane.selected]!) <= QUANTUM)
        this.select(lane, selection);
      if (selection.proposals.length === before) continue;
      this.moveToEnd(lane);
      if (lane.weight === 0) this.lightWriterAtMs = nowMs;
      if (selection.bytes >= bytesMax) return;
    }
    this.mayHaveLight = false;
  }

  /** Returns the weight that it has selected. */
  private selectByDeficit(selection: Selection, bytesMax: number): number {
    let weight = 0;
    const hasRoom = () => this.count > 0 && selection.bytes < bytesMax && weight < this.windowFree;
    let round = hasRoom() ? [...this.lanes.values()] : [];
    for (; round.length > 0; round = round.filter((lane) => lane.weight > 0)) {
      for (const lane of round) {
        if (!hasRoom()) return weight;
        if (lane.weight === 0) continue;
        lane.deficit += QUANTUM;
        while (lane.weight > 0 && weightOf(lane.waiting[lane.selected]!) <= lane.deficit) {
          const selected = this.select(lane, selection);
          lane.deficit -= selected;
          weight += selected;
        }
        if (lane.weight === 0) lane.deficit = 0;
        this.moveToEnd(lane);
      }
    }
    return weight;
  }

  /** Moves the lane's first write into the append. Returns its weight. */
  private select(lane: Lane, selection: Selection): number {
    const proposal = lane.waiting[lane.selected++]!;
    const weight = weightOf(proposal);
    this.onRemoved(lane, proposal);
    lane.weightInFlight += weight;
    selection.proposals.push(proposal);
    selection.lanes.set(lane, (selection.lanes.get(lane) ?? 0) + weight);
    selection.bytes += proposal.body.length;
    return weight;
  }

  private moveToEnd(lane: Lane): void {
    this.lanes.delete(lane.client!);
    this.lanes.set(lane.client!, lane);
  }

  private fillLanes(): void {
    for (const proposal of this.arrivals) {
      const lane = this.laneOf(proposal.client);
      lane.waiting.push(proposal);
      lane.weight += weightOf(proposal);
      if (lane === this.own) continue;
      if (lane.waiting.length === 1) this.mayHaveLight = true;
      if (this.heaviest !== undefined && lane.weight > this.heaviest.weight) this.heaviest = lane;
    }
    this.arrivals = [];
  }

  private laneOf(client: object | undefined): Lane {
    if (client === undefined) return this.own;
    let lane = this.lanes.get(client);
    if (lane === undefined) {
      lane = new Lane(client);
      this.lanes.set(client, lane);
    }
    return lane;
  }

  private onRemoved(lane: Lane | undefined, proposal: Proposal): void {
    this.count--;
    this.bytes -= proposal.body.length;
    if (lane !== undefined) lane.weight -= weightOf(proposal);
  }

  private forgetIfIdle({ client, weight, weightInFlight }: Lane): void {
    if (client !== undefined && weight === 0 && weightInFlight === 0) this.lanes.delete(client);
  }

  /**
   * Frees the window of appends that are over, and of those that were proposed before `beforeMs`:
   * they may be lost, and must not hold up other writes until they time out.
   */
  retire(beforeMs: number): void {
    const { batches } = this;
    while (batches.length > 0) {
      const { last, atMs, weight, lanes } = batches[0]!;
      if (!last.settled && !last.applied && atMs >= beforeMs) return;
      batches.shift();
      this.windowUsed -= weight;
      if (lanes === undefined) continue;
      this.mayHaveLight = true;
      for (const [lane, laneWeight] of lanes) {
        lane.weightInFlight -= laneWeight;
        this.forgetIfIdle(lane);
      }
    }
  }

  /**
   * Makes room in a full queue. Removes and returns the newest writes of the connection that has
   * most waiting, or nothing if the connection of `proposal` would have as much.
   */
  displaceFor(proposal: Proposal): readonly Proposal[] {
    this.fillLanes();
    if (this.heaviest === undefined) {
      for (const lane of this.lanes.values())
        if (lane.weight > (this.heaviest?.weight ?? 0)) this.heaviest = lane;
    }
    const { heaviest } = this;
    const { client } = proposal;
    const needed = weightOf(proposal);
    const rivalWeight = client === undefined ? 0 : (this.lanes.get(client)?.weight ?? 0) + needed;
    if (heaviest === undefined || heaviest.weight <= rivalWeight) return [];
    const displaced: Proposal[] = [];
    for (const weight = Math.max(heaviest.weight - needed, 0); heaviest.weight > weight; ) {
      displaced.push(heaviest.waiting.pop()!);
      this.onRemoved(heaviest, displaced.at(-1)!);
    }
    this.forgetIfIdle(heaviest);
    this.heaviest = undefined;
    return displaced;
  }

  /** Removes and returns the waiting writes that are meant. */
  takeWhere(isMeant: (proposal: Proposal) => boolean): readonly Proposal[] {
    const taken: Proposal[] = [];
    if (this.count > this.arrivals.length) {
      for (const lane of [this.own, ...this.lanes.values()]) {
        lane.waiting = this.without(lane.waiting, lane, isMeant, taken);
        this.forgetIfIdle(lane);
      }
    }
    this.arrivals = this.without(this.arrivals, undefined, isMeant, taken);
    return taken;
  }

  private without(
    proposals: Proposal[],
    lane: Lane | undefined,
    isMeant: (proposal: Proposal) => boolean,
    taken: Proposal[],
  ): Proposal[] {
    if (!proposals.some(isMeant)) return proposals;
    this.heaviest = undefined;
    this.mayHaveLight = true;
    for (const proposal of proposals.filter(isMeant)) {
      taken.push(proposal);
      this.onRemoved(lane, proposal);
    }
    return proposals.filter((proposal) => !isMeant(proposal));
  }
}

function weightOf({ body }: Proposal): number {
  return body.length + ENTRY_WEIGHT;
}
