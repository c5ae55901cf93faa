/**
 * etcdctl's commands write the same bytes as upstream's, in every output
 * format with `--hex`, and in a long run also without it. A proxy executes the RPCs of a command
 * once and replays the responses, so both programs print the same data and nothing needs a mask.
 * `lock`, `elect` and `endpoint health` print values of their own; the golden cases cover them.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";
import { test } from "node:test";
import { etcdctl, freePort, LONG_TIMEOUTS, Member, ours, upstream, withoutUpstream } from "@etcd-ts/harness";

const FORMATS = ["simple", "json", "fields", "table", "protobuf"];
const HEX = process.env.ETCD_TS_LONG ? [true, false] : [true];
const TXN = 'mod("a") > "0"\n\nput t 1\nget a\ndel u\n\n\n';

/** In an order in which each succeeds. Words in capitals are IDs. */
const COMMANDS = [
  "put a 2 --prev-kv --lease=LEASE",
  "get a z",
  "get a --print-value-only",
  "get a z --keys-only",
  "get a z --count-only",
  "get a z --stream",
  "txn",
  "del b --prev-kv",
  "watch a --rev=4 --prev-kv -- false",
  "compaction 2",
  "lease grant 600",
  "lease list",
  "lease timetolive LEASE --keys",
  "lease keep-alive LEASE --once",
  "lease revoke LEASE",
  "lease timetolive LEASE",
  "endpoint status",
  "endpoint hashkv",
  "move-leader SELF",
  "downgrade validate 3.6",
  "member add m2 --learner --peer-urls=http://127.0.0.1:1",
  "member list",
  "member update LEARNER --peer-urls=http://127.0.0.1:2",
  "member promote LEARNER",
  "member remove LEARNER",
  "role add r",
  "role grant-permission r readwrite a z",
  "role get r",
  "role list",
  "user add u --no-password",
  "user grant-role u r",
  "user get u",
  "user get u --detail",
  "user list",
  "user passwd u --interactive=false",
  "user revoke-role u r",
  "user delete u",
  "role revoke-permission r a z",
  "role delete r",
  "auth status",
  "alarm list",
  "alarm disarm",
  "downgrade enable 3.6",
  "downgrade cancel",
];

test("etcdctl's output formats", { skip: withoutUpstream("etcdctl") }, async (t) => {
  const member = await Member.startIn(t, { program: ours("etcd") });
  const proxy = await startProxy(member.clientUrl);
  t.after(proxy.close);
  for (const key of ["a", "b"]) await etcdctl(member, "put", key, "<é>");
  const lease = (await etcdctl(member, "lease", "grant", "6000")).split(" ")[1]!;
  const idOf = async (state: string) =>
    new RegExp(`^(\\w+), ${state}`, "m").exec(await etcdctl(member, "member", "list"))![1]!;

  for (const command of COMMANDS) {
    await t.test(command, async () => {
      let line = command.replace("LEASE", lease);
      if (line.includes("SELF")) line = line.replace("SELF", await idOf("started"));
      if (line.includes("LEARNER")) line = line.replace("LEARNER", await idOf("unstarted"));
      if (line === "alarm list")
        await fetch(`${member.clientUrl}/v3/maintenance/alarm`, {
          method: "POST",
          body: '{"action":"ACTIVATE","memberID":"255","alarm":"NOSPACE"}',
        });
      proxy.responses.clear();
      const expected: Record<string, string> = {};
      const actual: Record<string, string> = {};
      for (const flags of FORMATS.flatMap((format) =>
        HEX.map((hex) => `--write-out=${format} --hex=${hex}`),
      )) {
        const args = [...LONG_TIMEOUTS, `--endpoints=${proxy.address}`, ...`${flags} ${line}`.split(" ")];
        expected[flags] = await run(upstream("etcdctl", "3.7.5"), args);
        actual[flags] = await run(ours("etcdctl"), args);
      }
      assert.ok(
        Object.values(expected).some((output) => !/^exit \d+: $/.test(output)),
        "upstream printed nothing",
      );
      assert.deepEqual(actual, expected);
    });
  }
});

/** The exit code and the standard output, one character for each byte. */
function run(program: string, args: string[]): Promise<string> {
  return new Promise((resolve) => {
    const child = execFile(program, args, { encoding: "latin1", timeout: 120_000 }, (_error, stdout) =>
      // The number of spaces in an alarm depends on the build of upstream.
      resolve(`exit ${child.exitCode}: ${stdout.replace("  alarm:", " alarm:")}`),
    );
    child.stdin!.on("error", () => {}).end(args.includes("txn") ? TXN : "password\n");
  });
}

/** Forwards gRPC calls. A unary call of a method in `responses` gets the earlier response. */
async function startProxy(target: string) {
  const session = connect(target).on("error", () => {});
  const responses = new Map<string, { body: Buffer; status: string }>();
  const forward = async (stream: ServerHttp2Stream, path: string) => {
    // The learner never starts. A member list has the fields of a successful promotion.
    const isPromotion = path.endsWith("MemberPromote");
    const call = session.request({
      ":method": "POST",
      ":path": path.replace("MemberPromote", "MemberList"),
      "content-type": "application/grpc",
      te: "trailers",
    });
    let status = "";
    for (const event of ["response", "trailers"])
      call.on(event, (headers) => {
        status = headers["grpc-status"];
      });
    if (isPromotion) call.end(Buffer.alloc(5));
    else stream.pipe(call);
    if (/Watch|KeepAlive/.test(path))
      call
        .on("error", () => {})
        .pipe(stream)
        .on("close", () => call.destroy());
    else responses.set(path, { body: Buffer.concat(await call.toArray()), status });
  };
  const server = createServer().on("stream", async (stream, headers) => {
    const path = headers[":path"]!;
    stream.on("error", () => {}).respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () =>
      stream.sendTrailers({ "grpc-status": responses.get(path)?.status ?? "0" }),
    );
    if (!responses.has(path)) await forward(stream, path);
    if (responses.has(path)) stream.resume().end(responses.get(path)!.body);
  });
  const port = await freePort();
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    address: `127.0.0.1:${port}`,
    responses,
    close() {
      session.destroy();
      server.close();
    },
  };
}
