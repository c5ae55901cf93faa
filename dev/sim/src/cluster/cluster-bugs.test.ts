/**
 * Bugs that are planted into a cluster must be found by the right checker, which the words of its
 * message prove. More of them are in `known-bugs.test.ts`.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { runCluster } from "./run-cluster.ts";

const SEEDS_TO_CATCH = 40;

/** `seed`: the first seed to try. It was the last one that showed the bug. */
const CATCHES = {
  "append-unchecked": { words: /committed entry \d+ has changed|follows entries of terms/, seed: 1 },
  "entry-skipped": { words: /the HashKV of revision/, seed: 1 },
  "future-watch-too-early": { words: /an event of revision \d+ came after revision \d+ was whole/, seed: 1 },
  "permissions-ignored": { words: /succeeded, which began .+ ms after the right to it/, seed: 1 },
  "line-ignored": { words: /a lock had two holders/, seed: 1 },
} as const;

type Caught = keyof typeof CATCHES;
const ALL = Object.keys(CATCHES) as Caught[];

for (const bug of IS_LONG ? ALL : (["entry-skipped"] as const)) {
  test(`the cluster checkers catch a planted ${bug}`, () => {
    const { words, seed: first } = CATCHES[bug];
    for (let seed = first; seed < first + SEEDS_TO_CATCH; seed++) {
      const { faults } = runCluster({ seed, bug, plan: { members: 3, users: 1 } });
      if (faults.some((fault) => words.test(fault))) return;
    }
    assert.fail(`not caught in ${SEEDS_TO_CATCH} seeds`);
  });
}
