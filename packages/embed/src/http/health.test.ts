import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { parseTarget } from "@etcd-ts/http";
import { FakeExchange } from "@etcd-ts/http/testing";
import { MemberHandle } from "@etcd-ts/server";
import { LoneMember } from "@etcd-ts/server/testing";
import { HealthEndpoint } from "./health.ts";

/** Requests `target` from a member that has no leader until `elect` is called. */
function probeWithoutLeader(t: TestContext, target = "/health") {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const lone = new LoneMember();
  const hasLeader = t.mock.getter(lone.member, "hasLeader", () => false);
  const health = new HealthEndpoint(new MemberHandle(lone.member, () => lone.settle()), SILENT_LOGGER);
  const exchange = new FakeExchange({ target });
  health.serve(exchange, parseTarget(target)!);
  const pass = (ms: number) => {
    for (let i = 0; i < ms; i++) t.mock.timers.tick(1);
  };
  return { exchange, pass, elect: () => hasLeader.mock.restore() };
}

test("/health succeeds if a leader appears soon, as in a leadership transfer", (t) => {
  const { exchange, pass, elect } = probeWithoutLeader(t);
  pass(400);
  elect();
  pass(50);
  assert.deepEqual([exchange.status, exchange.body], [200, '{"health":"true","reason":""}']);
});

test("/health reports a lasting loss of the leader after half a second", (t) => {
  const { exchange, pass } = probeWithoutLeader(t);
  pass(500);
  assert.deepEqual([exchange.status, exchange.body], [503, '{"health":"false","reason":"RAFT NO LEADER"}\n']);
});

test("a serializable /health does not wait for a leader", (t) => {
  assert.equal(probeWithoutLeader(t, "/health?serializable=true").exchange.status, 200);
});
