/**
 * Automatic compaction (`api-semantics.md`), by age or by number of revisions. Only the leader
 * proposes compactions. The other members record revisions too, so that a new leader knows how old
 * they are.
 *
 *     periodic   every min(retention, 1 h), to the revision that was current one retention ago;
 *                nothing within the first retention
 *     revision   every 5 minutes, to the current revision minus the retention
 *
 * After a failure it tries again in a tenth of the interval. If the revision was compacted already,
 * that counts as success.
 */

import { formatMilliseconds, HERE, type Logger } from "@etcd-ts/base";
import { createCompactionRequest, ERRORS, RaftRequestField, type Status } from "@etcd-ts/proto";
import { InternalProposal, type Proposal } from "../proposal/proposal.ts";

export type AutoCompactionMode =
  | { readonly kind: "off" }
  | { readonly kind: "periodic"; readonly retentionMs: number }
  | { readonly kind: "revision"; readonly retention: number };

const HOUR_MS = 60 * 60 * 1000;
const REVISION_INTERVAL_MS = 5 * 60 * 1000;
/**
 * An interval has this many steps. Each step records a revision, and repeats a failed compaction.
 */
const STEPS = 10;

/** Decides when to compact, and to which revision. */
interface Schedule {
  /**
   * The revision to compact to now, or undefined. If `mayCompact` is false, the revision is only
   * recorded.
   */
  due(nowMs: number, revision: number, mayCompact: boolean): number | undefined;
  onDone(revision: number): void;
  readonly name: string;
  readonly fields: Readonly<Record<string, string | number>>;
  readonly retryMs: number;
}

export class AutoCompaction {
  private readonly schedule: Schedule | undefined;
  private readonly logger: Logger;
  private inFlight = false;
  private nowMs = 0;

  constructor(mode: AutoCompactionMode, logger: Logger) {
    this.schedule = scheduleOf(mode);
    this.logger = logger;
  }

  /** The proposal that is due now, or undefined. Must be called at every heartbeat. */
  takeDue(nowMs: number, isLeader: boolean, currentRevision: number): Proposal | undefined {
    this.nowMs = nowMs;
    const { schedule } = this;
    const revision = schedule?.due(nowMs, currentRevision, isLeader && !this.inFlight);
    return schedule === undefined || revision === undefined ? undefined : this.propose(schedule, revision);
  }

  private propose(schedule: Schedule, revision: number): Proposal {
    const { name, fields } = schedule;
    const startedAtMs = this.nowMs;
    this.inFlight = true;
    this.logger.info(HERE, `starting auto ${name} compaction`, { revision, ...fields });
    const request = createCompactionRequest({ revision });
    return new InternalProposal(RaftRequestField.compaction, request, (error) => {
      this.inFlight = false;
      this.onEnd(schedule, revision, startedAtMs, error);
    });
  }

  private onEnd(schedule: Schedule, revision: number, startedAtMs: number, error: Status | undefined): void {
    const { name, fields, retryMs } = schedule;
    if (error === undefined || error === ERRORS.compacted) {
      schedule.onDone(revision);
      const took = formatMilliseconds(this.nowMs - startedAtMs);
      this.logger.info(HERE, `completed auto ${name} compaction`, {
        revision,
        ...fields,
        took,
      });
      return;
    }
    this.logger.warn(HERE, `failed auto ${name} compaction`, {
      revision,
      ...fields,
      "retry-interval": formatMilliseconds(retryMs),
      error: error.message,
    });
  }
}

function scheduleOf(mode: AutoCompactionMode): Schedule | undefined {
  switch (mode.kind) {
    case "off":
      return undefined;
    case "periodic":
      return new PeriodicSchedule(mode.retentionMs);
    case "revision":
      return new RevisionSchedule(mode.retention);
  }
}

class PeriodicSchedule implements Schedule {
  readonly name = "periodic";
  readonly fields: Readonly<Record<string, string>>;
  readonly retryMs: number;
  private readonly intervalMs: number;
  private readonly samplesMax: number;
  /** One revision for each step, the oldest first. */
  private readonly samples: number[] = [];
  private nextCheckMs = Number.NEGATIVE_INFINITY;
  /** Nothing is due before this time. */
  private notBeforeMs = Number.NEGATIVE_INFINITY;
  private lookedAtMs = 0;
  private last = 0;

  constructor(retentionMs: number) {
    this.intervalMs = Math.min(retentionMs, HOUR_MS);
    this.retryMs = this.intervalMs / STEPS;
    this.samplesMax = Math.floor(retentionMs / this.retryMs) + 1;
    this.fields = { "compact-period": formatMilliseconds(retentionMs) };
  }

  due(nowMs: number, revision: number, mayCompact: boolean): number | undefined {
    if (nowMs < this.nextCheckMs) return undefined;
    const isFirst = this.samples.length === 0;
    const oldest = this.samples[0];
    if (isFirst) this.notBeforeMs = nowMs + this.retryMs * (this.samplesMax - 1);
    this.samples.push(revision);
    if (this.samples.length > this.samplesMax) this.samples.shift();
    this.nextCheckMs = nowMs + this.retryMs;
    this.lookedAtMs = nowMs;
    const isDue = oldest !== undefined && oldest !== this.last && nowMs >= this.notBeforeMs;
    return isDue && mayCompact ? oldest : undefined;
  }

  onDone(revision: number): void {
    this.last = revision;
    this.notBeforeMs = this.lookedAtMs + this.intervalMs;
  }
}

class RevisionSchedule implements Schedule {
  readonly name = "revision";
  readonly fields: Readonly<Record<string, number>>;
  readonly retryMs = REVISION_INTERVAL_MS;
  private nextCheckMs: number | undefined;
  private last = 0;

  constructor(private readonly retention: number) {
    this.fields = { "revision-compaction-retention": retention };
  }

  due(nowMs: number, revision: number, mayCompact: boolean): number | undefined {
    this.nextCheckMs ??= nowMs + REVISION_INTERVAL_MS;
    if (nowMs < this.nextCheckMs) return undefined;
    this.nextCheckMs = nowMs + REVISION_INTERVAL_MS;
    const target = revision - this.retention;
    return mayCompact && target > 0 && target !== this.last ? target : undefined;
  }

  onDone(revision: number): void {
    this.last = revision;
  }
}
