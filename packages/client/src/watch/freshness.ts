/**
 * Tells the owner of a watch whether it is current. A watch is confirmed as of the start of a
 * linearizable read once it has delivered that read's revision. It is stale while its stream is
 * down, and when its last confirmation is three probe intervals old.
 *
 * This does not depend on which member serves the stream, so it also holds behind a proxy that
 * sends reads to healthy members and keeps the watch at a stalled one.
 */

import { KVService, type RangeRequest, type WatchCreateRequest } from "@etcd-ts/proto";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { noop, nowMs, sleep, startTimer } from "../runtime/timers.ts";

export interface FreshnessOptions {
  readonly request: Partial<WatchCreateRequest>;
  /** When the owner's state was current, on the monotonic clock. Default: now. */
  readonly observedAtMs?: number | undefined;
  readonly onStale: (isStale: boolean) => void;
  /** Called when a stream has missed a change and delivered nothing for three checks. */
  readonly onStuck: () => void;
}

const STALE_INTERVALS = 3;
/** How long the watch may take to reach a revision before the keys are compared, in intervals. */
const CATCH_UP_INTERVALS = 0.2;

export class Freshness {
  private isStale = false;
  private staleAtMs = 0;
  private cancelTimer = noop;
  /** The owner has received every event up to this revision. */
  private delivered = 0;
  /** The checks that found a missed change since the last delivery on this stream. */
  private misses = 0;
  /** The reads whose revisions the watch has yet to reach, oldest first. */
  private targets: { readonly revision: number; readonly startMs: number }[] = [];
  /** The revision of the last read at which the keys were found unchanged. */
  private unchangedAt: number | undefined;
  /** The number of watched keys at a revision, which outlasts the compaction of that revision. */
  private counted: { readonly revision: number; readonly count: number } | undefined;

  constructor(
    private readonly client: RpcClient,
    private readonly options: FreshnessOptions,
  ) {
    this.confirm(options.observedAtMs ?? nowMs());
    this.report(!this.isCurrent);
  }

  /** Reads the clock, because no timer fires while the event loop is blocked. */
  get isCurrent(): boolean {
    return !this.isStale && nowMs() < this.staleAtMs;
  }

  onCreated(revision: number): void {
    this.targets = [];
    this.misses = 0;
    this.unchangedAt = undefined;
    this.onDelivered(revision);
  }

  onDelivered(revision: number): void {
    if (revision > this.delivered) this.misses = 0;
    this.delivered = revision;
    while (this.targets[0] !== undefined && this.targets[0].revision <= revision)
      this.confirm(this.targets.shift()!.startMs);
  }

  /** Marks the watch as stale. It is called after `stop`, if the watch will resume. */
  onDown(): void {
    this.report(true);
  }

  stop(): void {
    this.cancelTimer();
  }

  /** Takes the revision of a linearizable read. Rejects if the keys cannot be compared. */
  async check(revision: number, startMs: number, signal: AbortSignal): Promise<void> {
    if (revision === this.unchangedAt) return this.confirm(startMs);
    this.targets = [...this.targets.slice(-STALE_INTERVALS), { revision, startMs }];
    this.onDelivered(this.delivered);
    if (this.delivered >= revision) return;
    await sleep(this.client.monitor.intervalMs * CATCH_UP_INTERVALS, signal);
    if (this.delivered >= revision) return;
    const isUnchanged = await this.isUnchanged(signal);
    if (signal.aborted) return;
    if (isUnchanged) {
      this.targets = [];
      this.unchangedAt = revision;
      this.confirm(startMs);
    } else {
      this.misses++;
      if (this.misses >= STALE_INTERVALS) this.options.onStuck();
    }
  }

  /**
   * Upstream's gRPC proxy reports no progress. But if no key is newer than the watch, and there are
   * as many keys as then, the owner has the current state.
   */
  private async isUnchanged(signal: AbortSignal): Promise<boolean> {
    const { key, rangeEnd } = this.options.request;
    const timeoutMs = this.client.monitor.intervalMs;
    const read = (more: Partial<RangeRequest>) =>
      this.client.unary(KVService.methods.range, { key, rangeEnd, ...more }, { signal, timeoutMs });
    const revision = this.delivered;
    if (this.counted?.revision !== revision) {
      const { count } = await read({ revision, countOnly: true });
      this.counted = { revision, count };
    }
    const { kvs, count } = await read({ minModRevision: revision + 1, keysOnly: true, limit: 1 });
    return kvs.length === 0 && count === this.counted.count;
  }

  private confirm(asOfMs: number): void {
    const leftMs = asOfMs + STALE_INTERVALS * this.client.monitor.intervalMs - nowMs();
    if (leftMs <= 0) return;
    this.staleAtMs = nowMs() + leftMs;
    this.cancelTimer();
    this.cancelTimer = startTimer(leftMs, () => this.report(true));
    this.report(false);
  }

  private report(isStale: boolean): void {
    if (isStale === this.isStale) return;
    this.isStale = isStale;
    // An exception of the callback must not unwind through the watch.
    queueMicrotask(() => this.options.onStale(isStale));
  }
}
