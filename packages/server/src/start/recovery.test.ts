import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  ConfChangeType,
  createInternalRaftRequest,
  createV2Request,
  Entry,
  EntryType,
  encodeConfChange,
  encodeInternalRaftRequest,
  encodeV2Request,
} from "@etcd-ts/proto";
import type { BucketName, OpenedDatabase } from "@etcd-ts/storage";
import { encodeMemberRecord, type MemberRecord } from "../membership/member-record.ts";
import { forcedEntries } from "./force-new-cluster.ts";
import { membershipAt, NO_MEMBERS } from "./log-membership.ts";
import { type FoundLog, inspect } from "./recovery.ts";

const OWN: MemberRecord = {
  id: 7n,
  peerUrls: ["http://a:2380"],
  isLearner: false,
  name: "a",
  clientUrls: [],
};
const OTHER: MemberRecord = { ...OWN, id: 8n, peerUrls: ["http://b:2380"], name: "b" };

type Records = readonly (readonly [BucketName, string, string | Uint8Array])[];

function database(consistentIndex: number, term: number, kvs: Records): OpenedDatabase {
  const small = kvs.map(([bucket, key, value]) => ({
    bucket,
    key: utf8Bytes(key),
    value: typeof value === "string" ? utf8Bytes(value) : value,
  }));
  return {
    path: "db",
    file: 1,
    transaction: 2,
    root: { page: 3, checksum: 0 },
    highWaterMark: 4,
    size: 0,
    sizeInUse: 0,
    pageBytes: 4096,
    writerId: 0n,
    created: false,
    missingBuckets: [],
    small,
    consistentIndex,
    term,
  };
}

function members(...records: readonly MemberRecord[]): Records {
  return records.map((record) => ["members", record.id.toString(16), encodeMemberRecord(record)]);
}

function addition(index: number, member: MemberRecord): Entry {
  const context = utf8Bytes(encodeMemberRecord(member));
  const change = { id: 0n, type: ConfChangeType.AddNode, nodeId: member.id, context };
  return new Entry(EntryType.ConfChange, 1, index, encodeConfChange(change));
}

function v2Put(index: number, path: string, val: string): Entry {
  return new Entry(
    EntryType.Normal,
    2,
    index,
    encodeV2Request(createV2Request({ id: 5n, method: "PUT", path, val })),
  );
}

/** A field number that no release uses. */
const UNKNOWN_FIELD = 999;

function request(index: number, field: number): Entry {
  return new Entry(
    EntryType.Normal,
    2,
    index,
    encodeInternalRaftRequest(createInternalRaftRequest({ idLo: 1, field })),
  );
}

function leaderEntry(index: number): Entry {
  return new Entry(EntryType.Normal, 2, index, undefined);
}

function log(entries: readonly Entry[], snapshot = { index: 0, term: 0 }): FoundLog {
  const commit = snapshot.index + entries.length;
  return {
    metadata: { nodeId: OWN.id, clusterId: 9n },
    hardState: { term: 2, vote: OWN.id, commit },
    entries: [...entries],
    snapshot,
  };
}

const START = [addition(1, { ...OWN, name: "a" }), leaderEntry(2)];
const noStore = () => assert.fail("the v2 store is not asked for");

function rejection(found: FoundLog, opened: OpenedDatabase): string {
  try {
    inspect(found, opened, noStore);
  } catch (error) {
    return (error as Error).message;
  }
  return "accepted";
}

describe("taking over a directory", () => {
  test("a data directory of a current release needs no migration", () => {
    const taken = inspect(log(START), database(2, 2, members(OWN)), noStore);
    assert.deepEqual(taken, { membership: undefined, snapshotIndex: 0 });
  });

  test("v2 requests in the log require a snapshot past them, applied or not", () => {
    const entries = [
      ...START,
      v2Put(3, "/0/members/7/attributes", '{"name":"a"}'),
      v2Put(4, "/0/version", "3.5.0"),
    ];
    for (const index of [2, 3, 4]) {
      const taken = inspect(log([...entries, leaderEntry(5)]), database(index, 2, members(OWN)), noStore);
      assert.equal(taken.snapshotIndex, 4);
    }
  });

  test("a member that was rejected because of its URL is no member", () => {
    const entries = [...START, addition(3, { ...OTHER, peerUrls: OWN.peerUrls })];
    const taken = inspect(log(entries), database(3, 0, []), noStore);
    assert.deepEqual(taken.membership?.members, [OWN]);
  });

  test("a database without a term has its members from the log", () => {
    const entries = [
      ...START,
      v2Put(3, "/0/members/7/attributes", '{"name":"late","clientURLs":["http://a:2379"]}'),
      v2Put(4, "/0/version", "3.4.0"),
      leaderEntry(5),
    ];
    const taken = inspect(log(entries), database(5, 0, members(OTHER)), noStore);
    assert.deepEqual(taken.membership, {
      members: [{ ...OWN, name: "late", clientUrls: ["http://a:2379"] }],
      removed: [],
      version: "3.4.0",
    });
  });

  test("a database without a term has its members from the v2 store of the WAL's first snapshot", () => {
    const store = { members: [OWN], removed: [8n], version: "3.4.0" };
    const found = log([leaderEntry(11)], { index: 10, term: 2 });
    assert.deepEqual(inspect(found, database(11, 0, []), () => store).membership, store);
    assert.deepEqual(inspect(found, database(11, 2, members(OWN)), noStore).membership, undefined);
  });

  test("members of entries above the database's index do not count yet", () => {
    const found = log(START);
    assert.equal(inspect(found, database(0, 0, []), () => NO_MEMBERS).membership, undefined);
  });

  test("a data directory of a multi-member cluster is accepted", () => {
    assert.equal(rejection(log(START), database(2, 2, members(OWN, OTHER))), "accepted");
  });

  test("a data directory of a new member that has not yet applied its own addition is accepted", () => {
    const found = log([addition(1, OTHER), leaderEntry(2)]);
    assert.equal(rejection(found, database(2, 2, members(OTHER))), "accepted");
  });

  test("a data directory of a removed member is rejected", () => {
    const removed: Records = [...members(OTHER), ["members_removed", "7", "removed"]];
    assert.match(rejection(log(START), database(2, 2, removed)), /permanently removed/);
  });

  test("a data directory with a pending entry that cannot be applied is rejected", () => {
    const found = log([...START, request(3, UNKNOWN_FIELD)]);
    assert.match(rejection(found, database(2, 2, members(OWN))), /entry at index 3 .* kind 0/);
    assert.equal(rejection(found, database(3, 2, members(OWN))), "accepted");
  });

  test("a data directory of a later release is rejected", () => {
    const layout: Records = [...members(OWN), ["meta", "storageVersion", "3.8.0"]];
    assert.equal(rejection(log(START), database(2, 2, layout)), 'version "3.8.0" is not supported');
    const cluster: Records = [...members(OWN), ["cluster", "clusterVersion", "3.8.0"]];
    assert.match(rejection(log(START), database(2, 2, cluster)), /invalid downgrade/);
    assert.match(
      rejection(log([...START, v2Put(3, "/0/version", "3.8.0")]), database(2, 2, members(OWN))),
      /invalid downgrade/,
    );
  });

  test("a data directory whose database and WAL do not match is rejected", () => {
    assert.match(rejection(log(START), database(3, 2, members(OWN))), /at index 3, but the log ends at 2/);
    assert.match(
      rejection(log(START), database(2, 3, members(OWN))),
      /index 2 of term 3, where the log has term 2/,
    );
    const compacted = log([leaderEntry(11)], { index: 10, term: 2 });
    assert.match(rejection(compacted, database(9, 2, members(OWN))), /does not match with the snapshot/);
    assert.match(rejection(compacted, database(10, 1, members(OWN))), /index 10 of term 1/);
  });

  test("a data directory with a v2 request that no release applies is rejected", () => {
    const found = log([...START, v2Put(3, "/1/users-key", "x")]);
    assert.match(rejection(found, database(2, 2, members(OWN))), /PUT \/1\/users-key/);
  });
});

describe("forcing a new cluster", () => {
  const data = encodeConfChange({
    id: 0n,
    type: ConfChangeType.RemoveNode,
    nodeId: OWN.id,
    context: undefined,
  });
  const ownRemoval = [addition(3, OTHER), new Entry(EntryType.ConfChange, 2, 4, data)];

  function membersAfter(unapplied: readonly Entry[], commit: number) {
    const found = { ...log([...START, ...unapplied]), hardState: { term: 2, vote: 0n, commit } };
    const opened = database(2, 2, members(OWN));
    const entries = forcedEntries(found, opened, inspect(found, opened, noStore), {
      peerUrls: [],
      maxLearners: 2,
    });
    return membershipAt(NO_MEMBERS, entries, entries.length, 2).members;
  }

  test("--force-new-cluster removes every learner that is not applied yet", () => {
    const learners = [3, 4].map((i) =>
      addition(i, { ...OTHER, id: BigInt(i), peerUrls: [`http://l${i}:2380`], isLearner: true }),
    );
    assert.deepEqual(membersAfter(learners, 4), [OWN]);
  });

  test("--force-new-cluster discards an uncommitted removal of the survivor", () => {
    assert.deepEqual(membersAfter(ownRemoval, 3), [OWN]);
  });

  test("--force-new-cluster fails if the survivor's removal is committed", () => {
    assert.throws(() => membersAfter(ownRemoval, 4), /permanently removed/);
  });
});
