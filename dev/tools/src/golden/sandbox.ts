/** The servers of one gRPC or HTTP case. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort, Member, ServerProcess, until } from "@etcd-ts/harness";
import type { Mask } from "./mask.ts";
import { isSettled, maybeFetchJson, memberId } from "./member-state.ts";

const CLUSTER_TOKEN = "golden";

/** Flags by name. `true` is a flag without a value, and `undefined` omits a flag. */
export type Flags = Record<string, string | number | boolean | undefined>;
type Env = NodeJS.ProcessEnv | undefined;

/** A member whose command line is exactly `settings`, so that a case can omit any flag. */
export class CaseMember extends Member {
  readonly clientPort: number;
  readonly peerPort: number;
  /** This is undefined unless HTTP has a port of its own. */
  httpPort: number | undefined;
  /** This is undefined unless gRPC calls go through a proxy. */
  proxyUrl: string | undefined;
  readonly settings: Flags;
  private readonly sandbox: Sandbox;

  constructor(sandbox: Sandbox, name: string, ports: [client: number, peer: number], flags: Flags) {
    super(
      { program: sandbox.binary("etcd"), name, dataDir: join(sandbox.dir, name), cwd: sandbox.dir },
      ports,
    );
    this.sandbox = sandbox;
    [this.clientPort, this.peerPort] = ports;
    const usual = Object.fromEntries(super.args.map((flag) => /^--(.*?)=(.*)/.exec(flag)!.slice(1)));
    this.settings = { ...usual, "initial-cluster-token": CLUSTER_TOKEN, ...flags };
  }

  get scheme() {
    return new URL(this.clientUrl).protocol.slice(0, -1);
  }

  set scheme(scheme: string) {
    this.clientUrl = `${scheme}://127.0.0.1:${this.clientPort}`;
  }

  override get args() {
    return Object.entries(this.settings)
      .filter(([, value]) => value !== undefined)
      .map(([flag, value]) => (value === true ? `--${flag}` : `--${flag}=${value}`));
  }

  override async start() {
    this.launch();
    await this.ready();
    return this;
  }

  /** Waits until the member serves clients and the cluster version is settled. */
  async ready() {
    const settleUntil = Date.now() + 30_000;
    await until(async () => {
      if (this.process.exit) throw new Error(`server did not start: exit ${this.process.exit.code}`);
      const version = await getVersion(this.scheme, this.httpPort ?? this.clientPort);
      return version !== undefined && (isSettled(version) || Date.now() > settleUntil);
    });
    this.proxyUrl ??= await this.sandbox.maybeStartProxy(this);
  }

  /** Waits only for some HTTP response from the client port: for a member that rejects /version. */
  responds() {
    return until(() => fetch(this.clientUrl).then(Boolean, () => false));
  }
}

function getVersion(scheme: string, port: number) {
  return maybeFetchJson(`${scheme}://127.0.0.1:${port}/version`);
}

/**
 * Everything one case starts: a directory and the processes in it. `dispose` leaves nothing behind.
 */
export class Sandbox {
  readonly dir: string;
  /** The `etcd` whose gRPC proxy is started in front of each member. Default: none. */
  proxyProgram: string | undefined;
  private readonly created: Member[] = [];

  constructor(
    private readonly binDir: string,
    private readonly mask: Mask,
  ) {
    this.dir = mkdtempSync(join(tmpdir(), "golden-"));
    mask.literal(this.dir, "<dir>");
  }

  binary(name: string) {
    return join(this.binDir, name);
  }

  /** Resolves to the proxy's URL. It passes on the member list, and requests of any size. */
  async maybeStartProxy({ clientUrl }: Member): Promise<string | undefined> {
    if (this.proxyProgram === undefined) return undefined;
    const flags = [`--endpoints=${clientUrl}`, "--advertise-client-url=", "--max-send-bytes=16777216"];
    const proxy = await Member.create({
      program: this.proxyProgram,
      proxy: "grpc-proxy",
      flags,
      cwd: this.dir,
      dataDir: this.dir,
    });
    this.created.push(proxy);
    return (await proxy.start()).clientUrl;
  }

  /** A member with the usual flags; `flags` adds to them or (undefined) takes one away. */
  async member(flags: Flags = {}, name = "m1", peerPort?: number) {
    const member = new CaseMember(this, name, [await freePort(), peerPort ?? (await freePort())], flags);
    this.mask.literal(`127.0.0.1:${member.clientPort}`, `<${name}-client>`);
    this.mask.literal(`127.0.0.1:${member.peerPort}`, `<${name}-peer>`);
    this.created.push(member);
    return member;
  }

  /**
   * Members m1..mN (or of another prefix), named in ascending order of their ids so that lists come
   * out alike in every run.
   */
  async members(count: number, flags: Flags = {}, prefix = "m") {
    const ports = await Promise.all(Array.from({ length: count }, () => freePort()));
    const idOf = (port: number) => memberId([`http://127.0.0.1:${port}`], CLUSTER_TOKEN);
    ports.sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
    const initialCluster = ports.map((port, i) => `${prefix}${i + 1}=http://127.0.0.1:${port}`).join();
    const members = [];
    for (const [i, port] of ports.entries())
      members.push(
        await this.member({ "initial-cluster": initialCluster, ...flags }, `${prefix}${i + 1}`, port),
      );
    return members;
  }

  /**
   * Runs a command until it exits or serves /version on `port`, and then kills it. The timeout is
   * well above the minute for which a joining member retries.
   */
  async attempt(name: string, args: string[], { env, port }: { env?: Env; port: number }) {
    const process = new ServerProcess(this.binary(name), args, { env, cwd: this.dir });
    let serves = false;
    try {
      await until(async () => {
        serves = !process.exit && (await getVersion("http", port)) !== undefined;
        return serves || process.exit !== undefined;
      });
      if (serves) await sleep(100);
    } finally {
      await process.stop("SIGKILL");
    }
    return { process, serves };
  }

  async dispose() {
    await Promise.all(this.created.map((member) => member.end()));
    rmSync(this.dir, { recursive: true, force: true });
  }
}
