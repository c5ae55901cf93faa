import assert from "node:assert/strict";
import { test } from "node:test";
import {
  checkFencing,
  checkMirrorAge,
  checkMirrorContents,
  checkMutualExclusion,
  checkProgress,
  checkWatch,
} from "./checks.ts";
import type { Period, Write } from "./history.ts";

const WRITES: readonly Write[] = [
  { revision: 2, key: "feed/a", value: "1" },
  { revision: 3, key: "other", value: "2" },
  { revision: 4, key: "feed/b", value: "3" },
  { revision: 5, key: "feed/a", value: undefined },
];

function section(fencingToken: number, fromMs: number, toMs: number, name = "job") {
  return { name, holder: `c${fencingToken}`, fencingToken, fromMs, toMs };
}

function sample(revision: number, values: Record<string, string>, atMs = 0, isStale = false) {
  return { client: "c", revision, values, atMs, isStale };
}

test("the check of holders accepts successive holders, and different locks at once", () => {
  assert.deepEqual(
    checkMutualExclusion([section(2, 10, 20), section(1, 0, 10), section(1, 5, 30, "other")]),
    [],
  );
});

test("the check of holders finds every holder that overlaps a live signal", () => {
  const violations = checkMutualExclusion([section(1, 0, Infinity), section(2, 10, 20), section(3, 30, 40)]);
  assert.equal(violations.length, 2);
  assert.match(violations[1]!, /^two holders: c3 .* c1 was live until the end$/);
});

test("the check of holders finds a token that does not increase", () => {
  assert.match(checkMutualExclusion([section(2, 0, 10), section(2, 10, 20)]).join(), /token 2, after 2/);
});

test("the check of fencing finds a write of an earlier holder", () => {
  const check = (...tokens: string[]) =>
    checkFencing(tokens.map((value, revision) => ({ key: "fenced/job", value, revision })));
  assert.deepEqual(check("9", "9", "10"), []);
  assert.deepEqual(check("9", "10", "9"), ["fenced/job accepted the token 9 after 10, at revision 2"]);
});

test("the check of watches finds lost, repeated, reordered and foreign events", () => {
  const check = (...indexes: number[]) =>
    checkWatch({ client: "c", fromRevision: 2, events: indexes.map((i) => WRITES[i]!) }, WRITES, 0);
  assert.deepEqual([...check(0, 2, 3), ...check(0)], []);
  for (const indexes of [
    [2, 3],
    [0, 3],
    [0, 0],
    [0, 3, 2],
    [0, 1],
    [0, 2, 3, 3],
  ])
    assert.equal(check(...indexes).length, 1, `${indexes}`);
});

test("the check of watches accepts a gap only in compacted history", () => {
  const watch = { client: "c", fromRevision: 2, events: [WRITES[0]!], compactedTo: 4 };
  assert.deepEqual(checkWatch(watch, WRITES, 4), []);
  assert.match(checkWatch(watch, WRITES, 2).join(), /gap at revision 3, which was not compacted/);
});

test("the check of mirrors finds keys that differ from those at the mirror's revision", () => {
  assert.deepEqual(
    checkMirrorContents([sample(5, { "feed/b": "3" }), sample(3, { "feed/a": "1" })], WRITES),
    [],
  );
  for (const wrong of [sample(5, { "feed/a": "1", "feed/b": "3" }), sample(4, { "feed/a": "1" })])
    assert.equal(checkMirrorContents([wrong], WRITES).length, 1);
});

test("the check of mirrors finds an old mirror only if it denies being stale", () => {
  const acknowledgments = [
    { revision: 2, atMs: 0 },
    { revision: 5, atMs: 1000 },
    { revision: 4, atMs: 3000 },
  ];
  const check = (revision: number, atMs: number, isStale: boolean) =>
    checkMirrorAge([sample(revision, {}, atMs, isStale)], acknowledgments, 5000);
  assert.deepEqual([...check(2, 6000, false), ...check(2, 9000, true), ...check(5, 99_000, false)], []);
  assert.deepEqual(check(2, 7000, false), ["the mirror of c was 6.00 s old at 7.00 s, but not stale"]);
});

function checkSteps(timesMs: number[], excused: Period[] = [], lagMs = 0) {
  const steps = timesMs.map((atMs) => ({ atMs, asOfMs: atMs - lagMs }));
  const progress = { path: "p", activity: "watch", subject: "c", steps } as const;
  return checkProgress(progress, { fromMs: 0, toMs: 40 }, excused, 10);
}

test("the check of progress finds a long wait at the start, in the middle and at the end", () => {
  assert.deepEqual(checkSteps([10, 20, 30]), []);
  for (const timesMs of [
    [11, 20, 30],
    [10, 21, 30],
    [10, 20, 29],
  ])
    assert.equal(checkSteps(timesMs).length, 1);
});

test("the check of progress finds a watch that delivers steadily but late", () => {
  assert.equal(checkSteps([5, 10, 15, 20, 25, 30, 35, 40], [], 6).length, 1);
});

test("the check of progress counts the time before and after an excused period", () => {
  assert.deepEqual(checkSteps([1, 39], [{ fromMs: 11, toMs: 29 }]), []);
  assert.equal(checkSteps([1, 39], [{ fromMs: 12, toMs: 29 }]).length, 1);
  assert.equal(checkSteps([1, 39], [{ fromMs: 11, toMs: 28 }]).length, 1);
});

test("the check of progress never excuses an application that did no work", () => {
  assert.deepEqual(checkSteps([], [{ fromMs: 0, toMs: 40 }]), ["the watch of c did no work"]);
});
