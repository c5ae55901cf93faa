/**
 * Keeps an archive up to date. Every member runs an uploader, and they coordinate only through the
 * archive: each uploads what is still missing when its slot comes. The leader's slot is after one
 * interval and the others' are later, in the order of their IDs. So followers take over if the
 * leader is upstream's, is gone, or cannot reach the storage. Two uploaders at once are harmless.
 *
 * Snapshots and retention are a second task, so that a long snapshot does not delay the log. It is
 * suspended while the database may be corrupt: the log does not come from the database, so with an
 * earlier snapshot it still gives the right data. The suspicion is recorded like a failed check,
 * because the snapshots that were taken before it arose may be corrupt too.
 *
 * This class collects evidence and keeps time. `decisions/` says what it may do.
 */

import { assert, errorMessage, HERE, type Logger } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/proto";
import { committedEntries, type Disk } from "@etcd-ts/storage";
import { type Archive, UnmarkedError } from "../archive/archive.ts";
import {
  type AppliedBatch,
  type Batch,
  contradicts,
  encodeSegment,
  fingerprintIn,
  UNKNOWN,
} from "../archive/batch.ts";
import {
  type ArchiveFile,
  type Begun,
  type Catalog,
  type ConfirmedRecord,
  isBegun,
  isEncrypted,
} from "../archive/catalog.ts";
import { ignoreDamage } from "../archive/errors.ts";
import { isIntact, type SnapshotRequest } from "../archive/upkeep.ts";
import { mayExpire, planExpiry } from "../decisions/retention.ts";
import {
  BEYOND_THE_LOG,
  decideSnapshot,
  decideUpload,
  type SnapshotNeed,
  type UploadDecision,
} from "../decisions/upload.ts";
import { no, unknown, type Verdict } from "../decisions/verdict.ts";
import { Backlog } from "./backlog.ts";
import { type BackupSettings, BackupStatus, type Source } from "./protocol.ts";

/** The whole timeline is listed once in this many intervals, to find missing and expired files. */
const INSPECTION_INTERVALS = 120;
/** An idle uploader looks for a requested snapshot once in this many intervals. */
const REQUEST_INTERVALS = 6;
/** A member that cannot prove its ownership waits this many intervals for a peer that can. */
const UNPROVEN_INTERVALS = 4;
/** A fingerprint needs the entries since the last request, which is at most this far back. */
const FINGERPRINT_ENTRIES_MAX = 1000;
/** So many paths fit into a record. Beyond that, every second one is dropped. */
const CONFIRMED_MAX = 4000;
const RETRY_MS_MAX = 1000;
const WARNING_INTERVAL_MS = 60_000;
const SUSPICION = "the cluster has had a CORRUPT alarm, or members with different hashes";

export interface UploaderHost {
  readonly log: Pick<Logger, "info" | "warn">;
  /** The disk that holds the member's WAL. */
  readonly disk: Disk;
  /** A name that no other uploader has, by which this one recognizes its files. */
  readonly writer: string;
  /** Returns the Unix time. */
  nowMs(): number;
}

export class Uploader {
  private readonly backlog: Backlog;
  private readonly counters = new BackupStatus();
  /** The timeline of this member's history, and the last of its heads that the member's log has. */
  private current: { readonly timeline: string; readonly head: ArchiveFile } | undefined;
  /** Caches the WAL's fingerprint at each head, by its path, because reading it is expensive. */
  private walFingerprints = new Map<string, string>();
  private conflictIndex = 0;
  private seenRequestMs: number | undefined;
  /** The last verdict on the database. Each costs a hash. */
  private soundness: Verdict | undefined;
  private alarmIndex = 0;
  private hasUnrecordedSuspicion = false;
  private rank = 0;
  private uploading: Promise<void> | undefined;
  private inspecting: Promise<void> | undefined;
  private pollAfter: Deadline;
  private uploadAfter: Deadline;
  private inspectAfter: Deadline;
  private warnAfter: Deadline;
  /**
   * Until this deadline the member does not upload after a gap, or give up for lack of a proof,
   * because another member may know more.
   */
  private deferral: Deadline | undefined;
  /** The time since which no snapshot can restore the end of the timeline, or 0 if one can. */
  private unrestorableSinceMs = 0;
  private reportedGap = "";
  private failedInspections = 0;

  constructor(
    private readonly archive: Archive,
    private readonly source: Source,
    private readonly settings: BackupSettings,
    private readonly host: UploaderHost,
  ) {
    this.backlog = new Backlog(settings.backlogBytesMax);
    this.pollAfter = this.uploadAfter = this.inspectAfter = this.warnAfter = this.deadline(0);
  }

  get status(): BackupStatus {
    const { isUploader } = this;
    const exposedSinceMs = (isUploader && this.unrestorableSinceMs) || this.backlog.pendingSinceMs;
    return {
      ...this.counters,
      isUploader,
      exposedSinceMs,
      archivedRevision: this.current?.head.revision ?? 0,
    };
  }

  private get isUploader(): boolean {
    return this.current?.head.writer === this.host.writer;
  }

  add({ alarmIndex = 0, ...batch }: AppliedBatch): void {
    this.alarmIndex = alarmIndex;
    this.backlog.add(batch);
  }

  /** Starts the work that is due, and resolves when it has ended. Never rejects. */
  async tick(isLast = false): Promise<void> {
    if (this.uploading !== undefined) return;
    const hasFailed = !(await this.runUpload(isLast));
    // The storage may be full, and then nobody becomes the uploader until files have expired.
    // A suspicion may be known only to this member.
    const hasWork =
      this.isUploader || ((hasFailed || this.hasUnrecordedSuspicion) && this.current !== undefined);
    if (this.inspecting !== undefined || !hasWork) return;
    if (!this.inspectAfter.hasPassed && !this.pollAfter.hasPassed) return;
    this.inspecting = this.maybeInspect(this.current!).catch((error) => {
      this.counters.hasFailedSnapshot = true;
      // A comparison of hashes makes all members read their databases, so a suspicion of corruption
      // is not examined again early.
      if (!this.counters.suspectsCorruption) {
        this.inspectIn(Math.min(2 ** this.failedInspections, INSPECTION_INTERVALS / 10));
        this.failedInspections++;
      }
      this.onFailure(error);
    });
    await this.inspecting;
    this.inspecting = undefined;
  }

  /** Uploads the backlog without waiting for this member's slot. */
  async finish(): Promise<void> {
    while (this.uploading !== undefined) await this.uploading;
    await this.tick(true);
    await this.inspecting;
  }

  // ---- the log ----------------------------------------------------------------------------------

  /** Resolves with false after a failure. An urgent upload does not wait for this member's slot. */
  private async runUpload(isUrgent: boolean): Promise<boolean> {
    while (this.uploading !== undefined) await this.uploading;
    let hasFailed = false;
    this.uploading = this.uploadLog(isUrgent)
      .catch((error) => {
        hasFailed = true;
        // Without a timeline, each attempt lists the whole location.
        const { intervalMs } = this.settings;
        this.uploadAfter = this.deadline(this.current ? Math.min(RETRY_MS_MAX, intervalMs) : intervalMs);
        this.onFailure(error);
      })
      .finally(() => (this.uploading = undefined));
    await this.uploading;
    return !hasFailed;
  }

  private async uploadLog(isUrgent: boolean): Promise<void> {
    const { archive, backlog, settings, host } = this;
    const isDue = (rank: number) => backlog.pendingSinceMs > 0 && (isUrgent || this.hasSlotCome(rank));
    if (!isDue(0)) return;
    this.rank = await this.source.rank();
    if (!isDue(this.rank)) return;
    const clusterId = await this.source.clusterId();
    const timeline = await this.findTimeline(clusterId);
    if (timeline === undefined) return;
    for (const { lastIndex } = backlog; isDue(this.rank) && (this.current?.head.last ?? 0) < lastIndex; ) {
      const batches = backlog.nextSegment();
      if (batches.length === 0) return;
      const before = this.current?.head;
      const { last, revision, timeMs, fingerprint } = batches.at(-1)!;
      const { first } = batches[0]!;
      // A leader that has restarted may lack entries that a follower still has.
      const mayDefer = !this.continuesHead(first) && !isUrgent && (this.rank > 0 || before !== undefined);
      if (mayDefer) {
        const isWaiting = this.defer(this.rank > 0 ? 2 : 1);
        if (isWaiting) return;
      }
      mustBeSegment(batches);
      // An alarm can come and go between two inspections, so whoever archives it records it first.
      if (this.alarmIndex > (before?.last ?? 0)) this.hasUnrecordedSuspicion = true;
      await this.recordSuspicion(timeline);
      const parent = before?.fingerprint ?? UNKNOWN;
      const info = { first, last, revision, timeMs, fingerprint, parent, clusterId, writer: host.writer };
      const head = await this.write(timeline, info, [encodeSegment({ origin: settings.origin, batches })]);
      await archive.writeHead({ timeline, file: head }).finally(() => this.onSegmentStored(timeline, head));
    }
    this.deferral = undefined;
  }

  /** Moves to a segment that this member has written, and schedules the snapshot that a gap needs. */
  private onSegmentStored(timeline: string, head: ArchiveFile): void {
    if (this.current === undefined) this.host.log.info(HERE, "started a backup timeline", { timeline });
    const continues = this.continuesHead(head.first);
    if (!continues) this.unrestorableSinceMs ||= this.backlog.pendingSinceMs;
    // A follower that steps in once must not repeat a snapshot that the leader is uploading.
    if (!continues || !this.isUploader) this.inspectIn(continues && this.rank > 0 ? 3 : 0);
    this.moveTo({ timeline, head });
  }

  private continuesHead(first: number): boolean {
    return this.current !== undefined && first <= this.current.head.last + 1;
  }

  /**
   * Starts to wait `intervals` for other members, unless it already does. Returns whether the wait
   * continues.
   */
  private defer(intervals: number): boolean {
    const { intervalMs } = this.settings;
    this.deferral ??= this.deadline(intervals * intervalMs);
    this.uploadAfter = this.deadline(intervalMs / 2);
    return !this.deferral.hasPassed;
  }

  /**
   * The leader (rank 0) uploads after one interval, and followers after 4/3, 3/2, 8/5 … intervals.
   * With equal delays, all members would upload the same entries. With a fixed step for each rank,
   * the loss after a failure would grow with the cluster; these delays stay below two intervals.
   * Under heavy load the slot comes by size, in the same order, before the backlog overflows.
   */
  private hasSlotCome(rank: number): boolean {
    if (!this.uploadAfter.hasPassed) return false;
    if (rank === 0 && this.current === undefined) return true;
    const { pendingSinceMs, pendingSegments } = this.backlog;
    // The difference is absolute, because the clock may have been set back.
    const intervals = Math.abs(this.host.nowMs() - pendingSinceMs) / this.settings.intervalMs;
    return intervals >= 2 - 1 / (1 + rank / 2) || pendingSegments >= (rank === 0 ? 1 : 3 + rank);
  }

  /**
   * Moves to the head of this member's timeline, and returns its name. Returns undefined while the
   * member waits for a proof. Throws if it may not upload.
   */
  private async findTimeline(clusterId: string): Promise<string | undefined> {
    const { archive, backlog, current, settings } = this;
    const tail = current && (await archive.tail(current.timeline, current.head.last));
    let decision = tail && (await this.decide(clusterId, [tail]));
    if (decision?.kind !== "continue") decision = await this.decide(clusterId, await archive.catalogs());
    if (decision.kind === "unencrypted")
      throw new Error("the backup is encrypted; set --backup-recipients, or use another --backup-url");
    if (decision.kind === "not-owner") {
      const { value, reason } = decision.verdict;
      if (value === "unknown") {
        // A member that has caught up through a snapshot has nothing to add until its next entry.
        if (tail?.head && tail.head.last >= backlog.lastIndex) {
          backlog.markArchived(tail.head.last);
          return undefined;
        }
        const isWaiting = this.defer(UNPROVEN_INTERVALS);
        if (isWaiting) return undefined;
      }
      this.moveTo(undefined);
      throw new Error(
        `this member does NOT upload, because ${reason}. Use another --backup-url, or if this cluster replaces the backup's, run "etcdutl backup init ${settings.commandWords} --cluster-id ${clusterId}"`,
      );
    }
    const { timeline, head, snapshots, segments } = decision.catalog;
    if (head !== undefined && timeline !== current?.timeline)
      this.host.log.info(HERE, "continuing a backup timeline", { timeline });
    const isFromAnotherMember = head !== undefined && current !== undefined && head.last > current.head.last;
    if (isFromAnotherMember && head.keys !== archive.keys)
      this.onFailure(
        `another member uploads ${isEncrypted(head) ? "for other recipients" : "without encryption"}; set the same --backup-recipients on every member`,
      );
    for (const { last, fingerprint } of [...snapshots, ...segments])
      if (last > this.conflictIndex && contradicts(fingerprint, backlog.fingerprintAt(last))) {
        this.conflictIndex = last;
        this.inspectIn(0);
      }
    // An upload that was reported as failed may have stored its file.
    if (head?.writer === this.host.writer && head.last > (current?.head.last ?? 0))
      this.onSegmentStored(timeline, head);
    else this.moveTo(head && { timeline, head });
    // Batches are dropped here and not right after their upload, because the loop above must first
    // compare them with what other members have uploaded meanwhile.
    backlog.dropArchived();
    return timeline;
  }

  private async decide(clusterId: string, catalogs: readonly Catalog[]): Promise<UploadDecision> {
    const fingerprints = new Map<string, string>();
    for (const { timeline, head } of catalogs.filter(isBegun))
      if (head.clusterId === clusterId) fingerprints.set(timeline, await this.fingerprintAt(head));
    const heads = catalogs.map(({ head }) => head?.path);
    this.walFingerprints = new Map([...this.walFingerprints].filter(([path]) => heads.includes(path)));
    return decideUpload({ clusterId, keys: this.archive.keys, catalogs, fingerprints });
  }

  /** The fingerprint of this member's log at the end of a segment. */
  private async fingerprintAt(head: ArchiveFile): Promise<string> {
    const { backlog, host } = this;
    // A head that this member wrote, or has compared before, is accepted as it is: its entries may
    // have left the backlog since.
    if (head.writer === host.writer || head.fingerprint === this.current?.head.fingerprint)
      return head.fingerprint;
    if (head.last > backlog.lastIndex) {
      // Only a quorum can tell a member that lags from a cluster that has gone back.
      const caughtUpIndex = await this.source.catchUp();
      if (head.last > caughtUpIndex) return BEYOND_THE_LOG;
    }
    const inBacklog = backlog.fingerprintAt(head.last);
    if (inBacklog !== UNKNOWN) return inBacklog;
    const inWal = this.walFingerprints.get(head.path) ?? this.readFingerprint(head.last);
    this.walFingerprints.set(head.path, inWal);
    return inWal;
  }

  private readFingerprint(index: number): string {
    const { disk } = this.host;
    let entries: Entry[] = [];
    const first = Math.max(1, index - FINGERPRINT_ENTRIES_MAX);
    for (const run of committedEntries(disk, this.settings.walDirectory, first)) {
      entries = entries.at(-1)?.index === run[0]!.index - 1 ? entries.concat(run) : run;
      if (entries.at(-1)!.index >= index) return fingerprintIn(entries, index) ?? UNKNOWN;
    }
    return UNKNOWN;
  }

  private moveTo(current: Uploader["current"]): void {
    this.current = current;
    this.backlog.markArchived(current?.head.last ?? 0);
  }

  // ---- snapshots and retention ------------------------------------------------------------------

  private inspectIn(intervals: number): void {
    const { intervalMs, snapshotIntervalMs } = this.settings;
    this.inspectAfter = this.deadline(Math.min(intervals * intervalMs, snapshotIntervalMs));
  }

  private async maybeInspect({ timeline }: NonNullable<Uploader["current"]>): Promise<void> {
    this.pollAfter = this.deadline(REQUEST_INTERVALS * this.settings.intervalMs);
    if (this.inspectAfter.hasPassed) return await this.inspect(timeline);
    // After a failure, `tick` has scheduled the retry, and a request does not advance it.
    if (this.counters.hasFailedSnapshot) return;
    const request = await this.readRequest(timeline).catch((error) => this.onFailure(error));
    if (request && request.timeMs !== this.seenRequestMs) await this.inspect(timeline);
  }

  private readRequest(timeline: string): Promise<SnapshotRequest | undefined> {
    // A forged request must not stop the snapshots that are due anyway.
    return this.archive.readRecord<SnapshotRequest>(`${timeline}/request`).catch(ignoreDamage);
  }

  private async inspect(timeline: string): Promise<void> {
    const { archive, counters, settings, host } = this;
    this.inspectIn(INSPECTION_INTERVALS);
    const { inspectAfter, isUploader } = this;
    const decision = await this.decide(await this.source.clusterId(), await archive.catalogs());
    const catalog = decision.kind === "continue" ? decision.catalog : undefined;
    if (catalog?.timeline !== timeline || !isBegun(catalog)) {
      // The timeline is gone, or belongs to another cluster. Marking the backlog as pending makes
      // even an idle member look for its timeline again.
      this.backlog.markArchived(0);
      return this.inspectIn(2);
    }
    const check = await archive.lastCheck(timeline);
    const request = await this.readRequest(timeline);
    counters.snapshotAtMs = catalog.snapshots.at(-1)?.timeMs ?? 0;
    counters.verifiedAtMs = check.passedAtMs;
    counters.hasFailedVerification = check.failure !== undefined;
    const evidence = {
      catalog,
      keys: archive.keys,
      knownToRequest: request?.known,
      conflictIndex: this.conflictIndex,
      nowMs: host.nowMs(),
      intervalMs: settings.snapshotIntervalMs,
    };
    const need = isUploader ? decideSnapshot(evidence) : undefined;
    if (need !== undefined) this.noteNeed(catalog, need);
    // The hashes are compared here, because the checks that raise a CORRUPT alarm are off by
    // default.
    if (need !== undefined || this.soundness?.value === "no")
      this.soundness = await this.source.isDataSound();
    await this.mustNotSuspectCorruption(timeline);
    try {
      if (need !== undefined) await this.confirm(catalog, await this.uploadSnapshot(timeline, need.reason));
    } finally {
      // Retention runs even if the snapshot has failed, since the cause may be a lack of space.
      if (settings.retentionMs > 0)
        await this.removeExpired(catalog).catch((error) => this.onExpiryFailure(error));
    }
    if (!isUploader) return;
    this.seenRequestMs = request?.timeMs;
    // A changed deadline means that another gap has appeared during this inspection.
    if (inspectAfter === this.inspectAfter) this.unrestorableSinceMs = 0;
    this.failedInspections = 0;
    counters.hasFailedSnapshot = false;
  }

  private noteNeed({ timeline, head }: Begun, { isUrgent, gapAfter }: SnapshotNeed): void {
    if (isUrgent) this.unrestorableSinceMs ||= head.timeMs;
    if (gapAfter === undefined || gapAfter.path === this.reportedGap) return;
    this.reportedGap = gapAfter.path;
    this.counters.gaps++;
    this.host.log.warn(HERE, "the backup has a gap", { timeline, "after-revision": gapAfter.revision });
  }

  /**
   * Throws if there is evidence of corruption. Unknown soundness passes: such a snapshot is better
   * than none, and it replaces no earlier one.
   */
  private async mustNotSuspectCorruption(timeline: string): Promise<void> {
    const verdict = (await this.source.hasCorruptAlarm()) ? no("a CORRUPT alarm is active") : this.soundness;
    this.counters.suspectsCorruption = verdict?.value === "no";
    this.hasUnrecordedSuspicion ||= this.counters.suspectsCorruption;
    await this.recordSuspicion(timeline);
    if (verdict?.value === "no")
      throw new Error(
        `snapshots and retention are suspended, because the database may be corrupt: ${verdict.reason}`,
      );
  }

  /** A failure must not hold up the log, so the next upload or inspection tries again. */
  private async recordSuspicion(timeline: string): Promise<void> {
    if (!this.hasUnrecordedSuspicion) return;
    try {
      await this.archive.recordDamage(timeline, SUSPICION, true);
      this.hasUnrecordedSuspicion = false;
      this.counters.hasFailedVerification = true;
    } catch (error) {
      this.onFailure(`cannot record that ${SUSPICION}: ${errorMessage(error)}`);
    }
  }

  /**
   * Records that `snapshot` is of a sound database. The member that applies retention may be
   * another one, days later. If two write at once, a confirmation is lost, and files stay longer.
   */
  private async confirm({ timeline, snapshots }: Begun, snapshot: ArchiveFile): Promise<void> {
    const { value, reason } = this.soundness!;
    if (value !== "yes")
      return this.host.log.warn(HERE, "the snapshot is unconfirmed, and replaces no earlier one", { reason });
    const listed = new Set(snapshots.map(({ path }) => path));
    const earlier = (await this.confirmedPaths(timeline)).filter((path) => listed.has(path));
    const kept = earlier.filter((_, i) => earlier.length < CONFIRMED_MAX || i % 2 === 0);
    const record: ConfirmedRecord = { snapshots: [...kept, snapshot.path] };
    await this.archive.writeRecord(`${timeline}/confirmed`, record);
  }

  private async confirmedPaths(timeline: string): Promise<readonly string[]> {
    const record = await this.archive
      .readRecord<ConfirmedRecord>(`${timeline}/confirmed`)
      .catch(ignoreDamage);
    return record?.snapshots ?? [];
  }

  private async removeExpired(catalog: Begun): Promise<void> {
    const { archive, host } = this;
    const { timeline } = catalog;
    const { retentionMs, snapshotIntervalMs } = this.settings;
    const laterMin = Math.ceil(retentionMs / snapshotIntervalMs) - 1;
    const sinceMs = host.nowMs() - retentionMs;
    const due = planExpiry(catalog, sinceMs, laterMin);
    if (due === undefined || due.expired.length === 0) return;
    const expiry = planExpiry(catalog, sinceMs, laterMin, await this.confirmedPaths(timeline));
    if (expiry?.base !== due.base)
      host.log.warn(HERE, "keeping expired backup files, because a snapshot is unconfirmed", {
        snapshot: due.base.path,
      });
    if (expiry === undefined || expiry.expired.length === 0) return;
    // A download is the most expensive evidence, so it is made only if it can decide.
    const isBaseIntact = this.counters.hasFailedVerification
      ? unknown("the snapshot was not read")
      : await isIntact(archive, expiry.base);
    if (isBaseIntact.value === "no") await archive.recordDamage(timeline, isBaseIntact.reason);
    // This comes before the record is read, because a retry may write the suspicion in between.
    if (this.hasUnrecordedSuspicion) return this.onExpiryFailure(SUSPICION);
    // A failed check or an alarm may have come during a long download, so both are read again.
    const check = await archive.lastCheck(timeline);
    this.counters.hasFailedVerification = check.failure !== undefined;
    await this.mustNotSuspectCorruption(timeline);
    const verdict = mayExpire({ check, isBaseIntact });
    if (verdict.value !== "yes") return this.onExpiryFailure(verdict.reason);
    await archive.store.remove(expiry.expired.map(({ path }) => path));
    host.log.info(HERE, "removed expired backup files", { timeline, files: expiry.expired.length });
  }

  private onExpiryFailure(reason: unknown): void {
    this.host.log.warn(HERE, "could not remove expired backup files", { error: errorMessage(reason) });
  }

  private async uploadSnapshot(timeline: string, reason: string): Promise<ArchiveFile> {
    const { source, host } = this;
    const { last, revision } = await source.openSnapshot();
    try {
      const fingerprint = this.backlog.fingerprintAt(last);
      // A restore uses no snapshot that is ahead of the head, since nothing ties it to the
      // timeline.
      if (last > (this.current?.head.last ?? 0)) await this.runUpload(true);
      if (this.current?.timeline !== timeline || last > this.current.head.last || fingerprint === UNKNOWN)
        throw new Error("the snapshot waits for the log before it");
      const { clusterId } = this.current.head;
      const timeMs = host.nowMs();
      const info = {
        first: 0,
        last,
        revision,
        timeMs,
        fingerprint,
        parent: UNKNOWN,
        clusterId,
        writer: host.writer,
      };
      const snapshot = await this.write(timeline, info, this.snapshotChunks(timeline));
      this.counters.snapshotAtMs = timeMs;
      host.log.info(HERE, "archived a snapshot", { timeline, revision, reason });
      return snapshot;
    } finally {
      await source.closeSnapshot();
    }
  }

  private async *snapshotChunks(timeline: string) {
    const { source } = this;
    for (let chunk = await source.readSnapshot(); chunk; chunk = await source.readSnapshot()) yield chunk;
    // An alarm that was raised meanwhile discards the file.
    await this.mustNotSuspectCorruption(timeline);
  }

  private async write(...file: Parameters<Archive["write"]>): Promise<ArchiveFile> {
    const written = await this.archive.write(...file);
    this.counters.uploadedBytes += written.bytes;
    return written;
  }

  private deadline(delayMs: number): Deadline {
    return new Deadline(this.host, delayMs);
  }

  private onFailure(error: unknown): void {
    this.counters.failures++;
    if (!this.warnAfter.hasPassed) return;
    this.warnAfter = this.deadline(WARNING_INTERVAL_MS);
    const advice =
      error instanceof UnmarkedError && error.isMissing
        ? `. If it is a new location, run "etcdutl backup init ${this.settings.commandWords}"`
        : "";
    this.host.log.warn(HERE, "backup failed", { error: errorMessage(error) + advice });
  }
}

/**
 * Chains and retention go by the names of files. A segment that lacked what its name states would
 * count as restorable until someone needs it.
 */
function mustBeSegment(batches: readonly Batch[]): void {
  assert(batches[0]!.first > 0, "a segment is not named like a snapshot");
  assert(batches.at(-1)!.revision > 0, "a segment ends at a known revision");
  assert(batches.at(-1)!.fingerprint !== UNKNOWN, "a head has a fingerprint, by which members prove it");
  for (let i = 1; i < batches.length; i++) {
    const [before, batch] = [batches[i - 1]!, batches[i]!];
    assert(batch.first === before.last + 1, "a segment has no gap");
    assert(batch.previous === before.fingerprint, "the batches of a segment are of one history");
  }
}

/** The end of a delay. It also passes when the clock is set back, which must not stop backups. */
class Deadline {
  private readonly clock: Pick<UploaderHost, "nowMs">;
  private readonly startMs: number;
  private readonly delayMs: number;

  constructor(clock: Deadline["clock"], delayMs: number) {
    this.clock = clock;
    this.startMs = clock.nowMs();
    this.delayMs = delayMs;
  }

  get hasPassed(): boolean {
    return Math.abs(this.clock.nowMs() - this.startMs) >= this.delayMs;
  }
}
