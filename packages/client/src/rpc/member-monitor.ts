/**
 * The rule for leaving a member, for the client library, etcdctl, the console and the gRPC proxy.
 *
 * A connection is probed periodically while a call is open on it, and when a call fails or is slow.
 * If the probe fails, the other endpoints are probed, and then a new connection to the same
 * endpoint, which may be a name or a load balancer. Calls and streams move only if one of these
 * serves its probe and the old connection then fails a second one.
 *
 * So nothing moves while the whole cluster is slow or has no leader. The probes then get more time,
 * and new connections become rare. They also get more time after repeated moves, which mean that
 * latency varies at every member.
 */

import type { ResponseHeader } from "@etcd-ts/proto";
import { backoffMs, noop, nowMs, onAbort, sleep } from "../runtime/timers.ts";
import type { EndpointPool } from "./endpoint-pool.ts";
import type { Link } from "./link.ts";
import { LinkProbe, type Verdict } from "./link-probe.ts";

export const PROBE_INTERVAL_MS = 5000;
/** These are in probe intervals. */
const TICK = 0.1;
const TIMEOUT_MIN = 0.2;
const RECONNECT_PAUSE_MAX = 2;
const MOVES_REMEMBERED = 12;
/** A probe may take this many times as long as the last one that was served. */
const LATENCY_FACTOR = 4;
/** A connection that receives this much during a probe is not frozen. */
const BUSY_BYTES = 4096;

interface MonitoredClient {
  readonly pool: EndpointPool;
  readonly token: string | undefined;
  readonly closed: AbortSignal;
  logIn(): Promise<void>;
}

interface Health {
  readonly probe: LinkProbe;
  /** When the last check began. */
  checkedMs: number;
  /** When a probe last succeeded. */
  servedMs: number;
  isChecking: boolean;
  /** Whether the last probe failed. */
  isSick: boolean;
  /** The new connections that were no better. */
  reconnects: number;
  reconnectAtMs: number;
}

export class MemberMonitor {
  private readonly client: MonitoredClient;
  private readonly intervalMs: number;
  private readonly timeoutMsMin: number;
  private readonly healths = new WeakMap<Link, Health>();
  private timeoutMs: number;
  /** When calls have recently left a member that was too slow. */
  private movesMs: number[] = [];
  private isRunning = false;
  private onHealthy: ((endpoints: readonly string[]) => void) | undefined;

  constructor(client: MonitoredClient, intervalMs = PROBE_INTERVAL_MS) {
    this.client = client;
    this.intervalMs = intervalMs;
    this.timeoutMsMin = intervalMs * TIMEOUT_MIN;
    this.timeoutMs = this.timeoutMsMin;
  }

  /** Starts monitoring, which stops by itself when no call is open. */
  wake(): void {
    if (!this.isRunning) void this.run();
  }

  /**
   * For a client that spreads its calls over several endpoints: probes each of them five times in
   * an interval, and reports after every probe which ones have served their last.
   */
  probeAll(onHealthy: (endpoints: readonly string[]) => void): void {
    this.onHealthy = onHealthy;
    this.wake();
  }

  /** See {@link LinkProbe.header}. */
  headerAt(endpoint: string): ResponseHeader | undefined {
    const { pool } = this.client;
    return pool.endpoints.includes(endpoint) ? this.healthOf(pool.link(endpoint)).probe.header : undefined;
  }

  private async run(): Promise<void> {
    const { pool, closed } = this.client;
    this.isRunning = true;
    do {
      await sleep(this.intervalMs * TICK, closed);
      if (closed.aborted) return;
      if (this.probesAll) for (const endpoint of pool.endpoints) pool.link(endpoint);
      for (const link of pool.links) {
        link.moveExcessStreams();
        if (this.isDue(link)) void this.check(link);
      }
    } while (this.onHealthy || pool.links.some(({ calls, isSuspect }) => calls.size > 0 || isSuspect));
    this.isRunning = false;
  }

  private get probesAll(): boolean {
    return this.onHealthy !== undefined && this.client.pool.endpoints.length > 1;
  }

  private isDue(link: Link): boolean {
    const { checkedMs, isChecking, isSick } = this.healthOf(link);
    const now = nowMs();
    if (isChecking || now - checkedMs < this.timeoutMsMin) return false;
    const isActive = this.client.pool.isActive(link);
    if (!isActive && !link.hasMovableCalls) return false;
    if (link.isSuspect || (this.probesAll && isActive)) return true;
    for (const { kind, startMs } of link.calls) {
      if (kind === "pinned") continue;
      if (isSick || now - Math.max(checkedMs, startMs) >= this.intervalMs) return true;
      if (kind !== "stream" && startMs > checkedMs && now - startMs >= this.timeoutMs) return true;
    }
    return false;
  }

  private async check(link: Link): Promise<void> {
    const { pool } = this.client;
    const health = this.healthOf(link);
    health.isChecking = true;
    health.checkedMs = nowMs();
    link.isSuspect = false;
    if (pool.isActive(link) || pool.endpoints.includes(link.endpoint)) {
      const verdict = await this.probe(link);
      const isBetter =
        health.isSick && ((await this.tryOthers(link)) || (await this.tryAgain(link, verdict)));
      const servesNow = (other: Link) => this.healthOf(other).servedMs >= health.checkedMs;
      if (verdict === "timeout" && !isBetter && !pool.links.some(servesNow)) {
        if (this.timeoutMs === this.intervalMs) await this.maybeLogIn(link);
        this.timeoutMs = Math.min(2 * this.timeoutMs, this.intervalMs);
      }
    } else if (link.hasMovableCalls && (await this.findOther(link))) link.moveCalls(); // it was removed
    health.isChecking = false;
  }

  /**
   * An upstream member holds a call until it has applied the raft index in its token. A restored
   * cluster may never reach that index, and rejects nothing that would cause a login.
   */
  private async maybeLogIn(link: Link): Promise<void> {
    const { client } = this;
    if (!client.token || client.closed.aborted) return;
    if ((await new LinkProbe(link).run(undefined, this.timeoutMsMin)) === "served")
      client.logIn().catch(noop);
  }

  /** Returns true if another endpoint has served a probe. */
  private async tryOthers(link: Link): Promise<boolean> {
    const { pool } = this.client;
    if (link.endpoint !== pool.current && !link.hasMovableCalls) return false;
    const other = await this.findOther(link);
    if (other === undefined) return false;
    if (await this.failsAgain(link)) {
      pool.select(other.endpoint);
      link.moveCalls();
    }
    return true;
  }

  /** Prefers the link that calls use, so that streams follow them. */
  private async findOther(link: Link): Promise<Link | undefined> {
    const { pool, closed } = this.client;
    for (const endpoints of [[pool.current], pool.endpoints.filter((it) => it !== pool.current)]) {
      if (closed.aborted) return undefined;
      const others = endpoints.map((endpoint) => pool.link(endpoint)).filter((other) => other !== link);
      const probes = others.map(async (other) =>
        (await this.probe(other)) === "served" ? other : Promise.reject(),
      );
      const served = await Promise.any(probes).catch(() => undefined);
      if (served !== undefined) return served;
    }
    return undefined;
  }

  /** Tries a new connection to the same endpoint. Returns true if it has replaced the link. */
  private async tryAgain(link: Link, verdict: Verdict): Promise<boolean> {
    const { pool, closed } = this.client;
    const health = this.healthOf(link);
    // A channel that cannot connect keeps trying by itself.
    if (verdict === "unreachable" || nowMs() < health.reconnectAtMs || closed.aborted) return false;
    // A round-robin balancer can choose the same member every time, but not for two at once.
    // If that has not helped twice, the whole cluster is probably sick.
    const count = health.reconnects === 1 || health.reconnects === 2 ? 2 : 1;
    const candidates = Array.from({ length: count }, () => pool.another(link) ?? []).flat();
    if (candidates.length === 0) return false;
    const closeAllBut = (kept?: Link) => candidates.filter((it) => it !== kept).map((it) => it.close());
    const unsubscribe = onAbort(closed, () => closeAllBut());
    const probes = candidates.map(async (it) => [it, await this.probe(it)] as const);
    const served = probes.map(async (it) => ((await it)[1] === "served" ? it : Promise.reject()));
    const [fresh, freshVerdict] = await Promise.any(served).catch(() => probes[0]!);
    closeAllBut(fresh);
    // Without a quorum, a live connection is still better than a dead one: it serves local reads.
    const isBetter =
      freshVerdict === "served"
        ? await this.failsAgain(link)
        : freshVerdict === "rejected" && verdict === "timeout" && (await this.echo(link)) === "silent";
    unsubscribe();
    if (isBetter && !closed.aborted) {
      pool.activate(fresh);
      if (freshVerdict === "served" && link.hasMovableCalls) pool.select(fresh.endpoint);
      link.moveCalls();
      return true;
    }
    fresh.close();
    const pauseMsMax = this.intervalMs * RECONNECT_PAUSE_MAX;
    health.reconnectAtMs = nowMs() + backoffMs(health.reconnects++, this.timeoutMsMin, pauseMsMax);
    return false;
  }

  /**
   * On a slow network, a probe can wait behind a large response, which a move would only restart.
   */
  private async failsAgain(link: Link): Promise<boolean> {
    const [verdict, echo] = await Promise.all([this.probe(link), this.echo(link)]);
    if (verdict !== "timeout") return this.healthOf(link).isSick;
    if (echo !== "busy") this.movesMs.push(nowMs());
    return echo !== "busy";
  }

  private async echo(link: Link): Promise<"responds" | "busy" | "silent"> {
    if (this.client.closed.aborted) return "silent";
    const before = link.channel.bytesReceived ?? 0;
    if (await this.healthOf(link).probe.responds(this.timeoutMs)) return "responds";
    return (link.channel.bytesReceived ?? 0) - before >= BUSY_BYTES ? "busy" : "silent";
  }

  private async probe(link: Link): Promise<Verdict> {
    const { pool, token, closed } = this.client;
    if (closed.aborted) return "unknown";
    const health = this.healthOf(link);
    const startMs = nowMs();
    const verdict = await health.probe.run(token, this.timeoutMs);
    health.isSick = verdict !== "served" && verdict !== "unknown";
    if (verdict !== "unknown") link.hasFailed = health.isSick;
    if (verdict === "served") {
      health.servedMs = nowMs();
      health.reconnects = 0;
      this.movesMs = this.movesMs.filter((atMs) => startMs - atMs < this.intervalMs * MOVES_REMEMBERED);
      const floorMs = this.timeoutMsMin * Math.max(1, this.movesMs.length);
      const timeoutMs = LATENCY_FACTOR * (health.servedMs - startMs);
      this.timeoutMs = Math.min(Math.max(timeoutMs, floorMs), this.intervalMs);
    }
    if (this.probesAll && !closed.aborted)
      this.onHealthy?.(pool.endpoints.filter((endpoint) => !this.healthOf(pool.link(endpoint)).isSick));
    return verdict;
  }

  private healthOf(link: Link): Health {
    let health = this.healths.get(link);
    if (health === undefined) {
      const never = Number.NEGATIVE_INFINITY;
      health = {
        probe: new LinkProbe(link),
        checkedMs: never,
        servedMs: never,
        isChecking: false,
        isSick: false,
        reconnects: 0,
        reconnectAtMs: never,
      };
      this.healths.set(link, health);
    }
    return health;
  }
}
