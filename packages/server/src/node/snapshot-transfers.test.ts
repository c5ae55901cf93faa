import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import type { SnapshotToSend } from "./events.ts";
import { SnapshotTransfers, type TransfersContext } from "./snapshot-transfers.ts";
import type { StateMachine } from "./state-machine.ts";

/** A leader whose database is durable up to an index, and the snapshots that it sends. */
class Fixture {
  nowMs = 0;
  committedIndex = 100;
  pinned = 0;
  readonly sent: SnapshotToSend[] = [];
  readonly transfers: SnapshotTransfers;
  private waiting: { readonly index: number; readonly then: () => void }[] = [];

  constructor() {
    const fixture = this;
    const state = {
      persistence: {
        whenCommitted: (index: number, then: () => void) => {
          if (index <= this.committedIndex) then();
          else this.waiting.push({ index, then });
        },
      },
      pinCommitted: () => {
        this.pinned++;
        const root = {
          file: 1,
          transaction: 7,
          root: { page: 3, checksum: 0 },
          highWaterMark: 9,
          release: () => this.pinned--,
        };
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
        return fixture.nowMs;
      },
      effects: { snapshotsToSend: this.sent },
    };
    this.transfers = new SnapshotTransfers(context);
  }

  invoke(to: bigint, index: number, isServedFromWal = false): void {
    const message = new Message(MessageType.Snap, to, 1n);
    const confState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
    message.snapshot = { data: undefined, metadata: { index, term: 2, confState } };
    this.transfers.begin(message, isServedFromWal);
  }

  commit(index: number): void {
    this.committedIndex = index;
    const due = this.waiting.filter((waiter) => waiter.index <= index);
    this.waiting = this.waiting.filter((waiter) => waiter.index > index);
    for (const { then } of due) then();
  }
}

test("a snapshot is the committed database, which is pinned during the transfer", () => {
  const fixture = new Fixture();
  fixture.invoke(2n, 150);
  assert.equal(fixture.sent.length, 0);
  fixture.commit(160);
  assert.equal(fixture.sent[0]!.message.snapshot!.metadata.index, 160);
  assert.deepEqual(fixture.sent[0]!.root, {
    file: 1,
    transaction: 7,
    root: { page: 3, checksum: 0 },
    highWaterMark: 9,
  });
  assert.equal(fixture.pinned, 1);
  fixture.transfers.onEnd(2n);
  assert.equal(fixture.pinned, 0);
});

test("the log keeps the entries after a snapshot during its transfer, and for 30 seconds more", () => {
  const fixture = new Fixture();
  assert.equal(fixture.transfers.neededIndex, Number.POSITIVE_INFINITY);
  fixture.invoke(2n, 50);
  fixture.nowMs = 600_000;
  assert.equal(fixture.transfers.neededIndex, 50);
  fixture.transfers.onEnd(2n);
  fixture.nowMs += 30_000;
  assert.equal(fixture.transfers.neededIndex, 50);
  fixture.nowMs += 1;
  assert.equal(fixture.transfers.neededIndex, Number.POSITIVE_INFINITY);
});

test("the log keeps nothing for a snapshot that has failed", () => {
  const fixture = new Fixture();
  fixture.invoke(2n, 50);
  fixture.transfers.onEnd(2n, true);
  assert.deepEqual([fixture.transfers.neededIndex, fixture.pinned], [Number.POSITIVE_INFINITY, 0]);
});

test("the log keeps nothing for a snapshot whose later entries the WAL serves", () => {
  const fixture = new Fixture();
  fixture.invoke(2n, 50, true);
  assert.equal(fixture.transfers.neededIndex, Number.POSITIVE_INFINITY);
});

test("only one snapshot is sent to a member at a time", () => {
  const fixture = new Fixture();
  fixture.invoke(2n, 50);
  fixture.invoke(2n, 90);
  fixture.invoke(3n, 90);
  assert.deepEqual([fixture.sent.length, fixture.pinned], [2, 2]);
  fixture.transfers.onEnd(2n);
  fixture.transfers.onEnd(3n);
  fixture.invoke(2n, 90);
  assert.deepEqual([fixture.sent.length, fixture.pinned], [3, 1]);
});
