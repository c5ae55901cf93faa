/** What a client receives for a write that got lost on its way to the leader. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { send } from "../workload/endpoint.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

/**
 * Sends a write to a follower whose messages to the leader are lost, for a moment or not at all.
 */
function errorOfLostWrite(isNoticed: boolean): Status {
  const script = new ScriptedCluster(1, { members: 3, settings: { heartbeatMs: 100, electionMs: 1000 } });
  const { leader, cluster } = script;
  const follower = cluster.running.find((member) => member !== leader)!;
  script.pass(1000);
  let error: Status | undefined;
  cluster.network.cut(follower.id, leader.id);
  send(follower.simulated, { kind: "put", key: "k", value: "v" }, (_, rejection) => {
    error = rejection;
  });
  script.pass(isNoticed ? 500 : 3);
  cluster.network.heal();
  script.until(() => error !== undefined);
  assert.deepEqual(script.end(), []);
  return error!;
}

test("a write that gets no response reports whether the connection to the leader was lost meanwhile", () => {
  assert.equal(errorOfLostWrite(true), ERRORS.timeoutDueToConnectionLost);
  assert.equal(errorOfLostWrite(false), ERRORS.timeout);
});
