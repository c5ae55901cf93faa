/** Histories, values and outages that must not end `watch`, `make-mirror` or `lease keep-alive`. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { Client } from "@etcd-ts/client";
import { FaultyProxy, Member, ours, runCommand, until, upstream, withoutUpstream } from "@etcd-ts/harness";
import { KVService, LeaseService } from "@etcd-ts/proto";

const ETCDCTL = ours("etcdctl");

async function setUp(t: TestContext, program = ours("etcd")) {
  const member = await Member.startIn(t, { program });
  const client = new Client({ endpoints: [member.clientUrl] });
  t.after(() => client.close());
  const put = async (key: string, value: string) => {
    const request = { key: Buffer.from(key), value: Buffer.from(value) };
    return (await client.unary(KVService.methods.put, request)).header!.revision;
  };
  const compact = async () => {
    await put("other", "");
    await client.unary(KVService.methods.compact, { revision: await put("other", "") });
  };
  const read = (prefix: string) => client.unary(KVService.methods.range, rangeOf(prefix));
  const watched = () => until(async () => (await member.metric("etcd_debugging_mvcc_watcher_total")) > 0);
  return { member, url: member.clientUrl, client, put, compact, read, watched };
}

/** `prefix` ends with a slash. */
function rangeOf(prefix: string) {
  return { key: Buffer.from(prefix), rangeEnd: Buffer.from(prefix.replace(/\/$/, "0")) };
}

/** `reaches` waits for a condition, and fails if etcdctl ends first. */
function start(t: TestContext, url: string, ...words: string[]) {
  const child = spawn(ETCDCTL, [`--endpoints=${url}`, ...words]);
  t.after(() => child.kill("SIGKILL"));
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const)
    child[name].on("data", (text) => {
      output[name] += text;
    });
  const reaches = (condition: () => boolean | Promise<boolean>) =>
    until(() => {
      assert.equal(child.exitCode, null, output.stderr);
      return condition();
    });
  return { child, output, reaches };
}

describe("etcdctl", { concurrency: 2 }, () => {
  test("a quiet watch resumes after a compaction, and prints no progress", async (t) => {
    const { member, url, put, compact, watched } = await setUp(t);
    const proxy = await FaultyProxy.start(url);
    t.after(() => proxy.close());
    const { output, reaches } = start(t, proxy.url, "watch", "key");
    await watched();
    await compact();
    const sent = async () =>
      Number((await member.metrics()).match(/^grpc_server_msg_sent_total.*"Watch".* (\d+)$/m)![1]);
    const before = await sent();
    await reaches(async () => (await sent()) > Math.max(before, 1));
    proxy.cut();
    await put("key", "value");
    await reaches(() => output.stdout.includes("value"));
    assert.equal(output.stdout, "PUT\nkey\nvalue\n");
  });

  test("watch with a command survives a compaction while nobody reads its output", async (t) => {
    const { member, url, put, compact, watched } = await setUp(t);
    const { child, output, reaches } = start(t, url, "watch", "key", "--", "echo", "ran");
    child.stdout.pause();
    await watched();
    const [count, value] = [250, "v".repeat(120_000)];
    for (let i = 0; i < count; i++) await put("key", value);
    await reaches(async () => (await member.metric("etcd_debugging_mvcc_events_total")) >= count);
    await compact();
    child.stdout.resume();
    await reaches(() => output.stdout.length === count * `PUT\nkey\n${value}\nran\n`.length);
    assert.equal(output.stdout.replaceAll(`PUT\nkey\n${value}\n`, ""), "ran\n".repeat(count));
  });

  test("watch passes any value to its command, or reports why it cannot", async (t) => {
    const { url, put } = await setUp(t);
    for (const value of ["", "\0\n", "v".repeat(1_100_000)]) await put("key", value);
    const words = ["watch", "--rev=2", "key", "--", "/bin/sh", "-c", "printenv ETCD_WATCH_VALUE >&2"];
    const { stderr, code } = await runCommand(ETCDCTL, [`--endpoints=${url}`, ...words]);
    assert.match(
      stderr,
      /^""\n"\\x00\\n"\ncommand .* error \(fork\/exec \/bin\/sh: argument list too long\)\n$/,
    );
    assert.equal(code, 1);
  });

  test("make-mirror splits a revision that exceeds the request limit, and no other", async (t) => {
    const { url, client, put, read, watched } = await setUp(t);
    const { reaches } = start(
      t,
      url,
      "make-mirror",
      "--prefix=a/",
      "--dest-prefix=b/",
      "--max-txn-ops=0",
      url,
    );
    await watched();
    for (let i = 0; i < 5; i++) await put(`a/${i}${"k".repeat(900_000)}`, "");
    await client.unary(KVService.methods.deleteRange, rangeOf("a/"));
    await put("a/1", "");
    await put("a/2", "");
    const isMirrored = async () => `${(await read("b/")).kvs.map((it) => it.length < 99)}` === "true,true";
    await reaches(isMirrored);
    const { header } = await client.unary(KVService.methods.deleteRange, rangeOf("a/"));
    await reaches(async () => (await read("b/")).count === 0);
    assert.equal((await read("b/")).header!.revision, header!.revision + 1);
  });

  test("make-mirror copies a revision that puts and deletes a key", {
    skip: withoutUpstream(),
  }, async (t) => {
    const { url, client, put, read, watched } = await setUp(t, upstream("etcd"));
    const { reaches } = start(t, url, "make-mirror", "--prefix=z/", "--dest-prefix=b/", url);
    await watched();
    const key = Buffer.from("z/1");
    await client.unary(KVService.methods.txn, {
      success: [
        { case: "requestPut", value: { key } },
        { case: "requestDeleteRange", value: { key, rangeEnd: Uint8Array.of(0) } },
      ],
    });
    await put("z/2", "last");
    await reaches(async () => (await read("b/")).kvs.some((it) => Buffer.from(it).includes("last")));
    assert.equal((await read("b/")).count, 1);
  });

  test("make-mirror repeats a rejected write, but not one with an unknown outcome", async (t) => {
    const { url, put } = await setUp(t);
    await put("key", "value");
    const errors = ["etcdserver: no leader", "etcdserver: request timed out"];
    const server = createServer().on("stream", (stream, headers) => {
      const message = headers[":path"]!.endsWith("/Put") ? errors.shift() : errors[0];
      const status = { "content-type": "application/grpc", "grpc-status": "14", "grpc-message": message };
      stream.on("error", () => {}).respond(status, { endStream: true });
    });
    t.after(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const destination = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { stderr, code } = await runCommand(ETCDCTL, [`--endpoints=${url}`, "make-mirror", destination]);
    assert.match(stderr, /^Error: etcdserver: request timed out\n$/m);
    assert.equal(code, 1);
  });

  test("lease keep-alive does not call a lease expired when it cannot reach a member", async (t) => {
    const { member, url, client } = await setUp(t);
    await client.unary(LeaseService.methods.leaseGrant, { id: 1n, ttl: 3 });
    const { child, output, reaches } = start(t, url, "lease", "keep-alive", "1");
    const closed = once(child, "close");
    await reaches(() => output.stdout !== "");
    await member.end();
    const words = [`--endpoints=${url}`, "--dial-timeout=1ms", "lease", "keep-alive", "1"];
    const late = await runCommand(ETCDCTL, words);
    const [code] = await closed;
    for (const result of [late, { ...output, code }]) {
      assert.doesNotMatch(result.stdout, /expired/);
      assert.match(result.stderr, /^Error: lease 0+1 could not be renewed in time \(.*connection refused/m);
      assert.equal(result.code, 2);
    }
  });

  test("lock stops its command after an outage, although the command has filled the log's pipe", async (t) => {
    const { member, url } = await setUp(t);
    const script = 'trap "echo stopped; exit" TERM; head -c 9000000 /dev/zero >&2 & echo running; wait';
    const { child, output, reaches } = start(t, url, "lock", "--ttl=3", "name", "--", "sh", "-c", script);
    child.stderr.pause();
    await reaches(() => output.stdout !== "");
    await member.end();
    await until(() => output.stdout.includes("stopped"));
  });

  test("lock reports the outage that has ended its session", async (t) => {
    const { member, url } = await setUp(t);
    const { child, output, reaches } = start(t, url, "lock", "--ttl=3", "name");
    const closed = once(child, "close");
    await reaches(() => output.stdout !== "");
    await member.end();
    await closed;
    assert.match(
      output.stderr,
      /could not be renewed in time.*connection refused.*\nError: session expired\n$/,
    );
  });
});
