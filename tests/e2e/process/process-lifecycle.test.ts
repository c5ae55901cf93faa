/** How the server's process starts, crashes and stops, and what the offline tools report. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { crc32 } from "node:zlib";
import {
  etcdctl,
  Member,
  type MemberOptions,
  mustRun,
  ours,
  ROOT,
  runCommand,
  ServerProcess,
  scratch,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";

const AS_PID_1 = ["--pid", "--fork", "--kill-child"];

async function createMember(t: TestContext, options: Partial<MemberOptions> = {}): Promise<Member> {
  return await Member.createIn(t, { program: ours("etcd"), ...options });
}

test("the log has the real port for port 0, and reports a skipped defragmentation", async (t) => {
  const member = await createMember(t, {
    flags: ["--listen-client-urls=http://127.0.0.1:0", "--bootstrap-defrag-threshold-megabytes=1000"],
  });
  member.launch();
  await member.logged("serving client traffic");
  const address = /serving client traffic.*"address":"([^"]+)"/.exec(member.log)?.[1];
  assert.equal(await mustRun(ours("etcdctl"), [`--endpoints=${address}`, "put", "k", "v"]), "OK\n");
  assert.match(member.log, /Skipping defragmentation/);
});

test("a crash logs its stack", async (t) => {
  const preload = join(scratch(), "crash.cjs");
  writeFileSync(preload, 'process.on("SIGUSR2", function plantedBug() { throw new Error("planted"); });');
  const member = await createMember(t, { env: { NODE_OPTIONS: `--require=${preload}` } });
  await member.start();
  assert.equal((await member.stop("SIGUSR2")).code, 1);
  assert.match(member.log, /"fatal".*"error":"planted","stacktrace":".*plantedBug/);
});

const skip =
  spawnSync("unshare", [...AS_PID_1, "true"]).status !== 0 && "this user may not create namespaces";

test("as PID 1, a member that waits for a quorum stops on SIGTERM", { skip }, async (t) => {
  const member = await createMember(t, { wrapper: ["unshare", ...AS_PID_1] });
  member.flags.push(`--initial-cluster=${member.name}=${member.peerUrl},absent=http://127.0.0.1:1`);
  member.launch();
  await member.logged("Running: ");
  const child = Number.parseInt(readFileSync(`/proc/${member.pid}/task/${member.pid}/children`, "utf8"), 10);
  process.kill(child, "SIGTERM");
  assert.deepEqual(await member.ended(), { code: 0, signal: null });
});

test("as PID 1, etcdctl ends on SIGTERM", { skip }, async (t) => {
  const watch = new ServerProcess("unshare", [
    ...AS_PID_1,
    ours("etcdctl"),
    "--debug",
    "--endpoints=127.0.0.1:1",
    "watch",
    "k",
  ]);
  t.after(() => watch.child.kill("SIGKILL"));
  await watch.logged("ETCDCTL_");
  const { pid } = watch.child;
  process.kill(Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"), 10), "SIGTERM");
  assert.deepEqual(await watch.ended, { code: 143, signal: null });
});

test("an unsupported system or runtime gets one line, and etcdctl runs there", async () => {
  for (const [object, name, value, line] of [
    ["process", "platform", "win32", "Linux or macOS; on Windows, use WSL 2 or a container"],
    ["process", "arch", "s390x", `Linux or macOS on x64 or arm64; this is ${process.platform}/s390x`],
    ["process.versions", "bun", "1.5.0", "Node 20.19 or newer; this is Bun"],
    ["process.versions", "node", "18.20.0", "Node 20.19 or newer; this is 18.20.0"],
  ]) {
    const disguise = `--import=data:text/javascript,Object.defineProperty(${object},"${name}",{value:"${value}"})`;
    const run = (program: "etcd" | "etcdctl") =>
      runCommand(process.execPath, [disguise, ours(program), "--help"]);
    assert.deepEqual(await run("etcd"), { code: 1, stdout: "", stderr: `etcd needs ${line}\n` });
    assert.equal((await run("etcdctl")).code, name === "node" ? 1 : 0);
  }
});

test("an inaccessible compile cache is ignored", async () => {
  const root = scratch();
  for (const part of ["bin", "dist/bin/etcdctl.js"])
    cpSync(join(ROOT, part), join(root, part), { recursive: true });
  // Unlike missing permissions, a loop of links also stops root.
  symlinkSync("compile-cache", join(root, "dist/compile-cache"));
  const { code, stderr } = await runCommand(join(root, "bin/etcdctl"), ["version"]);
  assert.deepEqual({ code, stderr }, { code: 0, stderr: "" });
});

test("a server saves its compiled code only after it has served clients", async (t) => {
  const root = scratch();
  for (const part of ["bin", "dist/bin", "dist/native"])
    cpSync(join(ROOT, part), join(root, part), { recursive: true });
  const program = join(root, "bin/etcd");
  const directory = join(root, "dist/compile-cache");
  await mustRun(program, ["--version"]);
  assert.equal(existsSync(directory), false);
  const member = await createMember(t, { program });
  await member.start();
  await etcdctl(member, "put", "key", "value");
  await member.stop();
  assert.equal(readdirSync(directory).length, 1);
});

/** A copy of etcdctl that has written its compile cache. */
async function etcdctlWithCache() {
  const root = scratch();
  for (const part of ["bin", "dist/bin/etcdctl.js"])
    cpSync(join(ROOT, part), join(root, part), { recursive: true });
  const version = async () =>
    (await runCommand("/bin/sh", ["-c", 'umask 0; exec "$0" version', join(root, "bin/etcdctl")])).stdout;
  const expected = await version();
  const directory = join(root, "dist/compile-cache");
  const file = join(directory, readdirSync(directory)[0]!);
  return { version, expected, directory, file, bundle: join(root, "dist/bin/etcdctl.js") };
}

/** Changes one letter of the output of `etcdctl version` in a cache or a bundle. */
function withChangedOutput(path: string): Buffer {
  const bytes = readFileSync(path);
  // The bundler can continue a string on the next line, at any letter.
  const text = new RegExp([..."etcdctl version:"].join("(?:\\\\\\n)?"));
  bytes.write("X", bytes.toString("latin1").search(text));
  return bytes;
}

test("a compile cache with one damaged byte is not used", async () => {
  const { version, expected, file } = await etcdctlWithCache();
  writeFileSync(file, withChangedOutput(file));
  assert.equal(await version(), expected);
});

test("the compile cache of another bundle of the same length is not used", async () => {
  const { version, expected, bundle } = await etcdctlWithCache();
  writeFileSync(bundle, withChangedOutput(bundle));
  assert.equal(await version(), `X${expected.slice(1)}`);
});

test("a compile cache that other users can write is neither created nor used", async () => {
  const { version, expected, directory, file, bundle } = await etcdctlWithCache();
  for (const path of [directory, file]) assert.equal(statSync(path).mode & 0o022, 0);
  const forged = withChangedOutput(file);
  forged.writeUInt32LE(crc32(forged.subarray(4), crc32(readFileSync(bundle))));
  const versionWith = (expose: () => void) => {
    rmSync(file);
    writeFileSync(file, forged, { mode: 0o644 });
    expose();
    return version();
  };
  assert.equal(await versionWith(() => {}), `X${expected.slice(1)}`, "a protected cache is used");
  assert.equal(await versionWith(() => chmodSync(file, 0o664)), expected);
  if (process.geteuid!() === 0) assert.equal(await versionWith(() => chownSync(file, 65534, 0)), expected);
  assert.equal(await versionWith(() => chmodSync(directory, 0o777)), expected);
});

test("a restore warns of an alarm in the snapshot", async (t) => {
  const cwd = scratch();
  const member = await createMember(t);
  await member.start();
  const body = JSON.stringify({ action: "ACTIVATE", memberID: 171, alarm: "NOSPACE" });
  await (await fetch(`${member.clientUrl}/v3/maintenance/alarm`, { method: "POST", body })).text();
  await etcdctl(member, "snapshot", "save", join(cwd, "backup"));
  const { code, stderr } = await runCommand(ours("etcdutl"), ["snapshot", "restore", "backup"], { cwd });
  assert.equal(code, 0);
  assert.match(stderr, /warn.*etcdctl alarm disarm.*NOSPACE.*"ab"/);
});

for (const [name, program, skip] of [
  ["ours", ours("etcdutl"), false],
  ["upstream", upstream("etcdutl"), withoutUpstream("etcdutl")],
] as const)
  test(`only a forced migration sets an unknown version (${name})`, { skip }, async (t) => {
    const member = await createMember(t);
    await member.start();
    await member.stop();
    for (const [args, expectedCode, message] of [
      [["3.9"], 1, /version "3.8.0" is not supported/],
      [["3.8", "--force"], 0, /forcefully set storage version.*"3.8"/],
      [["3.8"], 0, /storage version up-to-date/],
      [["4.1"], 1, /changing major storage version is not supported/],
      [["3.5", "--force"], 0, /forcefully cleared storage version/],
    ] as const) {
      const { code, stderr } = await runCommand(program, [
        "migrate",
        "--data-dir",
        member.dataDir,
        "--target-version",
        ...args,
      ]);
      assert.match(stderr, message);
      assert.equal(code, expectedCode);
    }
  });
