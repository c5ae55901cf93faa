/**
 * Requests the state of a peer every four seconds: for metrics, and for warnings about bad
 * connections and about clocks that differ.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import type { FailoverUrls } from "@etcd-ts/transport";
import { hexId } from "./local-member.ts";
import type { PeerClient } from "./peer-client.ts";
import type { PeerCounters } from "./peer-events.ts";

const INTERVAL_MS = 4000;
const CLOCK_DIFFERENCE_MAX_MS = 1000;

export interface ProberParts {
  readonly peerId: bigint;
  readonly client: PeerClient;
  readonly urls: FailoverUrls;
  readonly counters: PeerCounters;
  readonly log: Logger;
}

export class Prober {
  private readonly timer: NodeJS.Timeout;
  private isStopped = false;

  constructor(private readonly parts: ProberParts) {
    this.timer = setInterval(() => void this.probe(), INTERVAL_MS);
  }

  stop(): void {
    this.isStopped = true;
    clearInterval(this.timer);
  }

  private async probe(): Promise<void> {
    const { client, urls } = this.parts;
    const begunMs = performance.now();
    const url = urls.current;
    const reply = await client.request(url, { path: "/raft/probing", timeoutMs: INTERVAL_MS });
    if (this.isStopped) return;
    if (reply.ok) return this.onResponse(reply.body.toString(), performance.now() - begunMs);
    urls.failed(url);
    this.logFailure(reply.reason);
  }

  private onResponse(text: string, tookMs: number): void {
    const remoteMs = clockOf(text);
    if (remoteMs === undefined) return this.logFailure("unexpected response");
    this.parts.counters.observeRoundTrip(tookMs / 1000);
    const differenceMs = Date.now() - tookMs / 2 - remoteMs;
    if (Math.abs(differenceMs) <= CLOCK_DIFFERENCE_MAX_MS) return;
    this.parts.log.warn(HERE, "prober found high clock drift", {
      "remote-peer-id": hexId(this.parts.peerId),
      "clock-drift": `${(differenceMs / 1000).toFixed(3)}s`,
      rtt: `${tookMs.toFixed(3)}ms`,
    });
  }

  private logFailure(error: string): void {
    this.parts.log.warn(HERE, "prober detected unhealthy status", {
      "round-tripper-name": "ROUND_TRIPPER_RAFT_MESSAGE",
      "remote-peer-id": hexId(this.parts.peerId),
      rtt: "0s",
      error,
    });
  }
}

/** Milliseconds since 1970. Undefined if the response did not come from a member. */
function clockOf(text: string): number | undefined {
  try {
    const { OK, Now } = JSON.parse(text) as { readonly OK?: unknown; readonly Now?: unknown };
    const ms = OK === true && typeof Now === "string" ? Date.parse(Now) : Number.NaN;
    return Number.isNaN(ms) ? undefined : ms;
  } catch {
    return undefined;
  }
}
