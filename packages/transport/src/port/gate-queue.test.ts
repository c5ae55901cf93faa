import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { GateQueue, GateScheduler } from "./gate-queue.ts";
import { ANONYMOUS_MS_PER_TURN } from "./limits.ts";

/** Each step takes `shares` of a turn's time. Returns the steps of each turn. */
async function turnsOf(
  shares: number,
  steps: readonly (readonly [port: 0 | 1, host: string, hasPriority: boolean])[],
) {
  let nowMs = 0;
  const scheduler = new GateScheduler({ nowMs: () => nowMs });
  const ports = [new GateQueue(scheduler), new GateQueue(scheduler)] as const;
  const turns: string[] = [];
  let turn = "";
  for (const [port, host, hasPriority] of steps) {
    const step = () => {
      nowMs += shares * ANONYMOUS_MS_PER_TURN;
      turn += host;
    };
    ports[port].add(host, step, hasPriority);
  }
  while (turns.join("").length < steps.length) {
    await nextTurn();
    turns.push(turn);
    turn = "";
  }
  return turns;
}

const stepsOf = (port: 0 | 1, hosts: string, hasPriority = false) =>
  [...hosts].map((host) => [port, host, hasPriority] as const);

test("ports take turns with their steps, and so do the addresses of a port", async () => {
  assert.deepEqual(await turnsOf(1 / 4, [...stepsOf(0, "aaaab"), ...stepsOf(1, "cc")]), ["acbc", "aaa"]);
});

test("steps with priority go first, but do not starve the others", async () => {
  const steps = [...stepsOf(0, "aaa"), ...stepsOf(0, "b".repeat(9), true)];
  assert.deepEqual(await turnsOf(0, steps), ["abbbbbbabbba"]);
});

test("the only step of an address does not wait behind the priority of other addresses", async () => {
  assert.deepEqual(await turnsOf(0, [...stepsOf(0, "bbbb", true), ...stepsOf(0, "a")]), ["babbb"]);
});

test("a step that exceeds the time of a turn is followed by turns without steps on any port", async () => {
  const turns = await turnsOf(3, [...stepsOf(0, "a"), ...stepsOf(1, "b")]);
  assert.deepEqual([turns[0], turns[1], turns[2], turns.at(-1)], ["a", "", "", "b"]);
});
