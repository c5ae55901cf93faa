/**
 * The servers of one gRPC or HTTP case. Unlike a member of the harness, these take arbitrary and
 * invalid command lines.
 */

import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort, ServerProcess } from "@etcd-ts/harness";
import type { Mask } from "./mask.ts";

const READY_TIMEOUT_MS = 120_000;
const CLUSTER_TOKEN = "golden";

/** Flags by name. `true` is a flag without a value, and `undefined` omits a flag. */
export type Flags = Record<string, string | number | boolean | undefined>;
type Env = NodeJS.ProcessEnv | undefined;

// The id that a bootstrapped member gets: the first 8 bytes of SHA-1 over its peer URLs and the
// cluster token.
function memberId(peerUrl: string) {
  return createHash("sha1")
    .update(peerUrl + CLUSTER_TOKEN)
    .digest()
    .readBigUInt64BE(0);
}

/** A member: its addresses, its flags, and the process when it runs. */
export class Member {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** Set if HTTP has a port of its own. */
  httpPort: number | undefined;
  /** Set if gRPC calls go through a proxy. */
  proxyUrl: string | undefined;
  scheme = "http";
  flags: Flags = {};
  process!: ServerProcess;
  private readonly sandbox: Sandbox;

  constructor(sandbox: Sandbox, name: string, clientPort: number, peerPort: number) {
    this.sandbox = sandbox;
    this.name = name;
    this.clientPort = clientPort;
    this.peerPort = peerPort;
  }

  get clientUrl() {
    return `${this.scheme}://127.0.0.1:${this.clientPort}`;
  }
  get peerUrl() {
    return `http://127.0.0.1:${this.peerPort}`;
  }
  get dataDir() {
    return join(this.sandbox.dir, this.name);
  }

  args() {
    return Object.entries(this.flags)
      .filter(([, value]) => value !== undefined)
      .map(([flag, value]) => (value === true ? `--${flag}` : `--${flag}=${value}`));
  }

  spawn(env?: Env) {
    this.process = new ServerProcess(this.sandbox.binary("etcd"), this.args(), {
      env,
      cwd: this.sandbox.dir,
    });
    this.sandbox.processes.add(this.process);
    return this.process;
  }

  /** Starts the process and waits until it serves clients and the cluster version is settled. */
  async start({ env, readyPort = this.httpPort ?? this.clientPort }: { env?: Env; readyPort?: number } = {}) {
    this.spawn(env);
    await this.ready(readyPort);
    return this;
  }

  async ready(port = this.httpPort ?? this.clientPort) {
    const giveUpAt = Date.now() + READY_TIMEOUT_MS;
    const settleUntil = Date.now() + 30_000;
    for (;;) {
      if (this.process.exit) throw new Error(`server did not start: exit ${this.process.exit.code}`);
      const version = await getVersion(this.scheme, port);
      if (version && (isSettled(version) || Date.now() > settleUntil)) break;
      if (Date.now() > giveUpAt) throw new Error("server did not become ready");
      await sleep(25);
    }
    this.proxyUrl ??= await this.sandbox.maybeStartProxy(this);
  }

  /**
   * Waits only until some HTTP response comes from the client port: for a member that rejects
   * /version.
   */
  async responds() {
    for (const until = Date.now() + READY_TIMEOUT_MS; Date.now() < until; await sleep(50)) {
      const responded = await fetch(this.clientUrl).then(
        () => true,
        () => false,
      );
      if (responded) return;
    }
    throw new Error("server did not become ready");
  }

  stop(signal?: NodeJS.Signals) {
    return this.process.stop(signal);
  }
}

function isSettled({ etcdcluster, storage }: Record<string, string>) {
  if (etcdcluster === "not_decided") return false;
  return storage === undefined || storage === etcdcluster;
}

function getVersion(scheme: string, port: number): Promise<Record<string, string> | undefined> {
  const { get } = scheme === "https" ? https : http;
  return new Promise((resolve) => {
    const request = get(
      { host: "127.0.0.1", port, path: "/version", agent: false, timeout: 2000, rejectUnauthorized: false },
      (response) => {
        let body = "";
        response.on("data", (data) => {
          body += data;
        });
        response.on("end", () => {
          try {
            resolve(response.statusCode === 200 ? JSON.parse(body) : undefined);
          } catch {
            resolve(undefined);
          }
        });
        response.on("error", () => resolve(undefined));
      },
    );
    request.on("timeout", () => request.destroy());
    request.on("error", () => resolve(undefined));
  });
}

/**
 * Everything one case starts: a directory and the processes in it. `dispose` leaves nothing behind.
 */
export class Sandbox {
  readonly dir: string;
  readonly processes = new Set<ServerProcess>();
  /** The `etcd` whose gRPC proxy is started in front of each member. Default: none. */
  proxyProgram: string | undefined;
  private readonly binDir: string;
  private readonly mask: Mask;

  constructor(binDir: string, mask: Mask) {
    this.binDir = binDir;
    this.mask = mask;
    this.dir = mkdtempSync(join(tmpdir(), "golden-"));
    mask.literal(this.dir, "<dir>");
  }

  binary(name: string) {
    return join(this.binDir, name);
  }

  /** Resolves to the proxy's URL. It passes on the member list, and requests of any size. */
  async maybeStartProxy({ clientUrl }: Member): Promise<string | undefined> {
    if (this.proxyProgram === undefined) return undefined;
    const address = `127.0.0.1:${await freePort()}`;
    const flags = [
      `--listen-addr=${address}`,
      `--endpoints=${clientUrl}`,
      "--advertise-client-url=",
      "--max-send-bytes=16777216",
    ];
    const proxy = new ServerProcess(this.proxyProgram, ["grpc-proxy", "start", ...flags], { cwd: this.dir });
    this.processes.add(proxy);
    await proxy.logged("started gRPC proxy");
    return `http://${address}`;
  }

  /** A member with the usual flags; `flags` adds to them or (undefined) takes one away. */
  async member(flags: Flags = {}, name = "m1") {
    const member = new Member(this, name, await freePort(), await freePort());
    this.mask.literal(`127.0.0.1:${member.clientPort}`, `<${name}-client>`);
    this.mask.literal(`127.0.0.1:${member.peerPort}`, `<${name}-peer>`);
    member.flags = {
      name,
      "data-dir": member.dataDir,
      "listen-client-urls": member.clientUrl,
      "advertise-client-urls": member.clientUrl,
      "listen-peer-urls": member.peerUrl,
      "initial-advertise-peer-urls": member.peerUrl,
      "initial-cluster": `${name}=${member.peerUrl}`,
      "initial-cluster-token": CLUSTER_TOKEN,
      ...flags,
    };
    return member;
  }

  /**
   * Members m1..mN (or of another prefix), named in ascending order of their ids so that lists come
   * out alike in every run.
   */
  async members(count: number, flags: Flags = {}, prefix = "m") {
    const ports = await Promise.all(Array.from({ length: count }, () => freePort()));
    ports.sort((a, b) => (memberId(`http://127.0.0.1:${a}`) < memberId(`http://127.0.0.1:${b}`) ? -1 : 1));
    const members = [];
    for (const [i, peerPort] of ports.entries()) {
      const member = new Member(this, `${prefix}${i + 1}`, await freePort(), peerPort);
      this.mask.literal(`127.0.0.1:${member.clientPort}`, `<${member.name}-client>`);
      this.mask.literal(`127.0.0.1:${member.peerPort}`, `<${member.name}-peer>`);
      members.push(member);
    }
    const initialCluster = members.map((m) => `${m.name}=${m.peerUrl}`).join(",");
    for (const m of members) {
      m.flags = {
        name: m.name,
        "data-dir": m.dataDir,
        "listen-client-urls": m.clientUrl,
        "advertise-client-urls": m.clientUrl,
        "listen-peer-urls": m.peerUrl,
        "initial-advertise-peer-urls": m.peerUrl,
        "initial-cluster": initialCluster,
        "initial-cluster-token": CLUSTER_TOKEN,
        ...flags,
      };
    }
    return members;
  }

  /**
   * Runs a command until it exits or serves /version on `port`, and then kills it. The timeout is
   * well above the minute for which a joining member retries.
   */
  async attempt(name: string, args: string[], { env, port }: { env?: Env; port: number }) {
    const process = new ServerProcess(this.binary(name), args, { env, cwd: this.dir });
    this.processes.add(process);
    let serves = false;
    for (const until = Date.now() + READY_TIMEOUT_MS; !process.exit && !serves && Date.now() < until; ) {
      await Promise.race([process.ended, sleep(40)]);
      if (!process.exit) serves = (await getVersion("http", port)) !== undefined;
    }
    if (serves) await sleep(100);
    await process.stop("SIGKILL");
    return { process, serves };
  }

  async dispose() {
    await Promise.all([...this.processes].map((process) => process.stop("SIGKILL")));
    rmSync(this.dir, { recursive: true, force: true });
  }
}
