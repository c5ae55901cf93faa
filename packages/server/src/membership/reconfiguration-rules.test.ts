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

test("a voter is added when the quorum of tomorrow is there today; a lone member may always grow", () => {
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

test("a learner counts for no quorum, but a shaky cluster takes none", () => {
  assert.equal(additionError(cluster("ccn"), true), unhealthy);
  assert.equal(additionError(cluster("cl"), true), undefined);
});

test("a voter goes when the others can do without it; a dead one always, a learner too", () => {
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

test("a learner is promoted when started voters and it are a quorum", () => {
  assert.equal(promotionError(cluster("cl")), undefined);
  assert.equal(promotionError(cluster("cnnl")), memberNotEnoughStarted);
});
