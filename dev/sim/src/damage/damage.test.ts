import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { DamageRun } from "./run-damage.ts";

const VARIANTS = IS_LONG ? 300 : 12;

test("a corrupt file is rejected with its name, or does no harm", () => {
  const run = new DamageRun(2);
  const outcomes = { rejected: 0, started: 0, stopped: 0, wrong: 0 };
  for (let i = 0; i < VARIANTS; i++) {
    const { damage, outcome, text } = run.next();
    outcomes[outcome]++;
    assert.notEqual(outcome, "wrong", `${JSON.stringify(damage)}: ${text}`);
    if (outcome === "rejected" || outcome === "stopped")
      assert.match(text, /member|database|log/, "the line says where");
  }
  const few = VARIANTS / 6;
  assert.ok(outcomes.rejected > few && outcomes.started > few, JSON.stringify(outcomes));
});
