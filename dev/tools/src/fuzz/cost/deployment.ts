/**
 * The processes that the cost search measures: a member with a filled store, a gRPC proxy, and the
 * relay of `etcdctl console`. The last two start when a case needs them.
 */

import { cpSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { GrpcSession, Member, type MemberOptions, ServerProcess, scratch, until } from "@etcd-ts/harness";
import type { Case } from "./case.ts";
import { Probe, type Reading } from "./probe.ts";
import { type Entrance, send } from "./send.ts";
import { fill, isIntact, logIn, type Tokens, watch } from "./store.ts";

export interface Cost extends Reading {
  /** The process that had the longest turn. */
  readonly process: string;
  readonly requestBytes: number;
  readonly hasSucceeded: boolean;
}

interface Measured extends Entrance {
  readonly name: "member" | "proxy" | "relay";
  readonly probe: Probe;
  readonly process: ServerProcess;
}

/** Neither flag changes a limit. Passwords are hashed on another thread. */
const FLAGS = ["--bcrypt-cost=4", "--auth-token-ttl=1000000"];
const FORGED_TOKEN = "abcdefghijklmnop.999999999";
/** A burst is cancelled after this much CPU time, but a turn is always measured to its end. */
const BURST_CPU_MS_MAX = 400;
/** A process that takes this long to end a turn is killed. */
const TURN_MS_MAX = 60_000;
/** Readings without progress, after which a call is taken to wait forever, like a watch. */
const IDLE_READINGS = 4;
const IDLE_TURNS = 4;
/** More than the interval of the database's commits, so that their cost is included. */
const THOROUGH_IDLE_TURNS = 120;

export class Deployment {
  restores = 0;
  private readonly program: string;
  private readonly directory = scratch();
  private readonly running = new Map<Measured["name"], Measured>();
  private client: { readonly session: GrpcSession; readonly tokens: Tokens } | undefined;

  /** `program` is the path of an `etcd` that has its `etcdctl` beside it. */
  constructor(program: string) {
    this.program = program;
  }

  async fill(): Promise<void> {
    const { url, process } = await this.startMember("filled");
    const session = new GrpcSession(url);
    await fill(session).finally(() => session.close());
    await process.stop();
    await this.stop();
  }

  /** The turn is infinite if a process has ended. `isThorough` also waits for delayed work. */
  async measure(it: Case, isThorough: boolean): Promise<Cost> {
    const { session, tokens } = this.client ?? (await this.restore());
    const member = this.running.get("member")!;
    const front = await this.frontOf(it, member);
    const measured = [...new Set([front, member])];
    const worst = { longestTurnMs: 0, cpuMs: 0, growthBytes: 0, process: member.name };
    const read = async (idleTurns: number) => {
      for (const { name, probe, process } of measured) {
        const timer = setTimeout(() => process.child.kill("SIGKILL"), TURN_MS_MAX);
        const { longestTurnMs = Infinity, cpuMs = 0, growthBytes = 0 } = (await probe.read(idleTurns)) ?? {};
        clearTimeout(timer);
        if (longestTurnMs > worst.longestTurnMs) Object.assign(worst, { longestTurnMs, process: name });
        worst.cpuMs += cpuMs;
        worst.growthBytes = Math.max(worst.growthBytes, growthBytes);
      }
    };
    for (const { probe } of measured) await probe.read(isThorough ? THOROUGH_IDLE_TURNS : 0);

    const token = { ...tokens, forged: FORGED_TOKEN, anonymous: undefined }[it.caller];
    const headers = { ...front.headers, ...(token && { authorization: token }) };
    const burst = send(it, { url: front.url, headers });
    for (let idle = 0; !burst.hasEnded && idle < IDLE_READINGS && worst.cpuMs < BURST_CPU_MS_MAX; ) {
      const { progress } = burst;
      await read(isThorough ? THOROUGH_IDLE_TURNS / IDLE_READINGS : IDLE_TURNS);
      idle = burst.progress === progress ? idle + 1 : 0;
    }
    burst.close();
    await read(isThorough ? THOROUGH_IDLE_TURNS : IDLE_TURNS);

    const mayHaveWritten = it.caller === "root" || it.caller === "restricted";
    // Queued work that outlasts its burst would be attributed to the following cases.
    const isSpoiled = worst.longestTurnMs === Infinity || worst.cpuMs > 3 * BURST_CPU_MS_MAX;
    if (isSpoiled || (mayHaveWritten && !(await isIntact(session, tokens)))) await this.stop();
    return { ...worst, requestBytes: burst.requestBytes, hasSucceeded: burst.hasSucceeded };
  }

  /** The next case starts new processes, on a copy of the filled store. */
  async stop(): Promise<void> {
    this.client?.session.close();
    this.client = undefined;
    for (const { process } of this.running.values()) await process.stop("SIGKILL");
    this.running.clear();
  }

  private async restore() {
    this.restores++;
    rmSync(join(this.directory, "copy"), { recursive: true, force: true });
    cpSync(join(this.directory, "filled"), join(this.directory, "copy"), { recursive: true });
    const { url, probe } = await this.startMember("copy");
    const session = new GrpcSession(url);
    this.client = { session, tokens: await logIn(session) };
    await watch(session, this.client.tokens);
    await probe.read(THOROUGH_IDLE_TURNS);
    return this.client;
  }

  private async frontOf({ route }: Case, member: Measured): Promise<Measured> {
    const endpoints = `--endpoints=${member.url}`;
    if (route === "relay") return this.running.get("relay") ?? this.startRelay(endpoints);
    if (!route.startsWith("proxy")) return member;
    return (
      this.running.get("proxy") ?? this.startServer("proxy", { proxy: "grpc-proxy", flags: [endpoints] })
    );
  }

  private startMember(directory: string): Promise<Measured> {
    return this.startServer("member", { dataDir: join(this.directory, directory), flags: FLAGS });
  }

  private async startServer(name: Measured["name"], options: Partial<MemberOptions>): Promise<Measured> {
    const probe = new Probe();
    const server = await Member.create({ program: this.program, env: probe.env, dataDir: "", ...options });
    await server.start();
    return this.add({ name, probe, process: server.process, url: server.clientUrl, headers: {} });
  }

  private async startRelay(endpoints: string): Promise<Measured> {
    const probe = new Probe();
    const etcdctl = join(dirname(this.program), "etcdctl");
    const process = new ServerProcess(etcdctl, ["console", endpoints], { env: probe.env });
    await process.logged("Open this link");
    await until(() => process.stdout.endsWith("\n"));
    const [page, token] = process.stdout.trim().split("#token=");
    const response = await fetch(`${page}api/session`, { headers: { "console-secret": token! } });
    const headers = { "console-secret": JSON.parse(await response.text()).secret };
    return this.add({ name: "relay", probe, process, url: `${page}api`, headers });
  }

  private add(measured: Measured): Measured {
    this.running.set(measured.name, measured);
    return measured;
  }
}
