/** The log lines of a process and their destination. Scripts and alerting rules read them. */
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { RELEASE } from "@etcd-ts/base";
import {
  eventually,
  LONG_TIMEOUTS,
  type Member,
  metricAt,
  mustRun,
  ours,
  ROOT,
  runCommand,
  scratch,
  withMember,
} from "@etcd-ts/harness";

interface Line {
  readonly level: string;
  readonly ts: string;
  readonly caller: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

function linesOf(log: string): Line[] {
  return log
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Line);
}

async function put(member: Member, key: string, value: string): Promise<void> {
  const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
  const response = await fetch(`${member.clientUrl}/v3/kv/put`, { method: "POST", body });
  assert.equal(response.status, 200);
}

test("every log line is JSON, none is an error before the stop, and a signal ends the process", async () => {
  await withMember({}, async (member) => {
    await member.start();
    await put(member, "a", "1");
    const exit = await member.stop("SIGTERM");
    assert.deepEqual(exit, { code: null, signal: "SIGTERM" });
    const lines = linesOf(member.log);
    for (const { level, ts, caller, msg } of lines) {
      assert.match(level, /^(debug|info|warn|error)$/);
      assert.match(ts, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}(Z|[+-]\d{4})$/);
      assert.match(caller, /^[\w-]+\/[\w-]+\.ts:\d+$/);
      assert.notEqual(msg, "");
    }
    const stopAt = lines.findIndex(({ msg }) => msg.startsWith("received signal"));
    const errorAt = lines.findIndex(({ level }) => level === "error");
    assert.ok(stopAt > 0 && (errorAt < 0 || errorAt > stopAt), member.log);
    assert.equal(lines.at(-1)!.msg, "closed etcd server");
  });
});

test("the programs, the log, the metrics and the doctor name the same release and commit", async () => {
  const commit = readFileSync(join(ROOT, "dist/bin/commit.txt"), "utf8").trim();
  const release = `${RELEASE}+${commit}`;
  assert.match(commit, existsSync(join(ROOT, ".git")) ? /^[\da-f]{8}(-modified)?$/ : /^unknown$/);
  for (const name of ["etcd", "etcdctl", "etcdutl"] as const) {
    const printed = await mustRun(ours(name), [name === "etcd" ? "--version" : "version"]);
    assert.match(printed, /^\w+ [Vv]ersion: 3\.7\.1\n/);
    assert.ok(printed.endsWith(`\nRelease: ${release}\n`), printed);
  }
  await withMember({}, async (member) => {
    await member.start();
    const line = linesOf(member.log).find(({ msg }) => msg === "starting an etcd server")!;
    assert.deepEqual([line["etcd-version"], line.release, line["git-sha"]], ["3.7.1", release, commit]);
    const sample = `\netcd_server_build_info{commit="${commit}",release="${RELEASE}"} 1\n`;
    assert.ok((await member.metrics()).includes(sample));
    const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`, "--interval=1s"];
    const { stdout } = await runCommand(ours("etcdctl"), ["doctor", ...flags]);
    assert.equal(/^m1 +leader +(\S+)/m.exec(stdout)?.[1], release, stdout);
  });
});

test("a member warns once if its Node gets no security fixes, and otherwise not at all", async () => {
  for (const [version, expected] of [
    ["23.11.0", [["warn", "2025-06-01"]]],
    ["99.0.0", []],
  ] as const) {
    const preload = join(scratch(), "version.cjs");
    writeFileSync(preload, `Object.defineProperty(process.versions, "node", { value: "${version}" });`);
    await withMember({ env: { NODE_OPTIONS: `--require=${preload}` } }, async (member) => {
      await member.start();
      await put(member, "a", "1");
      await member.stop();
      const lines = linesOf(member.log).filter(({ msg }) => msg.includes("security fixes"));
      assert.deepEqual(
        lines.map((line) => [line.level, line["end-of-life"]]),
        expected,
      );
    });
  }
});

test("slow requests are reported", async () => {
  const flags = ["--warning-apply-duration=1us", "--warning-unary-request-duration=1us"];
  await withMember({ flags }, async (member) => {
    await member.start();
    await put(member, "key", "value");
    await member.logged('put:<key:\\"key\\" value_size:5 >');
    await member.stop();
    const reported = linesOf(member.log);
    const applied = reported.find((line) => String(line.request).includes(' put:<key:"key" value_size:5 >'));
    assert.equal(applied?.msg, "apply request took too long");
    assert.equal(applied?.["expected-duration"], "1\u00b5s");
    const stats = reported.find(({ msg }) => msg === "request stats");
    assert.equal(stats?.["response type"], "/etcdserverpb.KV/Put");
    assert.equal(stats?.["request content"], 'key:"key" value_size:5 ');
    assert.equal(stats?.["request size"], 12);
  });
});

test("a paused process reports a stall without blaming the client that it was serving", async () => {
  await withMember({}, async (member) => {
    await member.start();
    await put(member, "key", "value");
    const pauses = () => linesOf(member.log).filter(({ msg }) => msg === "event loop stalled");
    const metric = (name: string) => metricAt(member.clientUrl, `etcd_server_${name}{cause="not-running"}`);
    const before = await metric("stall_seconds_total");
    process.kill(member.pid, "SIGSTOP");
    const waiting = put(member, "key", "value");
    await delay(1000);
    process.kill(member.pid, "SIGCONT");
    await waiting;
    await eventually(async () => assert.ok((await metric("stall_seconds_total")) > before + 0.5));
    await member.logged('"cause":"not-running"');
    const line = pauses().find(({ cause }) => cause === "not-running")!;
    assert.deepEqual([line.method, line.remote, typeof line["cpu-time"]], [undefined, undefined, "string"]);
  });
});

test("a write that takes more than 100 ms to apply is reported, without any flag", async () => {
  const flags = ["--max-txn-ops=10000", "--max-request-bytes=8000000"];
  await withMember({ flags }, async (member) => {
    await member.start();
    // The faster the machine, the more keys a slow deletion needs.
    let txns = 20;
    while (!(await isDeletionSlow(member, txns))) txns *= 2;
    await member.logged("delete_range:{key:");
    await member.stop();
    const reported = linesOf(member.log).find(({ request }) => String(request).includes("delete_range:{"));
    assert.deepEqual(
      [reported?.level, reported?.msg, reported?.["expected-duration"]],
      ["warn", "apply request took too long", "100ms"],
    );
    assert.match(String(reported?.took), /^\d+(\.\d+)?m?s$/);
  });
});

/** Writes 5,000 keys in each txn, and deletes them all at once. */
async function isDeletionSlow(member: Member, txns: number): Promise<boolean> {
  const post = async (path: string, body: object): Promise<string> => {
    const url = `${member.clientUrl}/v3/kv/${path}?encoding=utf8`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
    assert.equal(response.status, 200);
    return await response.text();
  };
  const slowApplies = () => member.metric("etcd_server_slow_apply_total");
  for (let txn = 0; txn < txns; txn++) {
    const success = Array.from({ length: 5000 }, (_, i) => ({ requestPut: { key: `k/${txn}/${i}` } }));
    await post("txn", { success });
  }
  const before = await slowApplies();
  const response = await post("deleterange", { key: "k/", range_end: "k0" });
  assert.ok(response.includes(`"deleted":"${5000 * txns}"`), response);
  return (await slowApplies()) > before;
}

test("a log in a file is rotated, and the terminal stays silent", async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const log = join(dir, "etcd.log");
  const flags = [
    `--log-outputs=${log}`,
    "--enable-log-rotation=true",
    '--log-rotation-config-json={"maxsize":1}',
    "--warning-unary-request-duration=1us",
  ];
  await withMember({ flags }, async (logged) => {
    logged.launch();
    await logged.served();
    // Each put has a line of ten thousand characters.
    const key = "k".repeat(20_000);
    for (let i = 0; i < 150; i++) await put(logged, `${key}${i}`, "");
    assert.equal(logged.log, "");
    await logged.stop();
    const files = readdirSync(dir);
    assert.ok(files.length >= 2, files.join());
    assert.match(readFileSync(log, "utf8"), /"closed etcd server"/);
  });
  rmSync(dir, { recursive: true });
});

test("the console log format has no colours and writes nothing to standard output", async () => {
  await withMember({ flags: ["--log-format=console"] }, async (member) => {
    await member.start();
    await member.stop();
    assert.ok(!member.log.includes("\u001b"));
    assert.match(member.log, /^\S+\tinfo\t\S+\tready to serve client requests$/m);
  });
});

test("the console log format has a startup summary only on a terminal", {
  skip: !existsSync("/usr/bin/script") && "there is no script program",
}, async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const program = join(dir, "at-terminal");
  const words = `${ours("etcd")} "$@" --log-outputs=${join(dir, "log")}`;
  // `script` runs a command in a terminal and copies the output. A person's terminal has a size.
  writeFileSync(
    program,
    `#!/bin/bash\nprintf -v line '%q ' "$@"\nTERM=xterm exec script -qefc "stty cols 80; exec ${words.replaceAll('"', "").replace("$@", "$line")}" /dev/null >&2\n`,
    { mode: 0o755 },
  );
  await withMember({ flags: ["--log-format=console"] }, async (member) => {
    member.launch(program);
    await member.logged("Ctrl-C");
    assert.match(member.log, /etcd 3\.7\.1 is serving as "m1"/);
    assert.ok(member.log.includes(member.clientUrl));
    await member.stop();
  });
  rmSync(dir, { recursive: true });
});
