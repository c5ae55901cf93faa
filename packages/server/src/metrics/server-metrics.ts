/**
 * The counters of a member: plain numbers that are incremented where the events happen, and read
 * when the metrics are requested. Every event is counted exactly once, at the same point as in
 * upstream.
 */

import {
  APPLY_SECONDS,
  type Clock,
  DISK_SECONDS,
  exponentialBounds,
  FROZEN_CLOCK,
  Histogram,
} from "@etcd-ts/base";
import { OperationTable } from "./operation-times.ts";
import { WriteTimes } from "./write-times.ts";

/** Counts the requests of clients with one API version. */
export interface RequestCounter {
  readonly version: string;
  unary: number;
  stream: number;
}

/** The traffic between this member and another one. */
export class PeerMetrics {
  active = false;
  disconnects = 0;
  sentBytes = 0;
  receivedBytes = 0;
  sentFailures = 0;
  receivedFailures = 0;
  roundTrip: Histogram | undefined;
  readonly sentSnapshots = new SnapshotCounts();
  readonly receivedSnapshots = new SnapshotCounts();

  constructor(readonly id: bigint) {}

  observeRoundTrip(seconds: number): void {
    this.roundTrip ??= new Histogram(exponentialBounds(0.0001, 2, 16));
    this.roundTrip.observe(seconds);
  }
}

export class SnapshotCounts {
  inflight = 0;
  successes = 0;
  failures = 0;
  readonly seconds = new Histogram(exponentialBounds(0.1, 2, 10));

  begin(): void {
    this.inflight++;
  }

  end(succeeded: boolean, tookMs: number): void {
    this.inflight--;
    if (!succeeded) {
      this.failures++;
      return;
    }
    this.successes++;
    this.seconds.observe(tookMs / 1000);
  }

  get any(): boolean {
    return this.inflight + this.successes + this.failures > 0;
  }
}

/** Request types that are not entries of the log, and so have no field in InternalRaftRequest. */
export const READ_RANGE = 2046;
export const READ_TXN = 2047;

/** Clients choose the name of their version. Further names are counted as unknown. */
const API_VERSIONS_MAX = 100;
/** Longer names are counted as unknown too, because every scrape repeats them. */
const API_VERSION_LENGTH_MAX = 64;

export class ServerMetrics {
  /** Measures durations. */
  readonly clock: Clock;

  /** Time to apply a request, by field of InternalRaftRequest. */
  readonly applies = new OperationTable(APPLY_SECONDS);
  /** A request is timed from its proposal, and a read from its arrival. */
  readonly requests = new OperationTable(DISK_SECONDS);
  readonly writes: WriteTimes;
  readonly ranges = new Histogram(APPLY_SECONDS);
  readonly failedRanges = new Histogram(APPLY_SECONDS);
  /** Ranges that completed at once, and count with a duration of 0. */
  instantRanges = 0;

  private applyBegunAtMs = 0;
  leaderChanges = 0;
  proposalsFailed = 0;
  readIndexesFailed = 0;
  slowReadIndexes = 0;
  heartbeatSendFailures = 0;
  snapshotAppliesInFlight = 0;
  catchUpReadFailures = 0;
  learnerPromotions = 0;
  readonly learnerPromotionFailures = new Map<string, number>();
  /**
   * Streams that ended because of the connection. The keys are `receive watch`,
   * `send lease-keepalive` and so on.
   */
  readonly streamFailures = new Map<string, number>();

  leasesGranted = 0;
  leasesRevoked = 0;
  leasesRenewed = 0;
  leasesExpired = 0;
  readonly leaseTtl = new Histogram(exponentialBounds(1, 2, 24));

  readonly hashRevision = new Histogram(exponentialBounds(0.01, 2, 15));
  readonly hashWhole = new Histogram(exponentialBounds(0.01, 2, 15));
  readonly compactionPauseMs = new Histogram(exponentialBounds(1, 2, 13));
  readonly compactionTotalMs = new Histogram(exponentialBounds(100, 2, 14));
  readonly indexCompactionPauseMs = new Histogram(exponentialBounds(0.5, 2, 14));
  /** Wall clock in seconds when the last compaction began. */
  lastCompaction = 0;

  readonly walFsync = new Histogram(DISK_SECONDS);
  readonly walWrite = new Histogram(DISK_SECONDS);
  walBytes = 0;
  readonly commit = new Histogram(DISK_SECONDS);
  readonly commitWrite = new Histogram(DISK_SECONDS);
  readonly commitSpill = new Histogram(DISK_SECONDS);
  readonly commitRebalance = new Histogram(DISK_SECONDS);
  readonly defragmentation = new Histogram(exponentialBounds(0.1, 2, 13));
  defragmentationsInFlight = 0;
  readonly databaseSnapshot = new Histogram(exponentialBounds(0.01, 2, 17));
  readonly snapSave = new Histogram(DISK_SECONDS);
  readonly snapMarshal = new Histogram(DISK_SECONDS);
  readonly snapFsync = new Histogram(DISK_SECONDS);
  readonly receivedSnapFsync = new Histogram(DISK_SECONDS);
  readonly receivedSnapSave = new Histogram(exponentialBounds(0.1, 2, 10));

  readonly watchResponse = new Histogram(DISK_SECONDS);
  readonly watchResponsePerEvent = new Histogram(DISK_SECONDS);
  readonly watchControl = new Histogram(DISK_SECONDS);
  readonly watchProgress = new Histogram(DISK_SECONDS);

  readonly requestCounters: RequestCounter[] = [{ version: "unknown", unary: 0, stream: 0 }];
  readonly peers = new Map<bigint, PeerMetrics>();
  /** The revision of the auth store. It is 1 if users and roles were never changed. */
  authRevision: () => number = () => 1;
  readonly knownClusterVersions = new Set<string>();

  constructor(clock = FROZEN_CLOCK) {
    this.clock = clock;
    this.writes = new WriteTimes(clock);
  }

  requestCounter(version: string): RequestCounter {
    if (version.length > API_VERSION_LENGTH_MAX) return this.requestCounter("unknown");
    let counter = this.requestCounters.find((it) => it.version === version);
    if (counter === undefined && this.requestCounters.length >= API_VERSIONS_MAX) {
      return this.requestCounter("unknown");
    }
    if (counter === undefined) {
      counter = { version, unary: 0, stream: 0 };
      this.requestCounters.push(counter);
    }
    return counter;
  }

  peer(id: bigint): PeerMetrics {
    let peer = this.peers.get(id);
    if (peer === undefined) {
      peer = new PeerMetrics(id);
      this.peers.set(id, peer);
    }
    return peer;
  }

  countStreamFailure(type: "receive" | "send", api: "watch" | "lease-keepalive"): void {
    const key = `${type} ${api}`;
    this.streamFailures.set(key, (this.streamFailures.get(key) ?? 0) + 1);
  }

  /** Counts a range that completed or has failed. */
  countRange(seconds: number, success: boolean): void {
    (success ? this.ranges : this.failedRanges).observe(seconds);
    this.requests.observe(READ_RANGE, success, seconds);
  }

  /** Counts a range, or a txn that only reads. */
  countRead(kind: number, seconds: number, success: boolean): void {
    if (kind === READ_RANGE) this.countRange(seconds, success);
    else this.requests.observe(kind, success, seconds);
  }

  /** Counts a proposal of this member that has been applied, whether it succeeded or not. */
  countRequest(field: number, proposedAtMs: number): void {
    this.requests.observe(field, true, Math.max(this.applyBegunAtMs - proposedAtMs, 0) / 1000);
  }

  grantLease(ttlSeconds: number): void {
    this.leasesGranted++;
    this.leaseTtl.observe(ttlSeconds);
  }

  beginApplies(): void {
    this.applyBegunAtMs = this.clock.nowMs();
  }

  /** Returns the milliseconds since the applies of this turn began. */
  endApplies(): number {
    const elapsedMs = this.clock.nowMs() - this.applyBegunAtMs;
    this.applies.endTurn(elapsedMs / 1000);
    return elapsedMs;
  }
}
