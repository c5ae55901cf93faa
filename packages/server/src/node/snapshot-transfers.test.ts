import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import type { SnapshotToSend } from "./events.ts";
import { SnapshotTransfers, type TransfersContext } from "./snapshot-transfers.ts";
import type { StateMachine } from "./state-machine.ts";

/** A leader whose database is durable up to an index, and the snapshots that it sends. */
class Bench {
  nowMs = 0;
  committedIndex = 100;
  pinned = 0;
  readonly sent: SnapshotToSend[] = [];
  readonly transfers: SnapshotTransfers;
  private waiting: { readonly index: number; readonly then: () => void }[] = [];

  constructor() {
    const bench = this;
    const state = {
      persistence: {
        whenCommitted: (index: number, then: () => void) => {
          if (index <= this.committedIndex) then();
          else this.waiting.push({ index, then });
        },
      },
      pinCommitted: () => {
        this.pinned++;
        const root = { file: 1, transaction: 7, root: 3, highWaterMark: 9, release: () => this.pinned-- };
        const confState = {
          voters: [],
          learners: [],
          votersOutgoing: [],
          learnersNext: [],
          autoLeave: false,
        };
        const contents = { index: this.committedIndex, term: 2, confState, members: [], removed: [] };
        return { root, contents };
      },
    };
    const context: TransfersContext = {
      state: state as unknown as StateMachine,
      get nowMs() {
        return bench.nowMs;
      },
      effects: { snapshotsToSend: this.sent },
    };
    this.transfers = new SnapshotTransfers(context);
  }

  ask(to: bigint, index: number): void {
    const message = new Message(MessageType.Snap, to, 1n);
    const confState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
    message.snapshot = { data: undefined, metadata: { index, term: 2, confState } };
    this.transfers.begin(message);
  }

  commit(index: number): void {
    this.committedIndex = index;
    const due = this.waiting.filter((waiter) => waiter.index <= index);
    this.waiting = this.waiting.filter((waiter) => waiter.index > index);
    for (const { then } of due) then();
  }
}

test("a snapshot is the committed database, which is pinned while it travels", () => {
  const bench = new Bench();
  bench.ask(2n, 150);
  assert.equal(bench.sent.length, 0);
  bench.commit(160);
  assert.equal(bench.sent[0]!.message.snapshot!.metadata.index, 160);
  assert.deepEqual(bench.sent[0]!.root, { file: 1, transaction: 7, root: 3, highWaterMark: 9 });
  assert.equal(bench.pinned, 1);
  bench.transfers.onEnd(2n);
  assert.equal(bench.pinned, 0);
});

test("the log keeps what follows it, and for a while after", () => {
  const bench = new Bench();
  assert.equal(bench.transfers.neededIndex, Number.POSITIVE_INFINITY);
  bench.ask(2n, 50);
  bench.nowMs = 600_000;
  assert.equal(bench.transfers.neededIndex, 100);
  bench.transfers.onEnd(2n);
  bench.nowMs += 30_000;
  assert.equal(bench.transfers.neededIndex, 100);
  bench.nowMs += 1;
  assert.equal(bench.transfers.neededIndex, Number.POSITIVE_INFINITY);
});

test("only one travels to a member at a time", () => {
  const bench = new Bench();
  bench.ask(2n, 50);
  bench.ask(2n, 90);
  bench.ask(3n, 90);
  assert.deepEqual([bench.sent.length, bench.pinned], [2, 2]);
  bench.transfers.onEnd(2n);
  bench.transfers.onEnd(3n);
  bench.ask(2n, 90);
  assert.deepEqual([bench.sent.length, bench.pinned], [3, 1]);
});
