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
 *
 * Watches and lock waiters learn the cluster's revision from these probes, and retries learn from
 * them that a quorum is back. So the traffic of an idle client does not depend on what it holds.
 */

import type { ResponseHeader } from "@etcd-ts/proto";
import { backoffMs, noop, nowMs, onAbort, sleep, waitFor } from "../runtime/timers.ts";
import type { EndpointPool } from "./endpoint-pool.ts";
import type { Link } from "./link.ts";
import { type HeaderRequest, LinkProbe, type Verdict } from "./link-probe.ts";
import { QuorumOutage } from "./quorum-outage.ts";

const PROBE_INTERVAL_MS = 5000;
/** The following durations are multiples of the probe interval. */
const TICK = 0.1;
const TIMEOUT_MIN = 0.2;
const RECONNECT_PAUSE_MAX = 2;
const LEADERLESS_RECONNECT_PAUSE_MAX = 24;
const MOVES_REMEMBERED = 12;
const SHARING_PAUSE_MIN = 0.5;
const SHARING_WAIT_MAX = 1.5;
/** This many endpoints are probably the members themselves, and not load balancers. */
const MEMBER_LIST_LENGTH_MIN = 3;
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

/** A linearizable read, which began at `startMs` on the monotonic clock. */
export interface SharedRead {
  readonly startMs: number;
  readonly header: ResponseHeader;
}

interface Health {
  readonly probe: LinkProbe;
  /** When the last check began. */
  checkedMs: number;
  /** When a probe last succeeded. */
  servedMs: number;
  isChecking: boolean;
  /** Whether the last probe failed. */
  isUnhealthy: boolean;
  /** How many new connections were no better. */
  reconnects: number;
  reconnectAtMs: number;
}

export class MemberMonitor {
  readonly intervalMs: number;
  readonly outage: QuorumOutage;
  private readonly client: MonitoredClient;
  private readonly timeoutMsMin: number;
  private readonly healths = new WeakMap<Link, Health>();
  /** The callers that wait for the next read, each with a key that it has permission to read. */
  private readonly readers = new Map<(read: SharedRead) => void, Uint8Array>();
  private sharedMs = Number.NEGATIVE_INFINITY;
  private timeoutMs: number;
  /** When calls have recently left a member that was too slow. */
  private movesMs: number[] = [];
  private isRunning = false;
  private onHealthy: ((endpoints: readonly string[]) => void) | undefined;

  constructor(client: MonitoredClient, intervalMs = PROBE_INTERVAL_MS) {
    this.client = client;
    this.intervalMs = intervalMs;
    this.outage = new QuorumOutage(intervalMs, client.closed, () => this.wake());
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

  /**
   * Waits for the next probe, which reads `key` or that of another caller. Returns undefined if
   * none succeeds in time, as after a token has expired. The caller must then read for itself.
   */
  async nextRead(key: Uint8Array, signal: AbortSignal): Promise<SharedRead | undefined> {
    let reader!: (read: SharedRead) => void;
    const read = new Promise<SharedRead>((resolve) => {
      reader = resolve;
    });
    this.readers.set(reader, key);
    const isServed = await waitFor(read, this.intervalMs * SHARING_WAIT_MAX, signal, this.client.closed);
    this.readers.delete(reader);
    if (isServed) return read;
    await this.outage.waitForEnd(signal);
    return undefined;
  }

  /** See {@link LinkProbe.isDirect}. */
  isDirect(endpoint: string): boolean {
    return this.client.pool.links.some((it) => it.endpoint === endpoint && this.healthOf(it).probe.isDirect);
  }

  private async run(): Promise<void> {
    const { pool, closed } = this.client;
    this.isRunning = true;
    do {
      await sleep(this.intervalMs * TICK, closed);
      if (closed.aborted) return;
      if (this.probesAll) for (const endpoint of pool.endpoints) pool.link(endpoint);
      if (this.outage.hasWaiters) pool.suspect(this.outage.endpoint);
      // A proxy does not pause, because it probes for all of its clients.
      const isPaused = this.onHealthy === undefined && this.outage.pausesProbes();
      for (const link of pool.links) {
        link.moveExcessStreams();
        if (!isPaused && this.isDue(link)) void this.check(link);
      }
    } while (this.onHealthy || this.outage.hasWaiters || pool.links.some(isInUse));
    this.isRunning = false;
  }

  private get probesAll(): boolean {
    return this.onHealthy !== undefined && this.client.pool.endpoints.length > 1;
  }

  private isDue(link: Link): boolean {
    const { checkedMs, isChecking, isUnhealthy } = this.healthOf(link);
    const now = nowMs();
    if (isChecking || now - checkedMs < this.timeoutMsMin) return false;
    const isActive = this.client.pool.isActive(link);
    if (!isActive && !link.hasMovableCalls) return false;
    if (link.isSuspect || (this.probesAll && isActive)) return true;
    for (const { kind, startMs } of link.calls) {
      if (kind === "pinned") continue;
      if (isUnhealthy || now - Math.max(checkedMs, startMs) >= this.intervalMs) return true;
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
      let hasAlternative = false;
      if (health.isUnhealthy) {
        const failover = this.failOver(link);
        // Unreachable endpoints must not delay the probe that finds this member's new leader.
        if (verdict !== "rejected" || !this.outage.isOngoing) hasAlternative = await failover;
        if (!hasAlternative) hasAlternative = await this.reconnect(link, verdict);
      }
      const servesNow = (other: Link) => this.healthOf(other).servedMs >= health.checkedMs;
      if (verdict === "timeout" && !hasAlternative && !pool.links.some(servesNow)) {
        if (this.timeoutMs === this.intervalMs) await this.maybeLogIn(link);
        this.timeoutMs = Math.min(2 * this.timeoutMs, this.intervalMs);
      }
    } else if (link.hasMovableCalls) {
      // The endpoint was removed from the pool.
      const other = await this.findOther(link);
      if (other) link.moveCalls();
    }
    health.isChecking = false;
  }

  /**
   * An upstream member holds a call until it has applied the raft index in its token. A restored
   * cluster may never reach that index, and rejects nothing that would cause a login.
   */
  private async maybeLogIn(link: Link): Promise<void> {
    if (!this.client.token || this.client.closed.aborted) return;
    const anonymous = await new LinkProbe(link).run(undefined, this.timeoutMsMin);
    if (anonymous === "served") this.client.logIn().catch(noop);
  }

  /** Returns true if another endpoint has served a probe. Calls move if the link fails again. */
  private async failOver(link: Link): Promise<boolean> {
    const { pool } = this.client;
    if (link.endpoint !== pool.current && !link.hasMovableCalls && !this.outage.isOngoing) return false;
    const other = await this.findOther(link);
    if (other === undefined) return false;
    const hasFailedAgain = await this.failsAgain(link);
    if (hasFailedAgain) {
      pool.select(other.endpoint);
      link.moveCalls();
    }
    return true;
  }

  /**
   * Finds another link that serves a probe. It tries the current endpoint first, so that streams go
   * where the calls are.
   */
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

  /** Probes a new connection to the same endpoint. Returns true if it has replaced the link. */
  private async reconnect(link: Link, verdict: Verdict): Promise<boolean> {
    const { pool, closed } = this.client;
    const health = this.healthOf(link);
    // A channel that cannot connect keeps trying by itself.
    if (verdict === "unreachable" || nowMs() < health.reconnectAtMs || closed.aborted) return false;
    const isLeaderless = verdict === "rejected";
    const pauseMsMax =
      this.intervalMs * (isLeaderless ? LEADERLESS_RECONNECT_PAUSE_MAX : RECONNECT_PAUSE_MAX);
    // With TLS, each new connection would be a handshake at one of the last members.
    const isFutile = isLeaderless && pool.endpoints.length >= MEMBER_LIST_LENGTH_MIN;
    if (isFutile && this.outage.durationMs < backoffMs(0, pauseMsMax, pauseMsMax)) return false;
    // A round-robin balancer can choose the same member every time, but not for two at once.
    // If that has not helped twice, the whole cluster is probably unhealthy.
    const opensTwo = !isFutile && (health.reconnects === 1 || health.reconnects === 2);
    const candidates = (opensTwo ? [link, link] : [link]).flatMap((it) => pool.another(it) ?? []);
    if (candidates.length === 0) return false;
    const closeAllBut = (kept?: Link) => candidates.filter((it) => it !== kept).map((it) => it.close());
    const unsubscribe = onAbort(closed, () => closeAllBut());
    const probes = candidates.map(async (it) => [it, await this.probe(it)] as const);
    const served = probes.map(async (it) => ((await it)[1] === "served" ? it : Promise.reject()));
    const [fresh, freshVerdict] = await Promise.any(served).catch(() => probes[0]!);
    closeAllBut(fresh);
    let isBetter = false;
    if (freshVerdict === "served") isBetter = await this.failsAgain(link);
    // Without a quorum, a live connection is still better than a dead one: it serves local reads.
    else if (freshVerdict === "rejected" && verdict === "timeout")
      isBetter = (await this.echo(link)) === "silent";
    unsubscribe();
    if (isBetter && !closed.aborted) {
      pool.activate(fresh);
      if (freshVerdict === "served" && link.hasMovableCalls) pool.select(fresh.endpoint);
      link.moveCalls();
      return true;
    }
    fresh.close();
    const pauseMsMin = isFutile ? pauseMsMax : this.timeoutMsMin;
    health.reconnectAtMs = nowMs() + backoffMs(health.reconnects, pauseMsMin, pauseMsMax);
    health.reconnects++;
    return false;
  }

  /**
   * Probes the link a second time. A timeout does not count while the link is receiving data: on a
   * slow network, a probe can wait behind a large response, which a move would only restart.
   */
  private async failsAgain(link: Link): Promise<boolean> {
    const [verdict, echo] = await Promise.all([this.probe(link), this.echo(link)]);
    if (verdict !== "timeout") return this.healthOf(link).isUnhealthy;
    if (echo === "busy") return false;
    this.movesMs.push(nowMs());
    return true;
  }

  private async echo(link: Link): Promise<"responds" | "busy" | "silent"> {
    if (this.client.closed.aborted) return "silent";
    const received = () => link.channel.bytesReceived ?? 0;
    const before = received();
    const responds = await this.healthOf(link).probe.responds(this.timeoutMs);
    if (responds) return "responds";
    return received() - before >= BUSY_BYTES ? "busy" : "silent";
  }

  private async probe(link: Link): Promise<Verdict> {
    const { pool, token, closed } = this.client;
    if (closed.aborted) return "unknown";
    const health = this.healthOf(link);
    const startMs = nowMs();
    const verdict = await health.probe.run(token, this.timeoutMs, this.headerRequest(startMs));
    health.isUnhealthy = verdict !== "served" && verdict !== "unknown";
    if (verdict !== "unknown") link.hasFailed = health.isUnhealthy;
    if (verdict === "rejected") this.outage.onRejected(link.endpoint);
    if (verdict === "served") {
      this.outage.onServed();
      health.servedMs = nowMs();
      health.reconnects = 0;
      health.reconnectAtMs = Math.min(health.reconnectAtMs, startMs + this.intervalMs);
      this.movesMs = this.movesMs.filter((atMs) => startMs - atMs < this.intervalMs * MOVES_REMEMBERED);
      const floorMs = this.timeoutMsMin * Math.max(1, this.movesMs.length);
      const timeoutMs = LATENCY_FACTOR * (health.servedMs - startMs);
      this.timeoutMs = Math.min(Math.max(timeoutMs, floorMs), this.intervalMs);
    }
    if (this.probesAll && !closed.aborted)
      this.onHealthy?.(pool.endpoints.filter((endpoint) => !this.healthOf(pool.link(endpoint)).isUnhealthy));
    return verdict;
  }

  private headerRequest(startMs: number): HeaderRequest | undefined {
    const keys = [...this.readers.values()];
    // A fixed choice could be a key whose permission has been revoked.
    const key = keys[Math.floor(Math.random() * keys.length)];
    const onHeader = (header: ResponseHeader) => {
      if (startMs - this.sharedMs < this.intervalMs * SHARING_PAUSE_MIN) return;
      this.sharedMs = startMs;
      for (const reader of this.readers.keys()) reader({ startMs, header });
    };
    return key && { key, onHeader };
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
        isUnhealthy: false,
        reconnects: 0,
        reconnectAtMs: never,
      };
      this.healths.set(link, health);
    }
    return health;
  }
}

function isInUse(link: Link): boolean {
  return link.calls.size > 0 || link.isSuspect;
}
