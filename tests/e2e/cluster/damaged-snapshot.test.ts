/** A snapshot without an intact database never replaces the database of a member. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { Member, mustRun, ours } from "@etcd-ts/harness";
import { EMPTY_CONF_STATE, encodeMessage, Message, MessageType } from "@etcd-ts/proto";

test("a corrupt snapshot is rejected, and the member keeps its data", async (t) => {
  const member = await Member.createIn(t, { program: ours("etcd") });
  const etcdctl = (...args: string[]) =>
    mustRun(ours("etcdctl"), [`--endpoints=${member.clientUrl}`, "--command-timeout=60s", ...args]);
  await member.start();
  await etcdctl("put", "k", "v");
  const members = await fetch(`${member.peerUrl}/members`);
  const id = BigInt(/"id":(\d+)/.exec(await members.text())![1]!);
  const headers = {
    "X-Etcd-Cluster-Id": members.headers.get("x-etcd-cluster-id")!,
    "X-Server-Version": "3.7.0",
    "X-Server-From": "7",
    "X-Peerurls": "http://127.0.0.1:1",
  };
  const post = async (path: string, ...parts: Uint8Array[]) =>
    (await fetch(member.peerUrl + path, { method: "POST", headers, body: Buffer.concat(parts) })).text();
  const metadata = { confState: { ...EMPTY_CONF_STATE, voters: [id, 7n] }, index: 1000, term: 9 };
  const snapshot = { data: Buffer.alloc(0), metadata };
  const message = encodeMessage(Object.assign(new Message(MessageType.Snap, id, 7n), { term: 9, snapshot }));
  const length = Buffer.alloc(8);
  length.writeUInt32BE(message.length, 4);

  assert.equal(await post("/raft", message), "wrong raft message type\n");
  const directory = `${member.dataDir}/member/snap`;
  const intact = readFileSync(`${directory}/db`);
  const metaBytes = 2 * 4096;
  for (const database of [
    Buffer.alloc(0),
    intact.subarray(0, metaBytes),
    Buffer.from(intact).fill(7, metaBytes),
  ])
    assert.match(await post("/raft/snapshot", length, message, database), /^failed to save KV snapshot/);

  await member.stop();
  assert.deepEqual(
    readdirSync(directory).filter((name) => name.endsWith(".snap.db")),
    [],
  );
  await member.start();
  assert.equal(await etcdctl("get", "k"), "k\nv\n");
});
