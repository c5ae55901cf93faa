/** What the peer port returns to unknown peers. */

import { createHash } from "node:crypto";
import type { CaseRun } from "../../case-run.ts";
import { Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const members = await t.sandbox.members(1);
  const [member] = members;
  await member!.start();
  const web = new Web(t, { port: member!.peerPort });
  const peerUrl = member!.peerUrl;
  const id = createHash("sha1").update(`${peerUrl}golden`).digest().readBigUInt64BE(0);
  const clusterId = createHash("sha1").update(idBytes(id)).digest().readBigUInt64BE(0).toString(16);
  const ours = {
    "X-Etcd-Cluster-ID": clusterId,
    "X-Server-From": id.toString(16),
    "X-Server-Version": "3.7.1",
    "X-Min-Cluster-Version": "3.0.0",
    "X-Raft-To": id.toString(16),
  };

  for (const path of [
    "/version",
    "/members",
    "/members/",
    "/downgrade/enabled",
    "/leases",
    "/members/hashkv",
    "/members/promote/1",
    "/members/promote/x",
    "/members/promote/",
    "/raft",
    "/raft/probing",
    "/raft/snapshot",
    "/raft/stream/msgapp/1",
    "/raft/stream/message/1",
    "/raft/stream/msgappv2/1",
    "/raft/stream/",
    "/raft/nothing",
    "/health",
    "/metrics",
    "/v3/kv/range",
    "/",
    "/nothing",
    "/v2/members",
  ]) {
    for (const method of ["GET", "POST", "PUT"])
      await web.send(`${method} ${path}`, method, path, { timeoutMs: 3000 });
  }
  await web.get("GET /leases/internal", "/leases/internal");
  await web.post("POST /leases/internal with garbage", "/leases/internal", "garbage");
  await web.post("POST /leases/internal without a body", "/leases/internal", "");
  for (const method of ["HEAD", "OPTIONS", "DELETE"])
    for (const path of ["/version", "/members", "/raft"]) await web.send(`${method} ${path}`, method, path);

  // With headers of the cluster.
  const wrong = { ...ours, "X-Etcd-Cluster-ID": "deadbeef0000cafe" };
  for (const [title, headers] of [
    ["right cluster", ours],
    ["wrong cluster", wrong],
    ["old version", { ...ours, "X-Server-Version": "2.0.0", "X-Min-Cluster-Version": "2.0.0" }],
    ["new version", { ...ours, "X-Server-Version": "9.0.0", "X-Min-Cluster-Version": "9.0.0" }],
  ] as const) {
    await web.get(`${title}: GET /members`, "/members", { headers });
    await web.post(`${title}: POST /raft without a message`, "/raft", "", { headers });
    await web.post(`${title}: POST /raft with garbage`, "/raft", "garbage", { headers });
    await web.post(`${title}: POST /raft/snapshot without a message`, "/raft/snapshot", "", { headers });
    await web.get(`${title}: stream of an unknown member`, "/raft/stream/message/1", {
      headers: { ...headers, "X-Raft-To": id.toString(16) },
      timeoutMs: 2000,
    });
    await web.get(`${title}: stream meant for another`, "/raft/stream/message/1", {
      headers: { ...headers, "X-Raft-To": "1" },
      timeoutMs: 2000,
    });
    await web.post(`${title}: leases without a body`, "/leases", "", { headers });
    await web.post(`${title}: leases with garbage`, "/leases", "garbage", { headers });
    await web.post(`${title}: promote an unknown member`, "/members/promote/1", "", { headers });
    await web.post(`${title}: promote a voter`, `/members/promote/${id}`, "", { headers });
    await web.post(`${title}: promote with a bad id`, "/members/promote/x", "", { headers });
    for (const body of ["", "{}", '{"revision":1}', '{"revision":99}', "nonsense"]) {
      await web.send(`${title}: hashkv with body "${body}"`, "GET", "/members/hashkv", { headers, body });
    }
  }
  await web.get("member id as the sender", "/raft/stream/message/1", {
    headers: { ...ours, "X-PeerURLs": "http://127.0.0.1:1" },
    timeoutMs: 2000,
  });
  await web.get("GET /leases", "/leases", { headers: { ...ours } });
  await web.post("keep-alive of an unknown lease", "/leases", Buffer.from([8, 7]), {
    headers: ours,
    show: { body: (text: string) => (text.startsWith("\n") ? "<binary>\n" : text) },
  });
}

function idBytes(id: bigint) {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(id);
  return bytes;
}
