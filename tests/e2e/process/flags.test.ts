/** Flags that no other test uses: one member has them all, and shows what each does. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { Member, ours, type protobuf } from "@etcd-ts/harness";
import { GrpcCaller } from "../../fixtures/callers.ts";
import { methodOf } from "../../fixtures/methods.ts";

const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const EMPTY_SETTINGS = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

test("server flags take effect", async () => {
  const member = await Member.create({ program: ours("etcd") });
  const auditLog = join(member.dataDir, "..", "audit.log");
  member.flags.push(
    "--metrics=extensive",
    "--feature-gates=StopGRPCServiceOnDefrag=true",
    "--max-txn-ops=1",
    "--max-request-bytes=1000",
    "--max-learners=0",
    "--strict-reconfig-check=false",
    "--enable-grpc-gateway=false",
    "--client-memory-megabytes=70",
    "--compaction-batch-limit=1",
    "--compaction-sleep-interval=1ms",
    `--audit-log-file=${auditLog}`,
    "--grpc-keepalive-min-time=1ns",
    "--grpc-keepalive-interval=1s",
    "--grpc-keepalive-timeout=1s",
  );
  const caller = new GrpcCaller();
  const call = async (name: string, request: protobuf.Message, response: RegExp) =>
    assert.match(await caller.send(member.clientUrl, methodOf(name), request, response), response, name);
  try {
    await member.start();
    const silenced = silentClientEnds(member);
    for (let i = 0; i < 5; i++) await call("KV/Put", { key: "k" }, /"revision"/);
    const read = { request_range: { key: "k" } };
    await call("KV/Txn", { success: [read, read] }, /too many operations/);
    await call("KV/Put", { key: "k", value: "v".repeat(2000) }, /request is too large/);
    await call(
      "Cluster/MemberAdd",
      { peerURLs: ["http://127.0.0.1:1"], isLearner: true },
      /too many learner/,
    );
    assert.equal(
      (await fetch(`${member.clientUrl}/v3/kv/range`, { method: "POST", body: "{}" })).status,
      404,
    );
    await pingOften(member);
    await call("KV/Compact", { revision: 5, physical: true }, /"revision"/);
    await call("Maintenance/Defragment", {}, /^\{/);
    await member.logged('"status":"NOT_SERVING"');
    const metrics = await member.metrics();
    assert.match(metrics, /^etcd_client_memory_max_bytes 7\.340032e\+07$/m);
    assert.match(metrics, /^etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count [3-9]$/m);
    await silenced;
    await member.stop();
    assert.match(readFileSync(auditLog, "utf8"), /KV\/Put/);
  } finally {
    caller.close();
    await member.dispose();
  }
});

/** A client that acknowledges no pings loses its connection. */
function silentClientEnds({ clientUrl }: Member): Promise<void> {
  const socket = connect(Number(new URL(clientUrl).port), "127.0.0.1").resume();
  socket.on("error", () => undefined); // the server may reset it
  socket.write(PREFACE);
  socket.write(EMPTY_SETTINGS);
  return new Promise((resolve) => socket.on("close", () => resolve()));
}

/** Without the flag, the third ping during a call would end the connection. */
async function pingOften({ clientUrl }: Member): Promise<void> {
  const session = connectHttp2(clientUrl);
  await once(session, "remoteSettings");
  const watch = {
    ":method": "POST",
    ":path": "/etcdserverpb.Watch/Watch",
    "content-type": "application/grpc",
  };
  session.request(watch);
  const ping = promisify<void>((then) => session.ping((error) => then(error)));
  for (let i = 0; i < 5; i++) await ping();
  session.destroy();
}
