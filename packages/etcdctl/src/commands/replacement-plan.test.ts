import assert from "node:assert/strict";
import { test } from "node:test";
import { planText, type Replacement, remainingSteps, type SurveyedMember } from "./replacement-plan.ts";

/** "1 2! 4L" is a healthy voter, an unhealthy one, and a learner. */
function members(text: string): SurveyedMember[] {
  return text.split(" ").map(([n, ...marks]) => ({
    id: BigInt(n!),
    name: `m${n}`,
    peerUrls: [`u${n}`],
    clientUrls: [],
    isLearner: marks.includes("L"),
    isHealthy: !marks.includes("!"),
  }));
}

const LIVE: Replacement = { oldId: 1n, name: "m9", peerUrls: ["u9"], isDead: false, resumes: false };
const DEAD = { ...LIVE, isDead: true };

test("a replacement plan resumes after every step", () => {
  for (const [replacement, cluster, steps] of [
    [LIVE, "1", "add promote remove"],
    [LIVE, "1 2 3", "add promote remove"],
    [LIVE, "1 2 3 9L!", "promote remove"],
    [LIVE, "1 2 3 9", "remove"],
    [LIVE, "2 3 9", ""],
    [DEAD, "1! 2 3", "remove add promote"],
    [{ ...DEAD, name: "m1", peerUrls: ["u1"] }, "1! 2 3", "remove add promote"],
    [DEAD, "1! 2! 3 4 5", "remove add promote"],
    [DEAD, "1! 2 3 9L", "remove promote"],
    [DEAD, "2 3", "add promote"],
    [DEAD, "2 3 9L", "promote"],
    [DEAD, "2 3 9", ""],
  ] as const) {
    assert.equal(remainingSteps(replacement, members(cluster)).join(" "), steps, cluster);
    assert.doesNotThrow(() => planText({ ...replacement, resumes: true }, members(cluster)));
  }
});

test("a replacement plan rejects invalid input before any change", () => {
  for (const [replacement, cluster, error] of [
    [DEAD, "2 3 4", /member 1 not found/],
    [LIVE, "1 2 9", /belong to member m9 .*--resume/],
    [{ ...LIVE, resumes: true, peerUrls: ["u2"] }, "1 2 3", /belong to member m2 \(2\)$/],
    [{ ...LIVE, peerUrls: ["u1"] }, "1 2 3", /uses these peer URLs/],
    [{ ...LIVE, name: "m1" }, "1 2 3", /name is in use/],
    [LIVE, "1! 2 3", /add --dead/],
    [DEAD, "1 2! 3", /is healthy/],
    [LIVE, "1L 2 3", /is a learner/],
    [LIVE, "1 2! 3", /first repair or replace m2/],
  ] as const)
    assert.throws(() => planText(replacement, members(cluster)), error);
});

test("a member's name cannot inject terminal escape sequences", () => {
  assert.match(
    planText(LIVE, [{ ...members("1")[0]!, name: "\x1b[2J\n\u202e" }]),
    /remove \ufffd\[2J\ufffd{2} /,
  );
});
