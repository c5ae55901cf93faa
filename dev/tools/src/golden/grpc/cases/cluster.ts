/** Cluster on one member, and what a learner that never starts changes. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const cluster = (title: string, rpc: string, request?: object, options?: CallOptions) =>
    grpc.call(title, `/etcdserverpb.Cluster/Member${rpc}`, request, options);
  const list = await cluster("list", "List", {});
  const self = list?.members?.[0]?.ID ?? 0;
  await cluster("linearizable list", "List", { linearizable: true });

  for (const [title, peerURLs] of [
    ["no URL", []],
    ["an empty URL", [""]],
    ["no scheme", ["127.0.0.1:1"]],
    ["a wrong scheme", ["ftp://127.0.0.1:1"]],
    ["no port", ["http://127.0.0.1"]],
    ["a path", ["http://127.0.0.1:1/x"]],
    ["a trailing slash", ["http://127.0.0.1:1/"]],
    ["a port that is no number", ["http://127.0.0.1:x"]],
    ["a good and a bad one", ["http://127.0.0.1:1", "bad"]],
    ["the URL of this member", [member.peerUrl]],
  ] as const) {
    await cluster(`add ${title}`, "Add", { peerURLs });
    await cluster(`add a learner with ${title}`, "Add", { peerURLs, isLearner: true });
  }
  await cluster("remove an unknown id", "Remove", { ID: 1 });
  await cluster("remove nothing", "Remove", {});
  await cluster("promote an unknown id", "Promote", { ID: 1 });
  await cluster("promote this voter", "Promote", { ID: self });
  await cluster("update an unknown id", "Update", { ID: 1, peerURLs: ["http://127.0.0.1:1"] });
  await cluster("update to its own URL", "Update", { ID: self, peerURLs: [member.peerUrl] });
  await cluster("update to no URL", "Update", { ID: self, peerURLs: [] });
  await cluster("update to a bad URL", "Update", { ID: self, peerURLs: ["bad"] });
  await cluster("update back", "Update", { ID: self, peerURLs: [member.peerUrl] });

  // A learner that nobody starts: the voter goes on alone.
  const learner = await cluster("add a learner", "Add", {
    peerURLs: ["http://127.0.0.1:2"],
    isLearner: true,
  });
  const id = learner?.member?.ID ?? 0;
  await cluster("a second learner is one too many", "Add", {
    peerURLs: ["http://127.0.0.1:3"],
    isLearner: true,
  });
  await sleep(1100); // the id of a new member hashes its URLs and the second: within the same one the id would be in use
  await cluster("a used URL", "Add", { peerURLs: ["http://127.0.0.1:2"] });
  await cluster("list with a learner", "List", { linearizable: true });
  await cluster("promote a learner that is not in sync", "Promote", { ID: id });
  await cluster("update the learner", "Update", {
    ID: id,
    peerURLs: ["http://127.0.0.1:4", "http://127.0.0.1:5"],
  });
  await cluster("update the learner to a used URL", "Update", { ID: id, peerURLs: [member.peerUrl] });
  await grpc.call("transfer to a learner", "/etcdserverpb.Maintenance/MoveLeader", { targetID: id });
  await cluster("remove the learner", "Remove", { ID: id });
  await cluster("remove it again", "Remove", { ID: id });
  await cluster("update a removed member", "Update", { ID: id, peerURLs: ["http://127.0.0.1:6"] });
  await cluster("promote a removed member", "Promote", { ID: id });
  await cluster("list at the end", "List", {});

  // A second voter that nobody starts takes the quorum away.
  const second = await cluster("add a voter", "Add", { peerURLs: ["http://127.0.0.1:7"] });
  await cluster(
    "add a third while the second is not started",
    "Add",
    { peerURLs: ["http://127.0.0.1:8"] },
    { timeout: "2S" },
  );
  await cluster("list without a quorum", "List", {});
  await cluster("linearizable list without a quorum", "List", { linearizable: true }, { timeout: "1S" });
  await cluster(
    "remove the second without a quorum",
    "Remove",
    { ID: second?.member?.ID ?? 0 },
    { timeout: "1S" },
  );
  grpc.close();
}
