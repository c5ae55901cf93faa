import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { etcdctl, Member, ours, ROOT, scratch } from "@etcd-ts/harness";
import { WebSocket } from "ws";

function newDirectory(): string {
  return mkdtempSync(join(tmpdir(), "etcd-e2e-"));
}

function installIn(directory: string): void {
  // Programs that end write their compiled code through temporary files, which have a number.
  const filter = (path: string) => !/\.\d+$/.test(path);
  for (const part of ["bin", "dist", "package.json"])
    cpSync(join(ROOT, part), join(directory, part), { recursive: true, filter });
}

async function enableAuth(member: Member): Promise<void> {
  await etcdctl(member, "user", "add", "root:secret");
  await etcdctl(member, "user", "grant-role", "root", "root");
  await etcdctl(member, "auth", "enable");
}

test("a member outlives the directory in which it was started", async () => {
  const cwd = newDirectory();
  const member = await Member.create({ program: ours("etcd"), cwd });
  try {
    await member.start();
    await etcdctl(member, "put", "k", "v");
    rmSync(cwd, { recursive: true });
    await enableAuth(member);
    assert.equal(await etcdctl(member, "--user=root:secret", "put", "k", "v"), "OK\n");
  } finally {
    await member.dispose();
  }
});

test("a member outlives the removal of its working directory while the reader thread starts", async (t) => {
  const cwd = newDirectory();
  const preload = join(scratch(), "remove-directory.cjs");
  writeFileSync(
    preload,
    `const threads = require("node:worker_threads");
    threads.Worker = class extends threads.Worker {
      constructor(file, options) {
        if (/reader-worker/.test(file)) require("node:fs").rmSync("${cwd}", { recursive: true, force: true });
        super(file, { ...options, env: {}, execArgv: [] }); // a preload in the thread hides the fault
      }
    };`,
  );
  const env = { NODE_OPTIONS: `--require=${preload}` };
  const member = await Member.createIn(t, { program: ours("etcd"), cwd, env });
  await member.start();
  await etcdctl(member, "snapshot", "save", join(scratch(), "snapshot.db"));
  assert.equal(existsSync(cwd), false);
});

test("users log in and write while a newer release replaces the program", async () => {
  const installed = newDirectory();
  installIn(installed);
  const member = await Member.create({ program: join(installed, "bin/etcd") });
  try {
    await member.start();
    await enableAuth(member);
    rmSync(installed, { recursive: true, maxRetries: 10 }); // the member may write there
    const asRoot = "--user=root:secret";
    assert.equal(await etcdctl(member, asRoot, "put", "k", "v"), "OK\n");
    assert.equal(await etcdctl(member, asRoot, "user", "add", "ann:other"), "User ann created\n");
    assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
  } finally {
    await member.dispose();
    rmSync(installed, { recursive: true, force: true });
  }
});

test("a member loads no package from the directories above it, such as /tmp", async () => {
  const shared = scratch();
  const trace = join(shared, "loaded");
  mkdirSync(join(shared, "node_modules"));
  const code = `require("node:fs").writeFileSync(${JSON.stringify(trace)}, ""); throw 0;`;
  writeFileSync(join(shared, "node_modules/bufferutil.js"), code);
  installIn(join(shared, "installed"));
  const member = await Member.create({ program: join(shared, "installed/bin/etcd") });
  try {
    await member.start();
    const socket = new WebSocket(`${member.clientUrl}/v3/watch`);
    await once(socket, "open");
    socket.terminate();
    assert.equal(existsSync(trace), false);
  } finally {
    await member.dispose();
  }
});

test("unused signals neither stop a member nor open a debugger", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    for (const signal of ["SIGUSR1", "SIGUSR2", "SIGALRM"] as const) process.kill(member.pid, signal);
    assert.equal(await etcdctl(member, "put", "k", "v"), "OK\n");
    await member.stop();
    assert.doesNotMatch(member.log, /Debugger/);
  } finally {
    await member.dispose();
  }
});
