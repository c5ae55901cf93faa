/** Leaves out each rule of raft in turn, and shows that a property notices. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { PLANTED_BUGS, type PlantedBug } from "./planted-bugs.ts";
import { runSchedule, scheduleOf, violationOf } from "./schedule.ts";
import type { Violation } from "./violation.ts";

const EVENTS = 1000;
/** How many other seeds to try if the noted one no longer notices. */
const SEARCH_MAX = 3000;

function catchOf(bug: PlantedBug): Violation | undefined {
  for (let i = -1; i < SEARCH_MAX; i++) {
    const violation = violationOf(scheduleOf(i < 0 ? bug.seed : i, EVENTS, bug.schedule));
    if (violation !== undefined && bug.caughtBy.includes(violation.property)) return violation;
  }
  return undefined;
}

for (const bug of PLANTED_BUGS) {
  test(`the checkers catch a violation of "${bug.rule}"`, (context) => {
    const remove = bug.plant();
    let caught: Violation | undefined;
    try {
      caught = catchOf(bug);
    } finally {
      remove();
    }
    assert.ok(caught !== undefined, "no property noticed");
    const { property } = caught;
    const schedule = { ...scheduleOf(caught.seed, EVENTS, bug.schedule), events: caught.events };
    context.diagnostic(`caught by ${property}: seed ${schedule.seed}, event ${schedule.events}`);
    // With the rule in place, in the code or in the options, the same schedule passes: so it was
    // the bug.
    runSchedule({ ...schedule, earlyVoteRequests: false, readOnly: "safe" });
  });
}
