/**
 * Each planted bug must be found by the right checker, which the words of its message prove. Any
 * other error proves nothing.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { type MemberBug, PLANTED_BUGS } from "./planted-bugs.ts";
import { runSimulation } from "./run-simulation.ts";

/**
 * A planted bug shows only if a crash happens at a bad moment. If none of this many seeds shows it,
 * the checkers have failed.
 */
const SEEDS_TO_CATCH = 40;

interface Catch {
  readonly words: RegExp;
  /** The first seed to try. It was the last one that showed the bug. */
  readonly seed: number;
}

const LOST_WRITE =
  /is missing|is not whole|tombstones|was known responds|the revision fell|watch of .*: received/;
const DAMAGED_DATABASE = /snap\/db.*(is damaged|is not a database)|the record of revision .* is damaged/;

const CATCHES: Record<MemberBug, Catch> = {
  "sync-skipped": { words: DAMAGED_DATABASE, seed: 2 },
  "response-before-sync": { words: LOST_WRITE, seed: 1 },
  "early-sync-report": { words: LOST_WRITE, seed: 2 },
  "stop-forgets-commits": { words: /its stop has not ended/, seed: 3 },
  "meta-before-data": { words: DAMAGED_DATABASE, seed: 2 },
  "early-page-reuse": { words: /a page enters the cache twice/, seed: 1 },
  "page-reused-at-once": { words: /its checksum differs from the one in its parent/, seed: 2 },
  "batch-inside-entry": { words: LOST_WRITE, seed: 3 },
  "snapshot-before-commit": { words: /failed to recover v3 backend from snapshot/, seed: 1 },
  "directory-sync-skipped": { words: LOST_WRITE, seed: 4 },
  "checkpoint-of-another": { words: /the index of the checkpoint is not the one of the database/, seed: 3 },
  "renewal-ignored": { words: /was deleted .* ms before its time/, seed: 1 },
  "restart-counts-down": { words: /was deleted .* ms before its time/, seed: 1 },
  "expiry-forgotten": { words: /has outlived its lease/, seed: 1 },
  "missed-events-forgotten": { words: /watch of .*: received nothing where/, seed: 1 },
  "progress-too-early": { words: /came after progress up to/, seed: 1 },
  "revision-split": { words: /an event of revision \d+ came after revision \d+ was whole/, seed: 1 },
  "put-handler-responds-early": { words: /is missing/, seed: 1 },
  "get-handler-drops-revision": { words: /read what was not its value/, seed: 1 },
  "watch-handler-drops-drain": { words: /watch of .*: received nothing where/, seed: 1 },
  "compares-ignored": { words: /differs from the model: its compares hold: true/, seed: 1 },
  "old-revision-ignored": { words: /differs from the model: step 1: /, seed: 1 },
};

/** Always run: they prove that simulated clients use the handlers that real clients use. */
const IN_HANDLERS = PLANTED_BUGS.filter((bug) => bug.includes("-handler-"));

for (const bug of IS_LONG ? PLANTED_BUGS : IN_HANDLERS) {
  test(`the checkers catch a planted ${bug}`, () => {
    const { words, seed: first } = CATCHES[bug];
    for (let seed = first; seed < first + SEEDS_TO_CATCH; seed++) {
      const { faults } = runSimulation({ crashes: IS_LONG ? 5 : 1, clients: 5, seed, bug });
      if (faults.some((fault) => words.test(fault))) return;
    }
    assert.fail(`not caught in ${SEEDS_TO_CATCH} seeds`);
  });
}
