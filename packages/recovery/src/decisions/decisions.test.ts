/** Edges of the decisions. `dev/sim/src/recovery` checks their invariants under pairs of faults. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { bootstrapCluster, hex } from "@etcd-ts/server";
import {
  type ArchiveFile,
  type Begun,
  catalogOf,
  filePath,
  type TimelineOrigin,
} from "../archive/catalog.ts";
import { decideByLocation, decideByPeers, type EmptyMember } from "./empty-start.ts";
import {
  decideRepair,
  type MemberEvidence,
  NO_OVERRIDES,
  type Provenance,
  type SourceEvidence,
} from "./repair.ts";
import { chooseTimeline, currentTimeline, inheritedIndex } from "./restore.ts";
import { planExpiry } from "./retention.ts";
import { isDataSound } from "./verdict.ts";

/** The fingerprints are those of one log, unless `more` has others. */
function fileOf(first: number, last: number, more: Partial<ArchiveFile> = {}): ArchiveFile {
  const links = { fingerprint: `f${last}`, parent: first > 1 ? `f${first - 1}` : "x", writer: `w${last}` };
  const info = {
    first,
    last,
    revision: last,
    timeMs: last,
    clusterId: "c",
    keys: "plain",
    ...links,
    ...more,
  };
  return { ...info, path: filePath("t", info, () => "tag"), bytes: 1 };
}

function timelineOf(name: string, files: ArchiveFile[], origin: TimelineOrigin = { supersedes: {} }): Begun {
  return catalogOf(name, origin, files) as Begun;
}

/** Snapshots at indexes 10, 20, …, and the segments between them, each from another writer. */
function chainOf(...times: number[]): ArchiveFile[] {
  return times.flatMap((timeMs, i) => [0, 10 * i + 1].map((first) => fileOf(first, 10 * i + 10, { timeMs })));
}

const expiredOf = (files: ArchiveFile[], sinceMs: number) =>
  planExpiry(timelineOf("t", files), sinceMs)?.expired.map(({ last }) => last) ?? [];

test("retention covers all writers, and keeps the snapshot that the oldest point needs", () => {
  assert.deepEqual(expiredOf(chainOf(100, 200, 300), 50), []);
  assert.deepEqual(expiredOf(chainOf(100, 200, 300), 250), [10, 10]);
  assert.deepEqual(expiredOf(chainOf(100, 200, 300), 999), [10, 20, 10, 20]);
});

test("a clock that jumps ahead does not expire the snapshots that the period needs", () => {
  const expired = planExpiry(timelineOf("t", chainOf(100, 200, 300, 400)), 9999, 2)?.expired;
  assert.deepEqual(
    expired?.map(({ last }) => last),
    [10, 10],
  );
});

test("a snapshot with a timestamp from a slow clock expires nothing recent", () => {
  assert.deepEqual(expiredOf(chainOf(100, 200, 1), 150), []);
});

test("retention crosses a gap only by a link, and keeps the files of a clone", () => {
  const afterGap = (parent: string) => [...chainOf(1), fileOf(50, 60, { parent }), fileOf(0, 60)];
  assert.deepEqual([expiredOf(afterGap("f10"), 999), expiredOf(afterGap("x"), 999)], [[10, 10], []]);
  const ofClone = { fingerprint: "other", writer: "clone" };
  assert.deepEqual(expiredOf([...chainOf(1, 2), fileOf(11, 15, ofClone)], 999), [10, 10]);
  assert.deepEqual(expiredOf([...chainOf(1), fileOf(11, 20), fileOf(0, 15, ofClone)], 999), []);
});

const CONSENT = { timeline: "1", snapshot: "", index: 7, newRevision: 99, peerUrls: [], givenAtMs: 0 };

test("a timeline is superseded only up to the index that the operator saw", () => {
  const second = timelineOf("2", [fileOf(1, 5, { revision: 1000 })], {
    supersedes: { 1: 10 },
    consent: CONSENT,
  });
  assert.equal(currentTimeline([timelineOf("1", chainOf(1)), second]), second);
  assert.equal(
    currentTimeline([timelineOf("1", chainOf(1)), timelineOf("2", [], second.origin)]).timeline,
    "1",
  );
  const grown = [timelineOf("1", chainOf(1, 2)), second];
  assert.throws(() => currentTimeline(grown), /several timelines fit/);
  assert.equal(chooseTimeline(grown, undefined, { by: "revision", value: 15 }).timeline, "1");
});

test("an earlier timeline does not stand in for a point that has expired in a later one", () => {
  const late = { revision: 200, timeMs: 900 };
  const origin = { supersedes: { 1: 20 }, consent: CONSENT };
  const catalogs = [timelineOf("1", chainOf(100, 200)), timelineOf("2", [fileOf(1, 5, late)], origin)];
  const choose = (by: "timeMs" | "revision", value: number) =>
    chooseTimeline(catalogs, undefined, { by, value }).timeline;
  assert.deepEqual([choose("timeMs", 150), choose("timeMs", 950), choose("revision", 15)], ["1", "2", "1"]);
  assert.throws(() => choose("timeMs", 500), /no timeline fits/);
  catalogs[1] = timelineOf("2", [fileOf(1, 5, late)], { supersedes: { 1: 20 } });
  assert.equal(choose("revision", 15), "2");
});

test("a restored cluster descends from its source up to the restored index", () => {
  const restored = timelineOf("2", [fileOf(1, 5, { clusterId: "d" })], { supersedes: {}, consent: CONSENT });
  const catalogs = [timelineOf("1", chainOf(1)), restored];
  const cases = [
    ["d", "1"],
    ["d", "2"],
    ["c", "2"],
    ["e", "1"],
  ] as const;
  assert.deepEqual(
    cases.map(([cluster, timeline]) => inheritedIndex(cluster, timeline, catalogs)),
    [7, Infinity, 0, 0],
  );
});

const MEMBER: EmptyMember = {
  name: "m1",
  initialCluster: ["m1", "m2"].map((name) => ({ name, peerUrls: [`http://${name}:2380`] })),
  token: "token",
  joins: false,
  forcesNewCluster: false,
  hasFiles: false,
};
const clusterIdOf = (token: string) => hex(bootstrapCluster("m1", MEMBER.initialCluster, token).clusterId);

test("a consent is void once it is used, outgrown, old, or for other members", () => {
  const origin = { supersedes: { 1: 10 }, clusterId: clusterIdOf("2"), consent: CONSENT };
  function decide({
    files = chainOf(1),
    begun = [] as ArchiveFile[],
    hasUsedConsent = false,
    nowMs = 0,
    member = {},
  }) {
    const catalogs = [timelineOf("1", files), timelineOf("2", begun, origin)];
    return decideByLocation({ ...MEMBER, ...member }, { kind: "listed", catalogs, hasUsedConsent }, nowMs)
      .kind;
  }
  assert.deepEqual([decide({}), decide({ member: { joins: true } })], ["restore", "restore"]);
  for (const change of [
    { hasUsedConsent: true },
    { begun: chainOf(1) },
    { files: chainOf(1, 2) },
    { nowMs: 3_600_001 },
    { nowMs: -3_600_001 },
    { member: { initialCluster: MEMBER.initialCluster.slice(0, 1) } },
  ])
    assert.equal(decide(change), "wait", JSON.stringify(change));
  for (const member of [{ hasFiles: true }, { forcesNewCluster: true }])
    assert.equal(decide({ member }), "reject");
});

test("a member does not start empty beside traces of a backup", () => {
  const decide = (supersedes: TimelineOrigin["supersedes"], ignored: string[]) => {
    const catalogs = [catalogOf("2", { supersedes }, [], undefined, ignored)];
    return decideByLocation(MEMBER, { kind: "listed", catalogs, hasUsedConsent: false }, 0).kind;
  };
  assert.deepEqual(
    [decide({}, []), decide({ 1: 10 }, []), decide({}, ["a.gz"])],
    ["bootstrap", "wait", "wait"],
  );
});

test("a running cluster takes an empty member only if that has never run in it", () => {
  function decide(token: string, ...published: string[]) {
    const members = MEMBER.initialCluster.map((member, i) => ({
      ...member,
      id: BigInt(i),
      isLearner: false,
      clientUrls: published.filter((name) => name === member.name),
    }));
    return decideByPeers(MEMBER, [{ url: "http://m2:2380", clusterId: clusterIdOf(token), members }])?.kind;
  }
  assert.deepEqual(
    [decide("token"), decide("token", "m2"), decide("restored", "m2"), decide("token", "m1", "m2")],
    [undefined, "bootstrap", "join", "reject"],
  );
});

test("a member joins a restored cluster only if each of its possible quorums has a witness", () => {
  function decide(size: number, witnesses: number, learner = 0) {
    const members = Array.from({ length: size }, (_, i) => ({
      id: BigInt(i),
      name: "",
      peerUrls: [`http://m${i + 1}:2380`],
      clientUrls: i === 0 ? [] : ["url"],
      isLearner: i + 1 === learner,
    }));
    const urls = members.slice(1, 1 + witnesses).flatMap(({ peerUrls }) => peerUrls);
    return decideByPeers(
      MEMBER,
      urls.map((url) => ({ url, clusterId: "restored", members })),
    )?.kind;
  }
  assert.equal(decide(4, 2, 2), "wait");
  assert.deepEqual(
    [decide(3, 1), decide(3, 2), decide(5, 2), decide(5, 3)],
    ["wait", "join", "wait", "join"],
  );
});

test("a database is sound by its checksums, unless the hashes of more peers contradict it", () => {
  const hash = { hash: 1, compactRevision: 5 };
  const [changed, incomparable] = [
    { ...hash, hash: 2 },
    { hash: 2, compactRevision: 6 },
  ];
  for (const [hasChecksums, otherHashes, expected] of [
    [true, [changed], "no"],
    [true, [changed, hash], "yes"],
    [false, [hash], "unknown"],
    [true, [incomparable], "yes"],
    [false, [incomparable], "unknown"],
  ] as const)
    assert.equal(isDataSound({ hasCorruptAlarm: false, hasChecksums, hash, otherHashes }).value, expected);
});

test("a repair from a peer needs an override for an unconfirmed hash, v2 data, unknown members, or differing data", () => {
  const members = [1n, 2n].map((id) => ({
    id,
    name: "m",
    peerUrls: [],
    clientUrls: ["url"],
    isLearner: false,
  }));
  const member: MemberEvidence = {
    id: 1n,
    clusterId: 9n,
    hardState: { term: 1, vote: 1n, commit: 5 },
    snapshotIndex: 0,
    lastIndex: 5,
    lastTerm: 1,
    committedTerm: 1,
    hasBytesAfterEnd: false,
    databaseIndex: 5,
    membership: { members, removed: [], version: undefined },
    otherVoters: [2n],
    archivedIndex: 0,
    v2Data: undefined,
  };
  const source: SourceEvidence = {
    index: 8,
    term: 2,
    members,
    hasChecksums: true,
    corruptMembers: [],
    termInWal: undefined,
    firstReplayableIndex: 9,
    removedInWal: [],
  };
  const from: Provenance = {
    kind: "peer",
    memberId: 2n,
    clusterId: 9n,
    newEntryIndex: 8,
    terms: new Map([[2n, 2]]),
    hash: undefined,
    otherHashes: [],
  };
  const needs = (changed: Partial<MemberEvidence>, differingBucket?: string) => {
    const decision = decideRepair(
      { ...member, ...changed },
      { ...source, differingBucket },
      from,
      NO_OVERRIDES,
    );
    return decision.kind === "reject" ? decision.needs : decision.kind;
  };
  const three = { ...source, members: [...members, { ...members[0]!, id: 3n }] };
  const seen = { ...from, terms: new Map([2n, 3n].map((id) => [id, 2])) };
  const unconfirmed = decideRepair(member, three, seen, NO_OVERRIDES);
  assert.match(
    unconfirmed.kind === "reject" ? unconfirmed.reason : "",
    /no other voter has confirmed its hash/,
  );
  assert.deepEqual(
    [needs({}), needs({ v2Data: "found" }), needs({ membership: undefined }), needs({}, "key")],
    ["repair", ["acceptsDataLoss"], ["trustsSource"], ["acceptsDataLoss"]],
  );
});
