/**
 * A server process, ours or upstream's: the one launcher of all tests and tools. By default it has
 * free loopback ports and a temporary data directory. It is stopped by its process ID.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

const READY_LINE = "ready to serve client requests";
const PROXY_READY_LINES = { gateway: "ready to proxy client requests", "grpc-proxy": "started gRPC proxy" };
/**
 * Starts can take very long on a busy machine. If a start fails, its process ends, and this is
 * noticed at once.
 */
const READY_TIMEOUT_MS = 300_000;
const POLL_INTERVAL_MS = 50;
const STOP_TIMEOUT_MS = 60_000;
const LOG_TAIL_CHARS = 1_000_000;

export interface MemberOptions {
  readonly program: string;
  /** Starts this proxy on the client URL, instead of a member. */
  readonly proxy?: keyof typeof PROXY_READY_LINES;
  /** Default: `m1`. */
  readonly name?: string;
  /** The user of the process. Only root can set it. */
  readonly uid?: number;
  /** Flags in addition to name, directory and addresses. */
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The directory in which the process starts. */
  readonly cwd?: string;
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
  /** A file to which the log of every start is appended. `log` then keeps only its tail. */
  readonly logFile?: string;
  /** Starts the process in its own process group, out of the reach of Ctrl-C. */
  readonly detached?: boolean;
}

/** How a process ended: with the exit code `code`, or by the signal `signal`. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export class Member {
  readonly dataDir: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly name: string;
  /** The value of `--initial-cluster`. Default: only this member. Empty omits the flag. */
  initialCluster: string;
  /** Flags in addition to name, directory and addresses. The next start uses them. */
  readonly flags: string[];
  /** Everything that the current process has written to its standard error. */
  log = "";
  private readonly options: MemberOptions;
  private child: ChildProcess | undefined;
  private exit: Promise<Exit> | undefined;

  private constructor(options: MemberOptions, ports: readonly [number, number]) {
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

  get isRunning(): boolean {
    return this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  /** The process id. The member must be running. */
  get pid(): number {
    const pid = this.child?.pid;
    if (pid === undefined) throw new Error("the member is not running");
    return pid;
  }

  /**
   * Starts the process and waits until it serves clients. Throws with its log if it does not.
   * `program` can be another program than before.
   */
  async start(program = this.options.program): Promise<void> {
    this.launch(program);
    await this.logged(this.options.proxy ? PROXY_READY_LINES[this.options.proxy] : READY_LINE);
  }

  /** Starts the process without waiting. */
  launch(program = this.options.program): void {
    this.log = "";
    const env = { PATH: process.env.PATH ?? "", ...this.options.env };
    const { uid, cwd, detached, logFile, wrapper = [] } = this.options;
    const user = uid === undefined ? {} : { uid, gid: uid };
    const [command, ...args] = [...wrapper, program, ...this.args];
    const child = spawn(command!, args, { env, cwd, detached, ...user, stdio: ["ignore", "ignore", "pipe"] });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.log += text;
      if (logFile === undefined) return;
      appendFileSync(logFile, text);
      if (this.log.length > 2 * LOG_TAIL_CHARS) this.log = this.log.slice(-LOG_TAIL_CHARS);
    });
    this.exit = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code, signal) => resolve({ code, signal }));
    });
    this.child = child;
  }

  /** Resolves when the log contains the text. */
  async logged(text: string): Promise<void> {
    const child = this.child;
    if (child?.stderr == null || this.exit === undefined) throw new Error("the member is not running");
    const limit = AbortSignal.timeout(READY_TIMEOUT_MS);
    let ended = false;
    const end = this.exit.then(() => {
      ended = true;
    });
    while (!this.log.includes(text)) {
      if (ended) throw new Error(`the process ended without logging "${text}":\n${this.log}`);
      if (limit.aborted) throw new Error(`"${text}" was not logged in ${READY_TIMEOUT_MS} ms:\n${this.log}`);
      // After the limit, the next round throws.
      const data = once(child.stderr, "data", { signal: limit }).catch(() => {});
      await Promise.race([data, end]);
    }
  }

  /** Resolves when the member serves clients. For members whose log goes elsewhere. */
  async served(): Promise<void> {
    const end = this.ended().then(() => {
      throw new Error(`the process ended without serving clients:\n${this.log}`);
    });
    end.catch(() => {}); // it may end later
    for (;;) {
      const response = fetch(`${this.clientUrl}/health`).catch(() => undefined);
      if ((await Promise.race([response, end]))?.ok) return;
      await Promise.race([pause(POLL_INTERVAL_MS), end]);
    }
  }

  /**
   * Sends the signal and waits for the end. If the process does not end, it is killed, and an error
   * is thrown.
   */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<Exit> {
    const child = this.child;
    if (child === undefined || this.exit === undefined) throw new Error("the member is not running");
    child.kill(signal);
    let obeyed = true;
    const last = setTimeout(() => {
      obeyed = false;
      child.kill("SIGKILL");
    }, STOP_TIMEOUT_MS);
    const exit = await this.exit;
    clearTimeout(last);
    this.child = undefined;
    if (!obeyed)
      throw new Error(`the process did not end within ${STOP_TIMEOUT_MS} ms of ${signal}:\n${this.log}`);
    return exit;
  }

  /** Waits until the process ends by itself. */
  async ended(): Promise<Exit> {
    if (this.exit === undefined) throw new Error("the member was never started");
    return this.exit;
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
    if ((await reserve(port)) && (await canBind(port))) return port;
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
