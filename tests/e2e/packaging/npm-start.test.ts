/**
 * `npm start`, as scripts and people use it. Its output must be true, and nothing may remain after
 * its end.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { freePort, ROOT, scratch } from "@etcd-ts/harness";

const TIMEOUT_MS = 100_000;

const dir = scratch();

class NpmStart {
  log = "";
  readonly child: ChildProcess;

  constructor(flags: readonly string[]) {
    const env = { PATH: process.env.PATH ?? "", HOME: dir };
    this.child = spawn("npm", ["start", "--", ...flags], {
      cwd: ROOT,
      env,
      stdio: ["ignore", "ignore", "pipe"],
    });
    this.child.stderr!.setEncoding("utf8").on("data", (text: string) => {
      this.log += text;
    });
  }

  async said(text: string): Promise<void> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    while (!this.log.includes(text)) await once(this.child.stderr!, "data", { signal });
  }
}

async function flagsAt(name: string): Promise<{ url: string; dataDir: string; flags: string[] }> {
  const [url, peerUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const dataDir = join(dir, name);
  const clients = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  return { url, dataDir, flags: [`--data-dir=${dataDir}`, ...clients, `--listen-peer-urls=${peerUrl}`] };
}

/** Command lines of processes that contain the text. */
function processesWith(text: string): string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map(commandLine)
    .filter((line) => line.includes(text));
}

function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "latin1").replaceAll("\0", " ");
  } catch {
    return ""; // The process has ended.
  }
}

test("npm start reports the address that is served, and SIGTERM to npm stops the member cleanly", async () => {
  const { url, dataDir, flags } = await flagsAt("stopped");
  const start = new NpmStart(flags);
  await start.said("Ctrl-C");
  assert.ok(start.log.includes(`clients  ${url}\n`), start.log);
  assert.ok(start.log.includes(`console  ${url}/console\n`), start.log);
  for (const path of ["health", "console"]) assert.equal((await fetch(`${url}/${path}`)).status, 200);
  start.child.kill("SIGTERM");
  await once(start.child, "close");
  assert.match(start.log, /"msg":"closed etcd server"/);
  assert.deepEqual(processesWith(dataDir), []);
});

test("npm start says that it waits for a data directory in use", async () => {
  const { dataDir, flags } = await flagsAt("shared");
  const first = new NpmStart(flags);
  await first.said("Ctrl-C");
  const second = new NpmStart([...(await flagsAt("other")).flags, `--data-dir=${dataDir}`]);
  await second.said("not ready yet");
  await second.said("waiting for another process that uses this data directory");
  for (const { child } of [second, first]) {
    child.kill("SIGTERM");
    await once(child, "close");
  }
});

test("npm start does not announce an address that is already in use", async () => {
  const { url, flags } = await flagsAt("taken");
  const other = createServer().listen(Number(new URL(url).port), "127.0.0.1");
  await once(other, "listening");
  const start = new NpmStart(flags);
  await once(start.child, "close");
  other.close();
  assert.match(start.log, /address already in use/);
  assert.match(start.log, /if an address is in use,.*\n.* npm start -- --data-dir=/);
  assert.doesNotMatch(start.log, /is serving as/);
});
