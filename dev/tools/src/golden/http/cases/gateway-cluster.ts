/** Cluster and maintenance through the gateway. */

import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { Body, SendOptions } from "../http.ts";
import { Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);
  const cluster = (title: string, rpc: string, body?: Body, options?: SendOptions) =>
    web.post(title, `/v3/cluster/member/${rpc}`, body, options);
  const maintenance = (title: string, rpc: string, body?: Body, options?: SendOptions) =>
    web.post(title, `/v3/maintenance/${rpc}`, body, options);

  const list = await cluster("member list", "list", {});
  const self = list?.members?.[0]?.ID;
  await cluster("linearizable member list", "list", { linearizable: true });
  await cluster("add a bad URL", "add", { peerURLs: ["bad"] });
  await cluster("add a used URL", "add", { peerURLs: [member.peerUrl] });
  const added = await cluster("add a learner", "add", { peerURLs: ["http://127.0.0.1:2"], isLearner: true });
  const id = added?.member?.ID;
  await cluster("add in snake case", "add", { peer_urls: ["http://127.0.0.1:3"], is_learner: true });
  await sleep(1100);
  await cluster("add another learner", "add", { peerURLs: ["http://127.0.0.1:3"], isLearner: true });
  await cluster("promote it", "promote", { ID: id });
  await cluster("update it", "update", { ID: id, peerURLs: ["http://127.0.0.1:4"] });
  await cluster("member list with a learner", "list", {});
  await cluster("remove it", "remove", { ID: id });
  await cluster("remove an unknown member", "remove", { ID: "1" });
  await cluster("remove an id in hex", "remove", { ID: "0x1" });
  await cluster("remove an id above int64", "remove", { ID: "18446744073709551615" });
  await cluster("remove an id above uint64", "remove", { ID: "18446744073709551616" });
  await cluster("remove a negative id", "remove", { ID: "-1" });
  await cluster("promote this voter", "promote", { ID: self });

  await maintenance("status", "status", {});
  await maintenance("hash", "hash", {}, { show: { hash: true } });
  await maintenance("hash of keys", "hashkv", {});
  await maintenance("hash of keys in the future", "hashkv", { revision: 99 });
  await maintenance("defragment", "defragment", {});
  await maintenance("alarms", "alarm", {});
  await maintenance("alarms by name", "alarm", { action: "GET", alarm: "NOSPACE" });
  await maintenance("activate", "alarm", { action: "ACTIVATE", memberID: self, alarm: "NOSPACE" });
  await maintenance("activate by numbers", "alarm", { action: 1, memberID: "3", alarm: 2 });
  await maintenance("status with alarms", "status", {});
  await web.post("put with alarms", "/v3/kv/put", { key: "YQ==" });
  await maintenance("deactivate", "alarm", { action: "DEACTIVATE", memberID: "3", alarm: "CORRUPT" });
  await web.post("put with NOSPACE", "/v3/kv/put", { key: "YQ==" });
  await maintenance("deactivate the other", "alarm", { action: 2, memberID: self, alarm: 1 });
  await maintenance("transfer to itself", "transfer-leadership", { targetID: self });
  await maintenance("transfer to an unknown member", "transfer-leadership", { targetID: "1" });
  await maintenance("downgrade, validate", "downgrade", { action: "VALIDATE", version: "3.6" });
  await maintenance("downgrade, a bad version", "downgrade", { action: "VALIDATE", version: "x" });
  await maintenance("downgrade, cancel", "downgrade", { action: "CANCEL" });

  // Snapshot: the lines differ in size, so only what must hold between them is recorded.
  const response = await fetch(`${member.clientUrl}/v3/maintenance/snapshot`, { method: "POST", body: "{}" });
  const lines = (await response.text()).split("\n");
  const results = lines.filter(Boolean).map((line) => JSON.parse(line).result ?? {});
  const blobs = results.map((result) => Buffer.from(result.blob ?? "", "base64"));
  const sha = createHash("sha256")
    .update(Buffer.concat(blobs.slice(0, -1)))
    .digest();
  web.out.title("snapshot");
  web.out.line(`POST /v3/maintenance/snapshot\n{}\n---- ${response.status}`);
  for (const name of ["content-type", "transfer-encoding", "grpc-metadata-content-type"])
    web.out.line(`${name}: ${response.headers.get(name)}`);
  web.out.line(`the last line ends in a newline: ${lines.at(-1) === ""}`);
  web.out.line(`fields: ${[...new Set(results.flatMap((result) => Object.keys(result)))].sort().join(", ")}`);
  web.out.line(`the last blob is the SHA-256 of the rest: ${blobs.at(-1)?.equals(sha)}`);
}
