import assert from "node:assert/strict";
import { test } from "node:test";
import {
  planText,
  type Replacement,
  remainingSteps,
  resolveReplacement,
  type SurveyedMember,
} from "./replacement-plan.ts";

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

test("the old member is found by its name or its ID, unless that is ambiguous or a resumption", () => {
  const resolve = (old: string, cluster: SurveyedMember[], more = {}) =>
    resolveReplacement(
      { old, name: undefined, peerUrls: undefined, isDead: true, resumes: false, ...more },
      cluster,
    );
  const cluster = members("1 2 3");
  const named = (name: string) => cluster.with(1, { ...cluster[1]!, name });
  for (const old of ["m1", "1"])
    assert.deepEqual(resolve(old, cluster), { ...DEAD, name: "m1", peerUrls: ["u1"] });
  assert.deepEqual(resolve("m1", cluster, { name: "m9", peerUrls: ["u9"] }), DEAD);
  assert.equal(resolve("a", named("a")).oldId, 2n);
  assert.throws(() => resolve("m4", cluster), /member m4 not found/);
  assert.throws(() => resolve("4", cluster, { resumes: true }), /not found; give the new member's name/);
  assert.throws(() => resolve("2", named("")), /has no name yet/);
  for (const name of ["m1", "1"]) assert.throws(() => resolve(name, named(name)), /matches m1 \(1\) and /);
  for (const name of ["m2", "a"])
    assert.throws(() => resolve(name, named(name), { resumes: true }), /--resume needs the old member's ID/);
});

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
