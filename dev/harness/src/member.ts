/**
 * A server process, ours or upstream's: the one launcher of all tests and tools. By default it has
 * free loopback ports and a temporary data directory. It is stopped by its process ID.
 */

import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { metricAt, scrape } from "./metrics.ts";
import { until } from "./polling.ts";
import { ours } from "./programs.ts";
import { type Exit, type ProcessOptions, ServerProcess } from "./server-process.ts";

const READY_LINE = "ready to serve client requests";
const PROXY_READY_LINES = { gateway: "ready to proxy client requests", "grpc-proxy": "started gRPC proxy" };

export interface MemberOptions extends ProcessOptions {
  readonly program: string;
  /** Starts this proxy on the client URL, instead of a member. */
  readonly proxy?: keyof typeof PROXY_READY_LINES;
  /** Default: `m1`. */
  readonly name?: string;
  /** Flags in addition to name, directory and addresses. */
  readonly flags?: readonly string[];
  /** Scheme of the peer URL. */
  readonly peerScheme?: "http" | "https";
  /** An additional address for other members. The loopback address is advertised. */
  readonly peerHost?: string;
  /** Scheme of the client URL. */
  readonly clientScheme?: "http" | "https";
  /** The host in the advertised URLs. Default: `127.0.0.1`. */
  readonly host?: string;
  /** The address of both listeners. Default: `host`. */
  readonly listenHost?: string;
  /** Default: free ports. */
  readonly ports?: readonly [client: number, peer: number];
  /** A data directory that `dispose` keeps. Default: a temporary one. */
  readonly dataDir?: string;
  /** A command that executes the program in its own place, such as `["taskset", "1"]`. */
  readonly wrapper?: readonly string[];
}

/** A test, or `{ after }` for the whole file. */
export interface Scope {
  after(cleanUp: () => unknown): void;
}

export class Member {
  readonly dataDir: string;
  clientUrl: string;
  readonly peerUrl: string;
  readonly name: string;
  /** The value of `--initial-cluster`. Default: only this member. Empty omits the flag. */
  initialCluster: string;
  /** Flags in addition to name, directory and addresses. The next start uses them. */
  readonly flags: string[];
  private readonly options: MemberOptions;
  private latest: ServerProcess | undefined;

  protected constructor(options: MemberOptions, ports: readonly [number, number]) {
    this.options = options;
    this.name = options.name ?? "m1";
    this.flags = [...(options.flags ?? [])];
    this.dataDir = options.dataDir ?? join(mkdtempSync(join(tmpdir(), "etcd-e2e-")), `${this.name}.etcd`);
    const { host = "127.0.0.1" } = options;
    this.clientUrl = `${options.clientScheme ?? "http"}://${host}:${ports[0]}`;
    this.peerUrl = `${options.peerScheme ?? "http"}://${host}:${ports[1]}`;
    this.initialCluster = `${this.name}=${this.peerUrl}`;
  }

  static async create(options: MemberOptions): Promise<Member> {
    return new Member(options, options.ports ?? [await freePort(), await freePort()]);
  }

  /** Creates a member that is disposed of when the test ends. */
  static async createIn(t: Scope, options: MemberOptions): Promise<Member> {
    const member = await Member.create(options);
    t.after(() => member.dispose());
    return member;
  }

  static async startIn(t: Scope, options: MemberOptions): Promise<Member> {
    return (await Member.createIn(t, options)).start();
  }

  /** The latest process. */
  get process(): ServerProcess {
    if (this.latest === undefined) throw new Error("the member was never started");
    return this.latest;
  }

  get isRunning(): boolean {
    return this.latest?.child.exitCode === null && this.latest.child.signalCode === null;
  }

  /** The process ID. The member must be running. */
  get pid(): number {
    if (!this.isRunning) throw new Error("the member is not running");
    return this.process.child.pid!;
  }

  /** What the latest process has written to its standard error. */
  get log(): string {
    return this.latest?.stderr ?? "";
  }

  /**
   * Starts the process and waits until it serves clients. Throws with its log if it does not.
   * `program` can be another program than before.
   */
  async start(program = this.options.program): Promise<this> {
    this.launch(program);
    await this.logged(this.options.proxy ? PROXY_READY_LINES[this.options.proxy] : READY_LINE);
    return this;
  }

  /** Starts the process without waiting. */
  launch(program = this.options.program): void {
    const [command, ...args] = [...(this.options.wrapper ?? []), program, ...this.args];
    this.latest = new ServerProcess(command!, args, this.options);
  }

  /** Resolves when the log contains the text. */
  logged(text: string): Promise<void> {
    return this.process.logged(text);
  }

  /** Resolves when the member serves clients. For members whose log goes elsewhere. */
  async served(): Promise<void> {
    const isServing = async () => {
      const response = fetch(`${this.clientUrl}/health`).then(
        ({ ok }) => ok,
        () => false,
      );
      const outcome = await Promise.race([response, this.ended()]);
      if (typeof outcome === "boolean") return outcome;
      throw new Error(`the process ended without serving clients:\n${this.log}`);
    };
    await until(isServing, { timeoutMs: Infinity });
  }

  /** The text of `/metrics`. */
  metrics(): Promise<string> {
    return scrape(this.clientUrl);
  }

  /** The sum of a metric over its labels. Throws if it has no sample. */
  metric(name: string): Promise<number> {
    return metricAt(this.clientUrl, name);
  }

  /**
   * Sends the signal and waits for the end. If the process does not end, it is killed, and an error
   * is thrown.
   */
  stop(signal?: NodeJS.Signals): Promise<Exit> {
    return this.process.stop(signal);
  }

  /**
   * Delays every sync of the running process, until the returned function is called. Needs strace,
   * which unlike a preloaded library works for Go too.
   */
  delaySyncs(delayMs: number): () => void {
    const calls = "fsync,fdatasync";
    const flags = `-f -p ${this.pid} -e trace=${calls} -e inject=${calls}:delay_enter=${delayMs}ms`;
    const tracer = spawn("strace", flags.split(" "), { stdio: "ignore" });
    return () => tracer.kill();
  }

  /** Waits until the process ends by itself. */
  ended(): Promise<Exit> {
    return this.process.ended;
  }

  /** Kills the process if it is running. */
  async end(): Promise<void> {
    if (this.isRunning) await this.stop("SIGKILL");
  }

  /** Kills the process and removes its temporary directory. */
  async dispose(): Promise<void> {
    await this.end();
    if (this.options.dataDir === undefined)
      rmSync(join(this.dataDir, ".."), { recursive: true, force: true });
  }

  /** The complete command line of the next start, without the program. */
  get args(): string[] {
    const { clientUrl, peerUrl, dataDir } = this;
    const { listenHost, peerHost = listenHost, proxy } = this.options;
    if (proxy) return [proxy, "start", `--listen-addr=${new URL(clientUrl).host}`, ...this.flags];
    return [
      `--name=${this.name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${withHost(clientUrl, listenHost)}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${withHost(peerUrl, peerHost)}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      ...(this.initialCluster === "" ? [] : [`--initial-cluster=${this.initialCluster}`]),
      ...this.flags,
    ];
  }
}

type MemberUse = (member: Member) => Promise<void>;

/** Creates a member, ours by default, and disposes of it when `use` has settled. */
export async function withMember(options: Partial<MemberOptions>, use: MemberUse): Promise<void> {
  const member = await Member.create({ program: ours("etcd"), ...options });
  try {
    await use(member);
  } finally {
    await member.dispose();
  }
}

/** Like `withMember`, but the member serves clients when `use` is called. */
export function withStartedMember(options: Partial<MemberOptions>, use: MemberUse): Promise<void> {
  return withMember(options, async (member) => use(await member.start()));
}

function withHost(url: string, host: string | undefined): string {
  return host === undefined ? url : url.replace(/\/\/.*:/, `//${host}:`);
}

// Below the usual range of ephemeral ports. An outgoing connection could otherwise take the port
// after it was found to be free. The player of recorded sessions takes ports from 15,000 on.
const PORT_MIN = 12_000;
const PORT_MAX = 15_000;

/** A free TCP port. No other test gets it before this process ends, even while nobody uses it. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = PORT_MIN + Math.floor(Math.random() * (PORT_MAX - PORT_MIN));
    const isReserved = await reserve(port);
    if (isReserved && (await canBind(port))) return port;
  }
}

/** Tests reserve a TCP port by opening the UDP port of the same number. */
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const reservation = createSocket("udp4").unref();
    reservation.once("error", () => resolve(false));
    reservation.bind(port, "127.0.0.1", () => resolve(true));
  });
}

/** Whether a TCP port of the loopback address is free at this moment. */
export function canBind(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", () => resolve(false));
    probe.listen(port, "127.0.0.1", () => probe.close(() => resolve(true)));
  });
}
