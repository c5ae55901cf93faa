import assert from "node:assert/strict";
import { test } from "node:test";
import { RaftRequestField } from "@etcd-ts/proto";
import type { Proposal } from "../proposal/proposal.ts";
import { type KnownVersions, type Survey, VersionMonitor } from "./version-monitor.ts";

const ALONE: Survey = (then) => then(["3.7.1"]);
const NONE = { enabled: false, targetVersion: "" };

function cluster(version: string | undefined, target?: string): KnownVersions {
  return { version, downgrade: target === undefined ? NONE : { enabled: true, targetVersion: target } };
}

function only(proposals: readonly Proposal[]): { readonly field: number; readonly request: unknown } {
  assert.equal(proposals.length, 1);
  return proposals[0]!;
}

test("the cluster version is set if missing, raised if older, and otherwise unchanged", () => {
  for (const version of [undefined, "3.0.0", "3.5.0", "3.6.0"]) {
    const due = only(new VersionMonitor(5000, ALONE).takeDue(0, cluster(version)));
    assert.equal(due.field, RaftRequestField.clusterVersionSet);
    assert.deepEqual(due.request, { ver: "3.7.0" });
  }
  assert.deepEqual(new VersionMonitor(5000, ALONE).takeDue(0, cluster("3.7.0")), []);
});

test("a downgrade lowers the cluster version after a while, and nothing raises it meanwhile", () => {
  const monitor = new VersionMonitor(5000, ALONE);
  assert.deepEqual(monitor.takeDue(1000, cluster("3.7.0", "3.6.0")), []);
  assert.deepEqual(monitor.takeDue(4999, cluster("3.7.0", "3.6.0")), []);
  const due = monitor.takeDue(5000, cluster("3.7.0", "3.6.0"));
  assert.deepEqual(only(due).request, { ver: "3.6.0" });
  assert.deepEqual(monitor.takeDue(5100, cluster("3.7.0", "3.6.0")), [], "one at a time");
  due[0]!.succeed({ size: 0, writeTo: (_target, position) => position });
  assert.deepEqual(monitor.takeDue(20_000, cluster("3.6.0", "3.6.0")), []);
  assert.deepEqual(only(monitor.takeDue(20_100, cluster("3.6.0"))).request, { ver: "3.7.0" }, "taken back");
});

test("a downgrade that is cancelled in time changes nothing", () => {
  const monitor = new VersionMonitor(5000, ALONE);
  assert.deepEqual(monitor.takeDue(0, cluster("3.7.0", "3.6.0")), []);
  assert.deepEqual(monitor.takeDue(3000, cluster("3.7.0")), []);
  assert.deepEqual(monitor.takeDue(4000, cluster("3.7.0", "3.6.0")), []);
  assert.deepEqual(monitor.takeDue(7900, cluster("3.7.0", "3.6.0")), [], "the wait begins anew");
});

test("a downgrade ends when the members run its target version, unless the check is disabled", () => {
  const due = only(new VersionMonitor(5000, ALONE).takeDue(0, cluster("3.7.0", "3.7.0")));
  assert.equal(due.field, RaftRequestField.downgradeInfoSet);
  assert.deepEqual(due.request, { enabled: false, ver: "" });
  assert.deepEqual(new VersionMonitor(0, ALONE).takeDue(0, cluster("3.7.0", "3.7.0")), []);
});

test("the cluster version is the oldest member's, and the minimum while a member is unreachable", () => {
  const mixed: Survey = (then) => then(["3.7.1", "3.6.14", "3.7.0"]);
  const silent: Survey = (then) => then(["3.7.1", undefined, "3.7.0"]);
  assert.deepEqual(only(new VersionMonitor(5000, mixed).takeDue(0, cluster(undefined))).request, {
    ver: "3.6.0",
  });
  assert.deepEqual(only(new VersionMonitor(5000, mixed).takeDue(0, cluster("3.5.0"))).request, {
    ver: "3.6.0",
  });
  assert.deepEqual(new VersionMonitor(5000, mixed).takeDue(0, cluster("3.6.0")), []);
  assert.deepEqual(only(new VersionMonitor(5000, silent).takeDue(0, cluster(undefined))).request, {
    ver: "3.0.0",
  });
  assert.deepEqual(new VersionMonitor(5000, silent).takeDue(0, cluster("3.0.0")), []);
});

test("a leader polls member versions every few seconds, and after each election", () => {
  const surveys: Parameters<Survey>[0][] = [];
  const monitor = new VersionMonitor(5000, (then) => surveys.push(then));
  assert.deepEqual(monitor.takeDue(0, cluster("3.6.0")), []);
  monitor.restart();
  surveys[0]!(["3.7.1"]);
  assert.deepEqual(monitor.takeDue(100, cluster("3.6.0")), [], "sent to the leader of an earlier term");
  surveys[1]!(["3.6.14"]);
  assert.deepEqual(monitor.takeDue(4000, cluster("3.6.0")), []);
  assert.equal(surveys.length, 2);
  assert.deepEqual(monitor.takeDue(4100, cluster("3.6.0")), []);
  surveys[2]!(["3.7.1"]);
  assert.deepEqual(only(monitor.takeDue(4200, cluster("3.6.0"))).request, { ver: "3.7.0" });
});
