import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import type { RecoveryBug } from "./recovery-bugs.ts";
import { type RecoveryFault, runRecovery } from "./run-recovery.ts";

const SEEDS_TO_CATCH = 20;

test("recovery keeps its invariants under random pairs of faults", async () => {
  for (let seed = 1; seed <= (IS_LONG ? 20 : 1); seed++) {
    const { faults, decisions } = await runRecovery(seed);
    assert.deepEqual(faults, [], `seed ${seed}`);
    assert.match(decisions.describe(), /restore: (consent|refused)/);
  }
});

if (IS_LONG)
  test("a run of recovery depends only on its seed", async () => {
    const [first, second] = [await runRecovery(3), await runRecovery(3)];
    assert.deepEqual([...first.decisions], [...second.decisions]);
  });

/** The faults that show each bug, the checker's words, and the first seed to try. */
const CATCHES: Record<RecoveryBug, [RecoveryFault[], RegExp, number]> = {
  "unreadable-index-is-zero": [["member behind, then power failure"], /has forgotten entry/, 1],
  "missing-location-is-empty": [["store absent", "all volumes late"], /starts empty/, 1],
  "cluster-id-is-proof": [["volumes of another cluster"], /removed the last copy/, 1],
  "consent-stays": [["store partly listed", "all volumes lost"], /without a consent of its own/, 1],
  "listing-is-complete": [["store partly listed", "all volumes lost"], /archived before the restore/, 1],
};

for (const [bug, [given, words, first]] of Object.entries(CATCHES).slice(0, IS_LONG ? undefined : 1))
  test(`the recovery checkers catch a planted ${bug}`, async (t) => {
    for (let seed = first; seed < first + SEEDS_TO_CATCH; seed++) {
      const { faults } = await runRecovery(seed, bug as RecoveryBug, given);
      if (faults.some((fault) => words.test(fault))) return t.diagnostic(`seed ${seed}`);
    }
    assert.fail(`not caught in ${SEEDS_TO_CATCH} seeds`);
  });
