import assert from "node:assert/strict";
import { test } from "node:test";
import { READ_RELEASE_MS } from "../limits.ts";
import { BarrierRead } from "./read.ts";
import { ReadPath } from "./read-path.ts";

test("costly reads that pass the barrier together begin in several turns, in order", () => {
  let nowMs = 0;
  const context = {
    ids: { next: () => 1, ownLow: () => 1, highWord: () => 0, lowWord: () => 1 },
    raft: { leader: 1n, readIndex() {} },
    state: { appliedIndex: 9 },
    clock: { nowMs: () => nowMs },
    nowMs,
    options: {},
    wake() {},
  };
  const path = new ReadPath(context as never);
  const begun: number[] = [];
  for (let i = 0; i < 5; i++)
    path.add(
      new BarrierRead(() => {
        begun.push(i);
        nowMs += READ_RELEASE_MS / 2;
      }),
    );
  path.requestReadIndex(0);
  path.onReadState({ index: 9, context: new Uint8Array(8) });
  assert.deepEqual(begun, [0, 1]);
  path.onTurn();
  path.onTurn();
  assert.deepEqual(begun, [0, 1, 2, 3, 4]);
});
