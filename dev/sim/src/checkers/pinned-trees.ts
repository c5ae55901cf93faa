/**
 * Readers that pin a member's committed tree at random times, some briefly and some for many
 * commits. Every node of a pinned tree must stay in the file byte for byte until its reader ends.
 */

import { EMPTY_BYTES, equalBytes, type Random } from "@etcd-ts/base";
import { FOUND, type NodeFile, type PinnedRoot, readNode, rootBucket, TreeCursor } from "@etcd-ts/storage";
import type { Scheduler } from "../scheduler.ts";
import type { SimulatedMember } from "../simulated-member.ts";

const STEP_MS = 30;
const SHORT_MS_MAX = 300;
const LONG_MS_MAX = 3000;
const READERS_MAX = 12;

interface Reader {
  readonly root: PinnedRoot;
  readonly file: NodeFile;
  /** The nodes as they were when the reader began, by their first pages. */
  readonly nodes: ReadonlyMap<number, Uint8Array>;
  readonly endsAtMs: number;
}

export class PinnedTrees {
  private readers: Reader[] = [];
  private isStopped = false;

  /** Runs until {@link stop}, which must be called before the member's process ends. */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly member: SimulatedMember,
    private readonly random: Random,
    private readonly onFault: (text: string) => void,
  ) {
    scheduler.after(STEP_MS, this.step);
  }

  stop(): void {
    this.isStopped = true;
    this.verifyAndEnd(Number.POSITIVE_INFINITY);
  }

  private readonly step = (): void => {
    if (this.isStopped) return;
    this.verifyAndEnd(this.scheduler.nowMs);
    if (this.readers.length < READERS_MAX && this.random.below(3) === 0) this.begin();
    this.scheduler.after(STEP_MS, this.step);
  };

  private begin(): void {
    const root = this.member.member!.backend.pinCommitted();
    const file = this.member.fileOf(root)!;
    const durationMs = this.random.below(this.random.below(2) === 0 ? LONG_MS_MAX : SHORT_MS_MAX);
    this.readers.push({
      root,
      file,
      nodes: nodesOf(file, root),
      endsAtMs: this.scheduler.nowMs + durationMs,
    });
  }

  /** Verifies all trees. Ends the readers that are due at `nowMs`, and those with a fault. */
  private verifyAndEnd(nowMs: number): void {
    const remaining: Reader[] = [];
    for (const reader of this.readers) {
      const page = changedPage(reader);
      if (page !== undefined)
        this.onFault(`page ${page} of the pinned transaction ${reader.root.transaction} was overwritten`);
      if (page === undefined && reader.endsAtMs > nowMs) remaining.push(reader);
      else reader.root.release();
    }
    this.readers = remaining;
  }
}

function nodesOf({ file, pageBytes }: NodeFile, root: PinnedRoot): Map<number, Uint8Array> {
  const nodes = new Map<number, Uint8Array>();
  const node = (page: number): Uint8Array => {
    if (!nodes.has(page)) nodes.set(page, readNode(file, page, pageBytes, root));
    return nodes.get(page)!;
  };
  const buckets = new TreeCursor({ node });
  const records = new TreeCursor({ node });
  for (let at = buckets.seek(rootBucket(root.root), EMPTY_BYTES); at === FOUND; at = buckets.next()) {
    let found = records.seek(buckets.bucketHere()!, EMPTY_BYTES);
    while (found === FOUND) found = records.next();
  }
  return nodes;
}

function changedPage({ file: { file, pageBytes }, nodes }: Reader): number | undefined {
  for (const [page, node] of nodes) {
    const present = new Uint8Array(node.length);
    file.read(present, 0, present.length, page * pageBytes);
    if (!equalBytes(present, node)) return page;
  }
  return undefined;
}
