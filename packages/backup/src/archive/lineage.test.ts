import assert from "node:assert/strict";
import { test } from "node:test";
import { type Catalog, catalogOf, fileName, originName, type TimelineOrigin } from "./catalog.ts";
import {
  currentTimeline,
  type Evidence,
  ForeignClusterError,
  inheritedIndex,
  type Newcomer,
  originOf,
} from "./lineage.ts";
import { expiredPaths } from "./retention.ts";

const DAY_MS = 86_400_000;
const nameOf = (number: number) => `00000${number}-00000000`;

/** A snapshot and a segment for each point, whose revision is its index. */
function timeline(
  number: number,
  points: [last: number, timeMs: number][],
  origin?: Partial<TimelineOrigin>,
): Catalog {
  const names = points.flatMap(([last, timeMs]) =>
    [0, last].map((first) =>
      fileName({ first, last, revision: last, timeMs, fingerprint: "x", writer: "w" }),
    ),
  );
  const defaults = { clusterId: "a", name: "m-1", history: number, timeMs: points[0]![1], parent: undefined };
  if (origin) names.push(originName({ ...defaults, ...origin }));
  return catalogOf(
    nameOf(number),
    names.map((name) => ({ name, bytes: 1 })),
  );
}

const parent = { timeline: nameOf(1), index: 10 };
const first = timeline(1, [[10, 100]], {});

test("a cluster inherits its own history, and that of its ancestors up to each restore", () => {
  const catalogs = [
    first,
    timeline(2, [[20, 200]], { history: 1, parent }),
    timeline(3, [[5, 300]], { clusterId: "b", parent: { timeline: nameOf(2), index: 15 } }),
    timeline(4, [[5, 400]], { clusterId: "c", parent: { timeline: nameOf(3), index: 3 } }),
    timeline(5, [[5, 500]]),
  ];
  const of = (id: string) => catalogs.map((each) => inheritedIndex(id, each.timeline, catalogs));
  assert.deepEqual(of("a"), [Infinity, Infinity, 0, 0, undefined]);
  assert.deepEqual(of("c"), [15, 15, 3, Infinity, undefined]);
  assert.deepEqual(of("d"), [0, 0, 0, 0, undefined]);
});

test("a cluster is admitted after a crash, a restore or a fork, and not otherwise", () => {
  function admit(member: Partial<Newcomer>, evidence: Partial<Evidence> = {}, catalog = first) {
    const origin = originOf(
      nameOf(2),
      { clusterId: "a", name: "m", revision: 20, restoredFrom: undefined, ...member },
      { differsFrom: () => true, hasForked: false, declaredParent: undefined, ...evidence },
      [catalog],
    );
    return [origin.history, origin.parent?.index];
  }
  assert.deepEqual(admit({}, { differsFrom: () => false }), [1, 10]);
  assert.deepEqual(admit({}), [2, 10]);
  assert.deepEqual(admit({ clusterId: "b", restoredFrom: { ...parent, index: 7 } }), [2, 7]);
  assert.deepEqual(admit({ revision: 5 }, { hasForked: true }), [2, 10]);
  assert.deepEqual(admit({ clusterId: "b" }, { declaredParent: nameOf(1) }), [2, 10]);
  assert.deepEqual(admit({ clusterId: "b" }, {}, timeline(1, [[10, 100]])), [2, undefined]);
  for (const member of [
    { clusterId: "b" },
    { revision: 1 },
    { clusterId: "b", restoredFrom: { timeline: "x", index: 1 } },
  ])
    assert.throws(() => admit(member, { differsFrom: () => false }), ForeignClusterError);
});

test("an empty cluster with the ID from before a restore does not displace the restored one", () => {
  const restored = timeline(2, [[1000, 200]], { clusterId: "b", parent });
  const member = { clusterId: "a", name: "m", revision: 20, restoredFrom: undefined };
  const evidence = { differsFrom: () => true, hasForked: false, declaredParent: undefined };
  assert.throws(() => originOf(nameOf(3), member, evidence, [first, restored]), ForeignClusterError);
});

test("of two timelines that end at the same index, one with a snapshot is current", () => {
  const twin = { ...timeline(2, [[10, 100]], { history: 1 }), snapshots: [] };
  assert.equal(currentTimeline([first, twin]), first);
});

test("a timeline whose verification failed does not expire after a crash", () => {
  const failed = { ...first, verifications: [{ path: "failed-150", timeMs: 150, hasPassed: false }] };
  const child = timeline(2, [[20, 200]], { parent, history: 1 });
  assert.deepEqual(expiredPaths(child, [failed], { sinceMs: 250, keepDaily: 0, keepWeekly: 0 }), []);
});

test("a plain restore follows children, unless another history went on beside them", () => {
  const current = (...catalogs: Catalog[]) => currentTimeline(catalogs).timeline;
  const restored = timeline(2, [[5, 200]], { parent });
  const continued = timeline(2, [[20, 200]], { parent, history: 1 });
  assert.equal(current(first, restored), nameOf(2));
  assert.equal(current(first, continued), nameOf(2));
  assert.equal(current(timeline(1, [[15, 300]], {}), continued), nameOf(2));
  assert.equal(current(timeline(1, [[25, 300]], {}), continued), nameOf(1));
  assert.throws(
    () => current(timeline(1, [[15, 300]], {}), restored),
    /several timelines fit.*cluster a \(m-1\)/s,
  );
  assert.throws(() => current(first, timeline(2, [[5, 200]])), /several timelines fit/);
});

test("an earlier timeline expires once the current one covers the retention period", () => {
  const child = timeline(2, [[20, 200]], { parent, history: 1 });
  const expired = (sinceMs: number) => expiredPaths(child, [first], { sinceMs, keepDaily: 0, keepWeekly: 0 });
  assert.deepEqual(expired(150), []);
  assert.deepEqual(expired(250), [first.snapshots[0]!.path, first.segments[0]!.path, first.origin!.path]);
});

test("the last snapshots of days and weeks stay, also in an earlier timeline", () => {
  // Two snapshots a day. Days 4, 11 and 18 are Mondays.
  const points = Array.from({ length: 40 }, (_, i): [number, number] => [i + 1, (i * DAY_MS) / 2]);
  const [old, current] = [timeline(1, points.slice(0, 30), {}), timeline(2, points.slice(30), { parent })];
  const expired = expiredPaths(current, [old], { sinceMs: 20 * DAY_MS, keepDaily: 2, keepWeekly: 3 });
  const kept = [...old.snapshots, ...current.snapshots].filter(({ path }) => !expired.includes(path));
  assert.deepEqual(
    kept.map(({ timeMs }) => timeMs / DAY_MS),
    [10.5, 17.5, 18.5, 19.5],
  );
  assert(!expired.includes(old.origin!.path));
});
