import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS } from "@etcd-ts/proto";
import type { MemberRecord } from "./member-record.ts";
import {
  additionError,
  promotionError,
  type ReconfiguredCluster,
  removalError,
} from "./reconfiguration-rules.ts";

/**
 * Each letter is a member: `c` connected, `d` down, `n` never started, `l` a learner that runs,
 * `r` recently connected. Ids start at 1.
 */
function cluster(letters: string): ReconfiguredCluster {
  const members = [...letters].map((letter, i): MemberRecord => {
    const id = BigInt(i + 1);
    const name = letter === "n" ? "" : `m${id}`;
    return { id, name, isLearner: letter === "l", peerUrls: [], clientUrls: [] };
  });
  return {
    members,
    isConnected: (id) => "cl".includes(letters[Number(id) - 1]!),
    isReachable: (id) => "clr".includes(letters[Number(id) - 1]!),
  };
}

const { memberNotEnoughStarted, unhealthy } = ERRORS;

test("adding a voter requires the new quorum to be available, except in a single-member cluster", () => {
  for (const [letters, expected] of [
    ["c", undefined],
    ["cn", memberNotEnoughStarted],
    ["cc", undefined],
    ["cd", unhealthy],
    ["ccc", undefined],
    ["ccd", unhealthy],
    ["ccn", memberNotEnoughStarted],
    ["ccccd", undefined],
  ] as const)
    assert.equal(additionError(cluster(letters), false), expected, letters);
});

test("a learner does not count toward the quorum, but an unhealthy cluster rejects adding one", () => {
  assert.equal(additionError(cluster("ccn"), true), unhealthy);
  assert.equal(additionError(cluster("cl"), true), undefined);
});

test("removing a live voter requires a remaining quorum; dead voters and learners are always removable", () => {
  for (const [letters, id, expected] of [
    ["c", 1n, memberNotEnoughStarted],
    ["cn", 2n, undefined],
    ["cn", 1n, memberNotEnoughStarted],
    ["ccc", 1n, undefined],
    ["ccd", 3n, undefined],
    ["ccd", 2n, unhealthy],
    ["crr", 2n, unhealthy],
    ["ccr", 3n, unhealthy],
    ["ccccr", 5n, undefined],
    ["ddl", 3n, undefined],
    ["ccd", 9n, undefined],
    ["cn", 9n, memberNotEnoughStarted],
  ] as const)
    assert.equal(removalError(cluster(letters), id), expected, `${letters} without ${id}`);
});

test("promoting a learner requires that it and the started voters form a quorum", () => {
  assert.equal(promotionError(cluster("cl")), undefined);
  assert.equal(promotionError(cluster("cnnl")), memberNotEnoughStarted);
});
