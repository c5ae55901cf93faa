import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import type { PlantedBug } from "../planted-bugs.ts";
import { LOADS } from "./loads.ts";
import { runCrashImages } from "./run-crash-images.ts";

const POINTS_A_LOAD = IS_LONG ? 5 : 2;
/** How many recordings to try, since not every one has a moment at which the planted bug shows. */
const SEEDS_TO_CATCH = 5;
/**
 * The bug, the load that reveals it soon, and the words of the expected message. Any other error
 * proves nothing. The bugs that are missing here have no effect on the disk.
 */
type Shown = readonly [bug: PlantedBug, load: string, words: RegExp];
const SHOWN_SOON: readonly Shown[] = [
  ["sync-skipped", "first-start", /db is not a database/],
  ["response-before-sync", "puts", /the revision fell/],
  ["write-time-off-by-one", "readers", /of the pinned transaction \d+ was overwritten/],
];
const SHOWN_LATE: readonly Shown[] = [
  ["directory-sync-skipped", "segments-and-snapshots", /the revision fell/],
  ["meta-before-data", "puts", /^DatabaseError: /],
  ["page-reused-at-once", "puts", /^DatabaseError: /],
  ["batch-inside-entry", "large-deletes", /is not whole|keys of a group of/],
  ["snapshot-before-commit", "puts", /failed to find database snapshot file/],
];

describe("crash images", () => {
  for (const load of LOADS) {
    test(`a member starts from every crash image under ${load.name}`, () => {
      let points = 0;
      const continues = () => points++ < POINTS_A_LOAD;
      const result = runCrashImages({
        loads: [load],
        seed: 1,
        stride: 37,
        subsets: 1,
        recoveryFailures: 2,
        continues,
      });
      assert.deepEqual(result.faults, []);
      assert.ok(result.images > 0);
    });
  }
});

describe("planted bugs", () => {
  for (const [bug, loadName, words] of IS_LONG ? [...SHOWN_SOON, ...SHOWN_LATE] : SHOWN_SOON) {
    test(`crash images catch a planted ${bug}`, () => {
      const texts = textsOf(bug, loadName);
      assert.ok(
        texts.some((text) => words.test(text)),
        `not in ${SEEDS_TO_CATCH} recordings: ${texts[0]}`,
      );
    });
  }
});

/** The faults of the first image that shows the bug, in recordings from seed 1 on. */
function textsOf(bug: PlantedBug, loadName: string): readonly string[] {
  const loads = LOADS.filter(({ name }) => name === loadName);
  for (let seed = 1; seed <= SEEDS_TO_CATCH; seed++) {
    const { faults } = runCrashImages({
      loads,
      seed,
      stride: 5,
      subsets: 0,
      bug,
      continues: () => true,
      faultsMax: 1,
    });
    if (faults.length > 0) return faults.flatMap(({ texts }) => texts);
  }
  return [];
}
