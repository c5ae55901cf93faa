/**
 * Keeps an archive up to date. Every member runs an uploader, and they coordinate only through the
 * archive: each uploads what is still missing when its turn comes. The leader's turn is after one
 * interval and the others' are later, in the order of their IDs. So followers take over if the
 * leader is upstream's, is gone, or cannot reach the storage. Two uploaders at once are harmless.
 *
 * Snapshots and retention are a second task, so that a long snapshot does not delay the log. It is
 * suspended while the database may be corrupt: the log does not come from the database, so with an
 * earlier snapshot it still gives the right data.
 */

import { assert, errorMessage, HERE, type Logger } from "@etcd-ts/base";
import type { Archive } from "../archive/archive.ts";
import { type AppliedBatch, type Batch, contradicts, encodeSegment, UNKNOWN } from "../archive/batch.ts";
import {
  type ArchiveFile,
  type Catalog,
  chainsOf,
  type FileInfo,
  hasFailedVerification,
  isEncrypted,
  lastFile,
  newTimeline,
  numberOf,
  randomId,
  totalBytes,
} from "../archive/catalog.ts";
import { ForeignClusterError, historyOf, originOf } from "../archive/lineage.ts";
import { expiredPaths } from "../archive/retention.ts";
import { Backlog } from "./backlog.ts";
import { type BackupSettings, BackupStatus, type Source } from "./protocol.ts";

/** The whole timeline is listed once in this many intervals, to find missing and expired files. */
const INSPECTION_INTERVALS = 120;
/** An idle uploader looks for a requested snapshot once in this many intervals. */
const REQUEST_INTERVALS = 6;
/** Less log than this is quick to replay, however small the database is. */
const LOG_BYTES_PER_SNAPSHOT_MIN = 64 * 1024 * 1024;
const RETRY_MS_MAX = 1000;
const WARNING_INTERVAL_MS = 60_000;

export class Uploader {
  private readonly archive: Archive;
  private readonly source: Source;
  private readonly settings: BackupSettings;
  private readonly log: Pick<Logger, "info" | "warn">;
  private readonly writer = randomId();
  private readonly backlog: Backlog;
  private readonly counters = new BackupStatus();
  /** The timeline that is known to be this member's history, and its last segment. */
  private current: { readonly timeline: string; readonly head: FileInfo } | undefined;
  /** For each timeline, the index up to which it was listed, or that it is another history. */
  private readonly seen = new Map<string, number | "foreign">();
  /** The timeline whose origin is recorded, and that has no segment yet. */
  private announced: string | undefined;
  private hasLeftTimeline = false;
  /** It holds until there is another timeline. An empty cluster must not pass by growing. */
  private rejection: { readonly timeline: string; readonly error: Error } | undefined;
  private servedRequest: string | undefined;
  private pollAfter = new Deadline(0);
  private foundEncrypted = false;
  private rank = 0;
  private uploading: Promise<void> | undefined;
  private inspecting: Promise<void> | undefined;
  private uploadAfter = new Deadline(0);
  private inspectAfter = new Deadline(0);
  private warnAfter = new Deadline(0);
  /** Until then, the member leaves a new timeline or a gap to others that may know more. */
  private deferral: Deadline | undefined;
  /** Since when the end of the timeline lacks a snapshot. 0 if it has one. */
  private unrestorableSinceMs = 0;
  private reportedGap = "";
  private failedInspections = 0;

  constructor(archive: Archive, source: Source, settings: BackupSettings, log: Uploader["log"]) {
    this.archive = archive;
    this.source = source;
    this.settings = settings;
    this.log = log;
    this.backlog = new Backlog(settings.backlogBytesMax);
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
    return this.current?.head.writer === this.writer;
  }

  add(batch: AppliedBatch): void {
    this.backlog.add(batch);
  }

  /** Starts the work that is due, and resolves when it has ended. Never rejects. */
  async tick(isLast = false): Promise<void> {
    if (this.uploading !== undefined) return;
    let hasFailed = false;
    this.uploading = this.uploadLog(isLast).catch((error) => {
      hasFailed = true;
      this.uploadAfter = new Deadline(Math.min(RETRY_MS_MAX, this.settings.intervalMs));
      this.onFailure(error);
    });
    await this.uploading;
    this.uploading = undefined;
    // The storage may be full, and then nobody becomes the uploader until files have expired.
    const hasWork = this.isUploader || (hasFailed && this.current !== undefined);
    if (this.inspecting !== undefined || !hasWork) return;
    if (!this.inspectAfter.hasPassed && !this.pollAfter.hasPassed) return;
    this.inspecting = this.maybeInspect(this.current!).catch((error) => {
      this.counters.hasFailedSnapshot = true;
      // A comparison makes all members read their databases, so it is not repeated early.
      if (!this.counters.suspectsCorruption)
        this.inspectIn(Math.min(2 ** this.failedInspections++, INSPECTION_INTERVALS / 10));
      this.onFailure(error);
    });
    await this.inspecting;
    this.inspecting = undefined;
  }

  /** Uploads the backlog without waiting for this member's turn. */
  async finish(): Promise<void> {
    while (this.uploading !== undefined) await this.uploading;
    await this.tick(true);
    await this.inspecting;
  }

  // ---- the log ----------------------------------------------------------------------------------

  private async uploadLog(isLast: boolean): Promise<void> {
    const { backlog, settings } = this;
    const isDue = (rank: number) => backlog.pendingSinceMs > 0 && (isLast || this.isTurnOf(rank));
    if (!isDue(0)) return;
    this.rank = await this.source.rank();
    if (!isDue(this.rank)) return;
    const timeline = await this.findTimeline();
    for (const { lastIndex } = backlog; isDue(this.rank) && (this.current?.head.last ?? 0) < lastIndex; ) {
      const batches = backlog.nextSegment();
      if (batches.length === 0) return;
      const { data: _, ...head } = { ...batches.at(-1)!, first: batches[0]!.first, writer: this.writer };
      const continues = this.current !== undefined && head.first <= this.current.head.last + 1;
      // A leader that has restarted may lack entries that a follower still has.
      const mayBeContinued = !isLast && [...this.seen.values()].some((index) => index !== "foreign");
      if (!continues && (this.rank > 0 || mayBeContinued)) {
        this.deferral ??= new Deadline((this.rank > 0 ? 2 : 1) * settings.intervalMs);
        this.uploadAfter = new Deadline(settings.intervalMs / 2);
        if (!this.deferral.hasPassed) return;
      }
      assert((this.current?.timeline ?? timeline) === timeline, "a segment goes to the member's timeline");
      mustBeSegment(batches);
      if (this.current === undefined) await this.announce(timeline);
      await this.write(timeline, head, [encodeSegment({ origin: settings.origin, batches })]);
      this.announced = undefined;
      if (this.current === undefined) this.log.info(HERE, "started a backup timeline", { timeline });
      if (!continues) this.unrestorableSinceMs ||= backlog.pendingSinceMs;
      // A follower that steps in once must not repeat a snapshot that the leader is uploading.
      if (!continues || !this.isUploader) this.inspectIn(continues && this.rank > 0 ? 3 : 0);
      this.moveTo({ timeline, head });
    }
    this.deferral = undefined;
  }

  /** Records the origin of a new timeline. Throws if the archive is another cluster's. */
  private async announce(timeline: string): Promise<void> {
    const { archive, source, settings } = this;
    if (this.announced === timeline) return;
    if (this.rejection?.timeline === timeline) throw this.rejection.error;
    this.mustMatchEncryption();
    const catalogs = await archive.nonemptyCatalogs();
    const evidence = {
      differsFrom: (other: string) => typeof this.seen.get(other) !== "number",
      hasForked: settings.startsTimeline || this.hasLeftTimeline,
      declaredParent: settings.parent,
    };
    const decide = async () => {
      const { revision } = await source.identity();
      // A member that lags looks like a cluster that has gone back.
      if (catalogs.some((catalog) => lastFile(catalog).revision > revision)) await source.catchUp();
      return originOf(timeline, await source.identity(), evidence, catalogs);
    };
    const origin = await decide().catch((error) => {
      if (error instanceof ForeignClusterError) this.rejection = { timeline, error };
      throw error;
    });
    await archive.recordOrigin(timeline, origin);
    this.announced = timeline;
    if (origin.parent === undefined || origin.history === numberOf(timeline)) return;
    this.counters.gaps++;
    this.log.warn(HERE, "the backup has a gap", {
      timeline: origin.parent.timeline,
      "after-index": origin.parent.index,
    });
  }

  /**
   * The leader (rank 0) uploads after one interval, and followers after 4/3, 3/2, 8/5 … intervals.
   * With equal delays, all members would upload the same entries. With a fixed step for each rank,
   * the loss after a failure would grow with the cluster; these delays stay below two intervals.
   * Under heavy load the turn comes by size, in the same order, before the backlog overflows.
   */
  private isTurnOf(rank: number): boolean {
    if (!this.uploadAfter.hasPassed) return false;
    if (rank === 0 && this.current === undefined) return true;
    const { pendingSinceMs, pendingSegments } = this.backlog;
    // The clock may have been set back.
    const intervals = Math.abs(Date.now() - pendingSinceMs) / this.settings.intervalMs;
    // Rank 0 waits one interval, rank 1 4/3, rank 2 3/2: members take over one after another, so
    // that they do not upload the same entries, and all within two intervals.
    return intervals >= 2 - 1 / (1 + rank / 2) || pendingSegments >= (rank === 0 ? 1 : 3 + rank);
  }

  /** Moves to the newest timeline of this member's history. Returns it, or an unused name. */
  private async findTimeline(): Promise<string> {
    const timelines = await this.archive.timelines();
    for (const timeline of timelines.toReversed()) {
      const head = await this.matchingHead(timeline);
      if (head === undefined) continue;
      if (timeline !== this.current?.timeline)
        this.log.info(HERE, "continuing a backup timeline", { timeline });
      this.moveTo({ timeline, head });
      // Not directly after an upload: the batches must be compared with concurrent uploads first.
      this.backlog.dropArchived();
      return timeline;
    }
    if (this.current !== undefined)
      this.log.warn(HERE, "the backup timeline was removed, or another cluster writes to it", {
        timeline: this.current.timeline,
      });
    this.hasLeftTimeline ||= this.current !== undefined;
    this.moveTo(undefined);
    // A failed upload may leave an empty directory, so each attempt uses the same name.
    return newTimeline([...this.seen.keys()].sort(), this.writer);
  }

  /** The last segment of a timeline, if the local log continues it. */
  private async matchingHead(timeline: string): Promise<FileInfo | undefined> {
    const { backlog, seen, archive } = this;
    const from = seen.get(timeline) ?? 0;
    if (from === "foreign") return undefined;
    let { segments } = await archive.catalog(timeline, from);
    if (segments.length === 0 && from > 0) ({ segments } = await archive.catalog(timeline));
    const head = segments.at(-1);
    if (head === undefined) return undefined;
    this.foundEncrypted ||= segments.some(isEncrypted);
    if (timeline === this.current?.timeline && head.last > this.current.head.last) this.checkEncryption(head);
    // Only a quorum can tell a member that lags from a cluster whose indexes have restarted.
    // The backlog cannot: it lacks the entries that arrived in a snapshot.
    const isAhead = head.last > backlog.lastIndex && head.last > (await this.source.catchUp());
    const mayContinue = this.current !== undefined || !this.settings.startsTimeline;
    const differs = ({ last, fingerprint }: FileInfo) =>
      contradicts(fingerprint, backlog.fingerprintAt(last));
    const isForeign = !mayContinue || isAhead || segments.some(differs);
    seen.set(timeline, isForeign ? "foreign" : head.last);
    const isProven = head.fingerprint !== UNKNOWN && head.fingerprint === backlog.fingerprintAt(head.last);
    return !isForeign && (isProven || timeline === this.current?.timeline) ? head : undefined;
  }

  /** The member that lacks the recipients cannot notice that, unless it finds an encrypted file. */
  private checkEncryption(uploaded: ArchiveFile): void {
    if (this.settings.recipients.length === 0 || isEncrypted(uploaded)) return;
    this.onFailure("another member uploads without encryption; set --backup-recipients on every member");
  }

  private moveTo(current: Uploader["current"]): void {
    this.current = current;
    this.backlog.markArchived(current?.head.last ?? 0);
  }

  // ---- snapshots and retention ------------------------------------------------------------------

  private inspectIn(intervals: number): void {
    const { intervalMs, snapshotIntervalMs } = this.settings;
    this.inspectAfter = new Deadline(Math.min(intervals * intervalMs, snapshotIntervalMs));
  }

  private async maybeInspect({ timeline, head }: NonNullable<Uploader["current"]>): Promise<void> {
    this.pollAfter = new Deadline(REQUEST_INTERVALS * this.settings.intervalMs);
    if (this.inspectAfter.hasPassed) return await this.inspect(timeline);
    // A failure has its own pace of retries.
    if (this.counters.hasFailedSnapshot) return;
    const tail = await this.archive.catalog(timeline, head.last).catch((error) => this.onFailure(error));
    const isNew = ({ path, timeMs }: Catalog["requests"][number]) =>
      path !== this.servedRequest && timeMs >= this.counters.snapshotAtMs;
    if (tail?.requests.some(isNew)) await this.inspect(timeline);
  }

  private pendingRequest({ requests, snapshots }: Catalog): string | undefined {
    return requests.find(
      ({ path, timeMs }) => path !== this.servedRequest && timeMs === snapshots.at(-1)?.timeMs,
    )?.path;
  }

  private async inspect(timeline: string): Promise<void> {
    const { archive, counters, settings } = this;
    this.inspectIn(INSPECTION_INTERVALS);
    const { inspectAfter, current, isUploader } = this;
    const catalog = await archive.catalog(timeline);
    counters.snapshotAtMs = catalog.snapshots.at(-1)?.timeMs ?? 0;
    counters.verifiedAtMs =
      catalog.verifications.findLast(({ hasPassed }) => hasPassed)?.timeMs ?? counters.verifiedAtMs;
    counters.hasFailedVerification = hasFailedVerification(catalog);
    // The end of the log was deleted. An idle member would not notice that otherwise.
    if ((catalog.segments.at(-1)?.last ?? 0) < current!.head.last) {
      this.backlog.markArchived(0);
      return this.inspectIn(2);
    }
    const reason = isUploader ? this.snapshotReason(catalog) : undefined;
    await this.mustTrustDatabase(reason !== undefined);
    try {
      if (reason !== undefined) await this.uploadSnapshot(timeline, reason);
    } finally {
      // The snapshot may have failed for lack of space.
      if (settings.retentionMs > 0) await this.removeExpired(catalog);
    }
    if (!isUploader) return;
    this.servedRequest = this.pendingRequest(catalog) ?? this.servedRequest;
    // Otherwise another gap has appeared meanwhile.
    if (inspectAfter === this.inspectAfter) this.unrestorableSinceMs = 0;
    this.failedInspections = 0;
    counters.hasFailedSnapshot = false;
  }

  /** Throws if the database may be corrupt. */
  private async mustTrustDatabase(comparesWithPeers: boolean): Promise<void> {
    const { source } = this;
    const hasAlarm = await source.hasCorruptAlarm();
    // The checks that raise the alarm are off by default.
    const isSuspect = hasAlarm || (comparesWithPeers && (await source.differsFromPeers()));
    this.counters.suspectsCorruption = isSuspect;
    if (!isSuspect) return;
    const reason = hasAlarm
      ? "a CORRUPT alarm is active"
      : "this member's data differs from that of its peers";
    throw new Error(`snapshots and retention are suspended, because ${reason}`);
  }

  private async removeExpired(catalog: Catalog): Promise<void> {
    const { archive } = this;
    const { timeline } = catalog;
    const { retentionMs, keepDaily, keepWeekly } = this.settings;
    // The timelines from before a restore may have writes that exist nowhere else. They stay.
    const all = (await archive.timelines()).length > 1 ? await archive.nonemptyCatalogs() : [];
    const earlier = historyOf(catalog, all).filter((other) => other.timeline < timeline);
    const expired = expiredPaths(catalog, earlier, {
      sinceMs: Date.now() - retentionMs,
      keepDaily,
      keepWeekly,
    });
    if (expired.length === 0) return;
    // A long snapshot may have been uploaded since the listing.
    if (hasFailedVerification(await archive.catalog(timeline)))
      return this.log.warn(HERE, "backup retention is suspended until a verification passes", { timeline });
    await this.mustTrustDatabase(false);
    await archive.store.remove(expired).then(
      () => this.log.info(HERE, "removed expired backup files", { timeline, files: expired.length }),
      (error) => this.log.warn(HERE, "could not remove expired backup files", { error: errorMessage(error) }),
    );
  }

  /** Why a snapshot is due, if it is. Reports a gap at the end of the timeline. */
  private snapshotReason(catalog: Catalog): string | undefined {
    const chains = chainsOf(catalog);
    const { snapshots, segments } = chains.at(-1)!;
    const snapshot = snapshots.at(-1);
    if (snapshot === undefined) {
      this.unrestorableSinceMs ||= segments[0]!.timeMs;
      const before = chains.at(-2)?.end;
      if (before === undefined) return "the timeline has no snapshot";
      if (this.reportedGap !== before.path) {
        this.reportedGap = before.path;
        this.counters.gaps++;
        this.log.warn(HERE, "the backup has a gap", {
          timeline: catalog.timeline,
          "after-revision": before.revision,
        });
      }
      return "the log has a gap";
    }
    if (this.pendingRequest(catalog) !== undefined) return "it was requested";
    const logBytes = totalBytes(segments.filter(({ last }) => last > snapshot.last));
    if (logBytes > Math.max(snapshot.bytes, LOG_BYTES_PER_SNAPSHOT_MIN))
      return "the log has outgrown the snapshot";
    const isOld = Math.abs(Date.now() - snapshot.timeMs) >= this.settings.snapshotIntervalMs;
    return isOld && logBytes > 0 ? "the snapshot interval has passed" : undefined;
  }

  private async uploadSnapshot(timeline: string, reason: string): Promise<void> {
    const { source, writer } = this;
    const { last, revision } = await source.openSnapshot();
    const info = {
      first: 0,
      last,
      revision,
      timeMs: Date.now(),
      fingerprint: this.backlog.fingerprintAt(last),
      writer,
    };
    const mustTrustDatabase = () => this.mustTrustDatabase(false);
    async function* chunks() {
      for (let chunk = await source.readSnapshot(); chunk; chunk = await source.readSnapshot()) yield chunk;
      // An alarm that was raised meanwhile discards the file.
      await mustTrustDatabase();
    }
    await this.write(timeline, info, chunks()).finally(() => source.closeSnapshot());
    this.counters.snapshotAtMs = info.timeMs;
    this.log.info(HERE, "archived a snapshot", { timeline, revision, reason });
  }

  private async write(...file: Parameters<Archive["write"]>): Promise<void> {
    this.mustMatchEncryption();
    const bytes = await this.archive.write(...file);
    this.counters.uploadedBytes += bytes;
  }

  private mustMatchEncryption(): void {
    if (this.foundEncrypted && this.settings.recipients.length === 0)
      throw new Error("the backup is encrypted; set --backup-recipients, or use another --backup-url");
  }

  private onFailure(error: unknown): void {
    this.counters.failures++;
    if (!this.warnAfter.hasPassed) return;
    this.warnAfter = new Deadline(WARNING_INTERVAL_MS);
    this.log.warn(HERE, "backup failed", { error: errorMessage(error) });
  }
}

/**
 * Chains and retention go by the names of files. A segment that lacked what its name states would
 * count as restorable until someone needs it.
 */
function mustBeSegment(batches: readonly Batch[]): void {
  assert(batches[0]!.first > 0, "a segment is not named like a snapshot");
  assert(batches.at(-1)!.revision > 0, "a segment ends at a known revision");
  for (let i = 1; i < batches.length; i++) {
    const [before, batch] = [batches[i - 1]!, batches[i]!];
    assert(batch.first === before.last + 1, "a segment has no gap");
    assert(batch.previous === before.fingerprint, "the batches of a segment are of one history");
  }
}

/** The end of a delay. It also passes when the clock is set back, which must not stop backups. */
class Deadline {
  private readonly startMs = Date.now();
  private readonly delayMs: number;

  constructor(delayMs: number) {
    this.delayMs = delayMs;
  }

  get hasPassed(): boolean {
    return Math.abs(Date.now() - this.startMs) >= this.delayMs;
  }
}
