/**
 * Decides when a member compacts, defragments and clears its NOSPACE alarm. These are the actions
 * of an operator, so nothing is persisted, and a restart at any point is harmless.
 *
 * Members defragment one at a time without a coordinator: each marks itself busy before it asks
 * the others, and yields if one of them is busy too. Of two concurrent attempts, at least one sees
 * the other.
 */

import { errorMessage, formatMilliseconds, HERE, type LogFields, type Logger } from "@etcd-ts/base";
import { type DatabaseSizes, sizeFields } from "@etcd-ts/server";

export interface SpaceState extends DatabaseSizes {
  /** Infinity if there is no quota. */
  readonly quotaBytes: number;
  readonly revision: number;
  readonly compactRevision: number;
  /** Whether there is a leader, and no CORRUPT alarm. */
  readonly isHealthy: boolean;
  readonly isDefragmenting: boolean;
  /** The hexadecimal IDs of the members with a NOSPACE alarm. */
  readonly alarms: readonly string[];
  /** Whether one of them is this member, or a removed one. */
  readonly hasClearableAlarm: boolean;
}

/** What a member tells its peers. */
export interface SpaceReport {
  readonly busy: boolean;
  readonly full: boolean;
}

/** The member that the policy acts on. Failed actions reject. */
export interface SpaceMember {
  nowMs(): number;
  state(): SpaceState;
  /** Has undefined for each unreachable voter. */
  peerReports(): Promise<readonly (SpaceReport | undefined)[]>;
  /** Resolves when the records are removed. */
  compact(revision: number): Promise<void>;
  defragment(): Promise<void>;
  disarm(): Promise<void>;
  largestPrefixes(): Promise<readonly string[]>;
}

/** These thresholds are fractions of the quota. */
const NEARLY_FULL = 0.8;
const FULL = 0.9;
const FREE_BYTES_MIN = 100_000_000;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** Between two members, and between two runs of one member near its quota. */
const PAUSE_MS = 5000;
const WARNING_INTERVAL_MS = 10 * MINUTE_MS;
const DISARMS_PER_HOUR_MAX = 10;
const SAMPLES_PER_RETENTION = 10;
const ALARM_REMAINS = "NOSPACE alarm remains active";

export class SpacePolicy {
  /** Oldest first. At most the first one is older than the retention. */
  private readonly samples: { readonly atMs: number; readonly revision: number }[] = [];
  private readonly warnedAtMs = new Map<string, number>();
  private disarmedAtMs: number[] = [];
  private holdsSlot = false;
  private lastRun = { endMs: Number.NEGATIVE_INFINITY, pauseMs: 0, compactRevision: 0 };

  /** A `retentionMs` of 0 disables emergency compaction. */
  constructor(
    private readonly member: SpaceMember,
    private readonly retentionMs: number,
    private readonly logger: Logger,
  ) {}

  report(): SpaceReport {
    const { isDefragmenting, alarms, bytes, quotaBytes } = this.member.state();
    // During an alarm, a pause would only prolong the outage.
    const pauses = alarms.length === 0 && this.member.nowMs() < this.lastRun.endMs + PAUSE_MS;
    return { busy: this.holdsSlot || isDefragmenting || pauses, full: bytes >= FULL * quotaBytes };
  }

  /** Does whatever is due. Calls must not overlap. After a rejection, the next call retries. */
  async check(): Promise<void> {
    const { revision, isHealthy } = this.member.state();
    const expired = this.expiredRevision(revision);
    if (!isHealthy) return;
    await this.maybeCompact(expired);
    await this.maybeDefragment();
    await this.maybeDisarm();
  }

  /** Records the current revision. Returns one that was current a retention ago, or 0. */
  private expiredRevision(revision: number): number {
    const { samples, retentionMs } = this;
    if (retentionMs === 0) return 0;
    const nowMs = this.member.nowMs();
    const ageMs = (index: number) => nowMs - samples.at(index)!.atMs;
    if (samples.length === 0 || ageMs(-1) >= retentionMs / SAMPLES_PER_RETENTION)
      samples.push({ atMs: nowMs, revision });
    while (samples.length > 1 && ageMs(1) >= retentionMs) samples.shift();
    return ageMs(0) >= retentionMs ? samples[0]!.revision : 0;
  }

  private async maybeCompact(revision: number): Promise<void> {
    const state = this.member.state();
    const isNeeded = state.alarms.length > 0 && state.bytesInUse >= NEARLY_FULL * state.quotaBytes;
    if (!isNeeded || revision <= Math.max(state.compactRevision, 1)) return;
    this.logger.warn(HERE, "starting emergency compaction", {
      reason: "NOSPACE is active and defragmentation alone cannot free enough space",
      revision,
      retention: formatMilliseconds(this.retentionMs),
      ...sizeFields(state),
    });
    await this.member.compact(revision);
  }

  private defragmentationReason(state: SpaceState): string | undefined {
    const { bytes, bytesInUse, quotaBytes, alarms, compactRevision } = state;
    const free = bytes - bytesInUse;
    if (bytes > NEARLY_FULL * quotaBytes) {
      if (free >= bytes / 10) return "the database exceeds 80% of its quota and a tenth is unused";
      // Pages that a compaction left partly empty still count as used.
      if (alarms.length > 0 && compactRevision > this.lastRun.compactRevision)
        return "NOSPACE is active and history has been compacted";
    }
    return free >= Math.max(bytes / 2, FREE_BYTES_MIN) ? "half of the database is unused" : undefined;
  }

  private async maybeDefragment(): Promise<void> {
    const { member, lastRun } = this;
    const state = member.state();
    const reason = this.defragmentationReason(state);
    const isUrgent = state.bytes > NEARLY_FULL * state.quotaBytes;
    const dueMs = lastRun.endMs + Math.max(lastRun.pauseMs, isUrgent ? PAUSE_MS : HOUR_MS);
    if (reason === undefined || state.isDefragmenting || member.nowMs() < dueMs) return;
    this.holdsSlot = true;
    try {
      const peers = await member.peerReports();
      // An unreachable peer delays the reports by seconds.
      const { isHealthy, isDefragmenting } = member.state();
      if (!isHealthy || isDefragmenting) return;
      if (peers.some((peer) => peer?.busy)) {
        if (state.alarms.length > 0) await this.warn(ALARM_REMAINS, "another member is defragmenting");
        return;
      }
      if (isUrgent || !peers.includes(undefined)) await this.defragment(reason);
      else await this.warn("postponed automatic defragmentation", "a voting member is unreachable");
    } finally {
      this.holdsSlot = false;
    }
  }

  private async defragment(reason: string): Promise<void> {
    const { member, lastRun, logger } = this;
    const [state, startMs] = [member.state(), member.nowMs()];
    logger.info(HERE, "starting automatic defragmentation", { reason, ...sizeFields(state) });
    let pauseMs = 0;
    try {
      await member.defragment();
      lastRun.compactRevision = state.compactRevision;
    } catch (error) {
      pauseMs = MINUTE_MS;
      logger.warn(HERE, "automatic defragmentation failed", { error: errorMessage(error) });
    }
    lastRun.endMs = member.nowMs();
    // A member spends at most a third of its time on this.
    lastRun.pauseMs = Math.max(pauseMs, 2 * (lastRun.endMs - startMs));
  }

  private async maybeDisarm(): Promise<void> {
    const { member } = this;
    const state = member.state();
    if (state.alarms.length === 0) return;
    const remains = (reason: string, fields?: () => Promise<LogFields>) =>
      this.warn(ALARM_REMAINS, reason, fields);
    if (this.report().full) {
      if (this.defragmentationReason(state) !== undefined) return;
      return remains(this.fullReason(state), async () => ({
        "largest-prefixes": await member.largestPrefixes(),
      }));
    }
    if (!state.hasClearableAlarm)
      return remains("other members have not cleared their alarms", async () => ({
        "member-ids": state.alarms,
      }));
    this.disarmedAtMs = this.disarmedAtMs.filter((atMs) => member.nowMs() - atMs < HOUR_MS);
    if (this.disarmedAtMs.length >= DISARMS_PER_HOUR_MAX)
      return remains(`it was cleared ${DISARMS_PER_HOUR_MAX} times within an hour; raise the quota`);
    // A full peer would raise the alarm again at the next write.
    if ((await member.peerReports()).some((peer) => peer?.full))
      return remains("another member is still full");
    await member.disarm();
    this.disarmedAtMs.push(member.nowMs());
    this.warnedAtMs.clear();
    const reason = "the database is below 90% of its quota";
    this.logger.info(HERE, "cleared NOSPACE alarm", { reason, ...sizeFields(state) });
  }

  private fullReason({ revision, compactRevision }: SpaceState): string {
    if (compactRevision >= revision) return "live data fills the quota; delete keys or raise the quota";
    if (this.retentionMs > 0) return "the remaining history is younger than --emergency-compaction-retention";
    return "live data and history fill the quota; compact, or set --emergency-compaction-retention";
  }

  private async warn(message: string, reason: string, fields?: () => Promise<LogFields>): Promise<void> {
    const nowMs = this.member.nowMs();
    if (nowMs - (this.warnedAtMs.get(reason) ?? Number.NEGATIVE_INFINITY) < WARNING_INTERVAL_MS) return;
    this.warnedAtMs.set(reason, nowMs);
    this.logger.warn(HERE, message, { reason, ...sizeFields(this.member.state()), ...(await fields?.()) });
  }
}
