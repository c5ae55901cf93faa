/**
 * The processes that the cost search measures: a leader and a follower with a filled store, a gRPC
 * proxy, and the relay of `etcdctl console`. The last two start when a case needs them.
 */

import { cpSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { Cluster, GrpcSession, Member, ServerProcess, scratch, until } from "@etcd-ts/harness";
import { type Case, ROUTES } from "./case.ts";
import { Probe, type Reading } from "./probe.ts";
import { type Entrance, send } from "./send.ts";
import { fill, isIntact, isLeader, logIn, type Tokens, watch } from "./store.ts";

export interface Cost extends Omit<Reading, "isIdle"> {
  /** The process that had the longest turn. */
  readonly process: string;
  readonly requestBytes: number;
  /** The cases that got a response other than an error. */
  readonly succeeded: readonly Case[];
}

interface Measured extends Entrance {
  readonly name: "member" | "follower" | "proxy" | "relay";
  readonly probe: Probe;
  readonly process: ServerProcess;
}

/** No flag changes a limit. Passwords are hashed, and files synced, on other threads. */
const FLAGS = ["--bcrypt-cost=4", "--auth-token-ttl=1000000", "--console", "--unsafe-no-fsync"];
/** A member's console relays only these. It passes the others to its own gateway. */
const RELAYED_BY_MEMBERS = /\/(Status|Defragment|MoveLeader|MemberList)$/;
const FORGED_TOKEN = "abcdefghijklmnop.999999999";
/** A burst is cancelled after this much CPU time, but a turn is always measured to its end. */
const BURST_CPU_MS_MAX = 400;
/** A process that takes this long to end a turn is killed. */
const TURN_MS_MAX = 60_000;
/** Readings without progress, after which a call is taken to wait forever, like a watch. */
const IDLE_READINGS = 4;
const IDLE_READINGS_BEFORE_RESPONSE = 20;
/** Readings after a burst, in which the processes must finish its work. */
const DRAIN_READINGS = 20;
const IDLE_TURNS = 3;
/** More than the interval of the database's commits, so that their cost is included. */
const THOROUGH_IDLE_TURNS = 120;

export class Deployment {
  restores = 0;
  private readonly directory = scratch();
  private readonly running = new Map<Measured["name"], Measured>();
  private readonly members: { readonly server: Member; readonly probe: Probe }[] = [];
  private client: { readonly session: GrpcSession; readonly tokens: Tokens } | undefined;

  /** `program` is the path of an `etcd` that has its `etcdctl` beside it. */
  constructor(private readonly program: string) {}

  async fill(): Promise<void> {
    const probes = [new Probe(), new Probe()];
    const cluster = await Cluster.of(
      probes.map(({ env }, i) => {
        return {
          program: this.program,
          env,
          dataDir: join(this.directory, "data", `m${i + 1}`),
          flags: FLAGS,
        };
      }),
    );
    const servers = cluster.members;
    this.members.push(...servers.map((server, i) => ({ server, probe: probes[i]! })));
    await cluster.start();
    const session = new GrpcSession(servers[0]!.clientUrl);
    await fill(session).finally(() => session.close());
    await Promise.all(servers.map((it) => it.stop()));
    cpSync(join(this.directory, "data"), join(this.directory, "filled"), { recursive: true });
  }

  /**
   * Sends the cases at the same time. The turn is infinite if a process has ended. `isThorough`
   * also waits for delayed work. Only a single case is followed by a check of the store.
   */
  async measure(cases: readonly Case[], isThorough: boolean): Promise<Cost> {
    const { tokens } = await this.ready();
    const measured = new Set([this.running.get("member")!, this.running.get("follower")!]);
    for (const it of cases) measured.add(await this.frontOf(it));
    const worst = { longestTurnMs: 0, cpuMs: 0, growthBytes: 0, process: "member" };
    const readOne = async ({ name, probe, process }: Measured, idleTurns: number) => {
      const timer = setTimeout(() => process.child.kill("SIGKILL"), TURN_MS_MAX);
      const {
        longestTurnMs = Infinity,
        cpuMs = 0,
        growthBytes = 0,
        isIdle,
      } = (await probe.read(idleTurns)) ?? {};
      clearTimeout(timer);
      if (longestTurnMs > worst.longestTurnMs) Object.assign(worst, { longestTurnMs, process: name });
      worst.cpuMs += cpuMs;
      worst.growthBytes = Math.max(worst.growthBytes, growthBytes);
      return isIdle;
    };
    const read = async (idleTurns: number) =>
      (await Promise.all([...measured].map((it) => readOne(it, idleTurns)))).every(Boolean);
    await Promise.all([...measured].map(({ probe }) => probe.read(isThorough ? THOROUGH_IDLE_TURNS : 0)));

    const bursts = cases.map((it) => send(it, this.entranceOf(it, tokens)));
    const progress = () => bursts.reduce((sum, it) => sum + it.progress, 0);
    const isAwaited = (idle: number) =>
      bursts.some(
        (it) => !it.hasEnded && idle < (it.hasResponse ? IDLE_READINGS : IDLE_READINGS_BEFORE_RESPONSE),
      );
    for (let idle = 0; isAwaited(idle) && worst.cpuMs < BURST_CPU_MS_MAX * cases.length; ) {
      const before = progress();
      await read(isThorough ? THOROUGH_IDLE_TURNS / IDLE_READINGS : IDLE_TURNS);
      idle = progress() === before ? idle + 1 : 0;
    }
    for (const burst of bursts) burst.close();
    if (isThorough) await read(THOROUGH_IDLE_TURNS);
    let isIdle = false;
    for (let i = 0; i < DRAIN_READINGS && !isIdle && worst.longestTurnMs < Infinity; i++)
      isIdle = await read(IDLE_TURNS);

    const mayHaveWritten = cases.some(({ caller }) => caller === "root" || caller === "restricted");
    const mayHaveElected = worst.cpuMs > BURST_CPU_MS_MAX;
    // Queued work that outlasts its burst would be attributed to the following cases.
    if (!isIdle) await this.stop();
    else if (cases.length === 1 && (mayHaveWritten || mayHaveElected)) await this.stopIfDamaged();
    const requestBytes = bursts.reduce((sum, it) => sum + it.requestBytes, 0);
    return { ...worst, requestBytes, succeeded: cases.filter((_, i) => bursts[i]!.hasSucceeded) };
  }

  /** Starts the members unless they are running. */
  async ready() {
    return this.client ?? this.restore();
  }

  async stopIfDamaged(): Promise<void> {
    if (this.client && !(await isIntact(this.client.session, this.client.tokens))) await this.stop();
  }

  /** The next case starts new processes, on a copy of the filled store. */
  async stop(): Promise<void> {
    this.client?.session.close();
    this.client = undefined;
    await Promise.all(this.members.map(({ server }) => server.end()));
    for (const { process } of this.running.values()) await process.stop("SIGKILL");
    this.running.clear();
  }

  private async restore() {
    this.restores++;
    rmSync(join(this.directory, "data"), { recursive: true, force: true });
    cpSync(join(this.directory, "filled"), join(this.directory, "data"), { recursive: true });
    for (const { probe } of this.members) probe.reset();
    await Promise.all(this.members.map(({ server }) => server.start()));
    const first = new GrpcSession(this.members[0]!.server.clientUrl);
    const tokens = await logIn(first);
    const members = (await isLeader(first, tokens)) ? this.members : this.members.toReversed();
    first.close();
    for (const [i, { server, probe }] of members.entries()) {
      this.add({
        name: i === 0 ? "member" : "follower",
        probe,
        process: server.process,
        url: server.clientUrl,
        headers: {},
      });
    }
    this.client = { session: new GrpcSession(members[0]!.server.clientUrl), tokens };
    await watch(this.client.session, tokens);
    await members[0]!.probe.read(THOROUGH_IDLE_TURNS);
    return this.client;
  }

  private async frontOf({ route }: Case): Promise<Measured> {
    const [name] = ROUTES[route];
    const endpoints = `--endpoints=${this.running.get("member")!.url}`;
    return (
      this.running.get(name) ?? (name === "relay" ? this.startRelay(endpoints) : this.startProxy(endpoints))
    );
  }

  private entranceOf({ route, path, caller }: Case, tokens: Tokens): Entrance {
    const front = this.running.get(ROUTES[route][0])!;
    const token = { ...tokens, forged: FORGED_TOKEN, anonymous: undefined }[caller];
    const headers: Record<string, string> = { ...front.headers, ...(token && { authorization: token }) };
    if (route !== "member-relay") return { url: front.url, headers };
    if (RELAYED_BY_MEMBERS.test(path)) headers["grpc-metadata-member"] = this.running.get("member")!.url;
    return { url: `${front.url}/console/api`, headers };
  }

  private async startProxy(endpoints: string): Promise<Measured> {
    const probe = new Probe();
    const options = { program: this.program, env: probe.env, dataDir: "", flags: [endpoints] };
    const { process, clientUrl } = await (await Member.create({ ...options, proxy: "grpc-proxy" })).start();
    return this.add({ name: "proxy", probe, process, url: clientUrl, headers: {} });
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
