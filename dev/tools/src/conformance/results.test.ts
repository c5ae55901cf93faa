import assert from "node:assert/strict";
import { test } from "node:test";
import { TestEvents } from "./results.ts";

const event = (Action: string, Test: string) => JSON.stringify({ Action, Test, Elapsed: 2 });

test("Go's test events give results only for the chosen names", () => {
  const events = new TestEvents(/^A\/\w$/);
  const lines = [event("fail", "A/b/c"), event("fail", "A/b"), event("fail", "A")];
  assert.deepEqual(
    lines.flatMap((line) => events.read(line).result ?? []),
    [{ name: "A/b", outcome: "fail", seconds: 2 }],
  );
});

test("a Go test that began and never ended has failed", () => {
  const events = new TestEvents();
  for (const line of [event("run", "A"), event("pass", "A"), event("run", "B"), "panic: timed out"])
    events.read(line);
  assert.deepEqual(events.unfinished(), [{ name: "B", outcome: "fail", seconds: 0 }]);
});
