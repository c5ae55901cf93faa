/** etcdctl fails as upstream does: same text, same exit code. Ctrl-C ends it at any time. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { Member, mustRun, ours, runCommand, upstream, withoutUpstream } from "@etcd-ts/harness";

const REJECTED = [
  "--user root:wrong endpoint status",
  "--user root:wrong endpoint status --cluster",
  "--user root:wrong defrag",
  "--user root:wrong txn",
  "--user root:wrong watch -i",
  "--user root:wrong elect -l name",
  "--user root:wrong snapshot save file",
  "--user guest:guest elect -l name",
  "--user root:root --cacert /dev/null get key --endpoints localhost --command-timeout 300ms",
  "--user root:root --cert /dev/null --key /dev/null get key",
];

/** Runs both programs. */
async function mustFailAlike(words: string): Promise<void> {
  const [theirs, response] = await Promise.all(
    [upstream("etcdctl"), ours("etcdctl")].map(async (program) => {
      const { stdout, stderr, code } = await runCommand(program, words.split(" "));
      return { stdout, code, errors: stderr.replace(/^\{.*\n/gm, "") };
    }),
  );
  assert.deepEqual(response, theirs, words);
  assert.notEqual(response!.code, 0, words);
}

test("etcdctl rejects what upstream rejects, with the same messages", {
  skip: withoutUpstream("etcdctl"),
}, async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    const env = { ETCDCTL_ENDPOINTS: member.clientUrl };
    for (const words of ["user add root:root", "user add guest:guest", "auth enable"])
      await mustRun(ours("etcdctl"), words.split(" "), { env });
    for (const words of REJECTED)
      await mustFailAlike(words.includes("--endpoints") ? words : `--endpoints ${member.clientUrl} ${words}`);
  } finally {
    await member.dispose();
  }
});

test("etcdctl reports a rejected watch as upstream does", { skip: withoutUpstream("etcdctl") }, async () => {
  const status = {
    "content-type": "application/grpc",
    "grpc-status": "9",
    "grpc-message": "no watches here",
  };
  const server = createServer().on("stream", (stream) => stream.respond(status, { endStream: true }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  await mustFailAlike(`--endpoints 127.0.0.1:${(server.address() as AddressInfo).port} watch key`);
  server.close();
});

test("etcdctl reports an interrupted snapshot as upstream does", {
  skip: withoutUpstream("etcdctl"),
}, async () => {
  const firstPart = Buffer.from("00000000031a0178", "hex"); // blob: "x"
  const server = createServer().on("stream", (stream) => {
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "14", "grpc-message": "gone" }));
    stream.end(firstPart);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await mustFailAlike(`--endpoints 127.0.0.1:${port} snapshot save ${tmpdir()}/broken-${port}`);
  server.close();
});

test("Ctrl-C ends etcdctl lock and elect while no server responds", { timeout: 60_000 }, async () => {
  for (const words of ["lock name", "elect name value", "elect -l name"]) {
    const child = spawn(ours("etcdctl"), ["--debug", "--endpoints=127.0.0.1:1", ...words.split(" ")]);
    await once(child.stderr, "data"); // printed when the command begins
    child.kill("SIGINT");
    assert.deepEqual(await once(child, "exit"), [null, "SIGINT"]);
  }
});
