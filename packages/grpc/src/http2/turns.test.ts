import assert from "node:assert/strict";
import { test } from "node:test";
import { TURN_INPUT_MS, TURN_OUTPUT_MS } from "../limits.ts";
import { Turns } from "./turns.ts";

test("backlogged connections share the following turns, longest waiter first", async () => {
  let turns = 0;
  const seen: string[] = [];
  const shared = new Turns(() => turns++);
  const busy = (name: string, shares: number) => ({
    hasMuchOutput: false,
    flush() {},
    resume() {
      seen.push(`${name} in turn ${turns}`);
      const endsAtMs = performance.now() + TURN_INPUT_MS;
      while (performance.now() < endsAtMs);
      if (--shares > 0) shared.resumeNext(this);
    },
  });
  shared.resumeNext(busy("a", 2));
  shared.resumeNext(busy("b", 1));
  shared.resumeNext(busy("c", 1));
  while (seen.length < 4) await new Promise(setImmediate);
  assert.deepEqual(seen, ["a in turn 0", "b in turn 1", "c in turn 2", "a in turn 3"]);
});

test("a connection that requests the next turn twice is resumed once", async () => {
  let resumed = 0;
  const shared = new Turns(() => {});
  const member = { hasMuchOutput: false, flush() {}, resume: () => void resumed++ };
  shared.resumeNext(member);
  shared.resumeNext(member);
  for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
  assert.equal(resumed, 1);
});

test("large output is deferred when the turn's budget is spent, and small output is not", async () => {
  const written: string[] = [];
  const shared = new Turns(() => shared.flush());
  const connection = (name: string, hasMuchOutput: boolean) => ({
    hasMuchOutput,
    resume() {},
    flush() {
      written.push(`${name} in turn ${shared.number}`);
      const endsAtMs = performance.now() + TURN_OUTPUT_MS;
      while (hasMuchOutput && performance.now() < endsAtMs);
    },
  });
  for (const name of ["a", "b"]) shared.flushAtEnd(connection(name, true));
  shared.flushAtEnd(connection("small", false));
  while (written.length < 3) await new Promise(setImmediate);
  assert.deepEqual(written, ["small in turn 1", "a in turn 1", "b in turn 2"]);
});
