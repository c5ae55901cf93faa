/** All that backup does on the member's thread: it copies applied entries, and opens snapshots. */

import { assert } from "@etcd-ts/base";
import { AlarmType, type Entry, sizeOfEntry, writeEntry } from "@etcd-ts/proto";
import { hex, type MemberHandle, type MemberView, type ServedMember } from "@etcd-ts/server";
import { hasChecksums } from "@etcd-ts/storage";
import { type AppliedBatch, withoutToken } from "../archive/batch.ts";
import { agreesWithPeers, type Hashes, isDataSound, type Verdict } from "../decisions/verdict.ts";
import type { Source } from "./protocol.ts";

/** The resolution of a restore to a time. */
const BATCH_MS = 100;
const BATCH_BYTES = 1024 * 1024;
const CHUNK_BYTES = 1024 * 1024;
const ABANDONED = "the snapshot was abandoned, because the database was growing toward its quota";

interface OpenSnapshot {
  readonly job: ReturnType<ServedMember["jobs"]["openSnapshot"]>;
  /** The size of the database at which the snapshot is abandoned. */
  readonly databaseBytesMax: number;
  isComplete: boolean;
  read?: { resolve(chunk: Uint8Array): void; reject(error: Error): void };
}

/** Resolves with the hashes of this member and its peers at one revision, if they are comparable. */
export type CompareHashes = () => Promise<Hashes>;

export class MemberSource implements Source {
  private readonly member: MemberView;
  private readonly nowMs: () => number;
  private buffer = Buffer.allocUnsafeSlow(BATCH_BYTES);
  private length = 0;
  private readonly batch = { first: 0, last: 0, revision: 0, leases: 0, authRevision: 0, isLate: false };
  private readonly timer = setTimeout(() => this.flush(), BATCH_MS).unref();
  private snapshot: OpenSnapshot | undefined;
  private alarmIndex = 0;
  private differingHashes: Hashes | undefined;

  constructor(
    private readonly handle: MemberHandle,
    private readonly compareHashes: CompareHashes,
    private readonly onBatch: (batch: AppliedBatch) => void,
    nowMs = Date.now,
  ) {
    this.nowMs = nowMs;
    this.member = handle.view;
    this.member.observeApplied((entry) => this.add(withoutToken(entry)));
  }

  private add(entry: Entry): void {
    const { batch, member } = this;
    assert(entry.index > batch.last, "an entry is archived once, in the order of the log");
    const size = sizeOfEntry(entry);
    if (entry.index !== batch.last + 1 || this.length + 4 + size > BATCH_BYTES) this.flush();
    if (4 + size > this.buffer.length) this.buffer = Buffer.allocUnsafeSlow(4 + size);
    if (this.length === 0) {
      batch.first = entry.index;
      batch.isLate = !member.isPublished;
      this.timer.refresh();
    }
    this.length = writeEntry(entry, this.buffer, this.buffer.writeUInt32LE(size, this.length));
    batch.last = entry.index;
    batch.revision = entry.index === member.backend.consistentIndex ? member.store.currentRevision : 0;
    batch.leases = member.lessor.count;
    batch.authRevision = member.auth.revision;
    if (member.alarms.isActive(AlarmType.CORRUPT)) this.alarmIndex = entry.index;
  }

  flush(): void {
    if (this.length === 0) return;
    const data = new Uint8Array(this.buffer.subarray(0, this.length));
    this.length = 0;
    this.onBatch({ ...this.batch, alarmIndex: this.alarmIndex, timeMs: this.nowMs(), data });
    // No page is reused while a snapshot is open. A stalled upload must not lead to NOSPACE.
    if (this.snapshot && this.member.backend.size > this.snapshot.databaseBytesMax) void this.closeSnapshot();
  }

  async rank(): Promise<number> {
    const { isLeader, membership, id } = this.member;
    return isLeader ? 0 : 1 + membership.list().filter((other) => other.id < id).length;
  }

  async catchUp(): Promise<number> {
    await this.handle.readBarrier();
    return this.member.backend.consistentIndex;
  }

  async clusterId(): Promise<string> {
    return hex(this.member.options.clusterId);
  }

  async isDataSound(): Promise<Verdict> {
    let hashes = await this.compareHashes();
    const { membership, id } = this.member;
    const needsHash = membership.list().some((other) => other.id !== id && !other.isLearner);
    // Peers that have fallen silent do not refute a difference.
    if (needsHash && agreesWithPeers(hashes).value === "unknown") hashes = this.differingHashes ?? hashes;
    this.differingHashes = agreesWithPeers(hashes).value === "no" ? hashes : undefined;
    const root = this.member.backend.pinCommitted();
    root.release();
    const hasCorruptAlarm = await this.hasCorruptAlarm();
    return isDataSound({ ...hashes, hasChecksums: hasChecksums(root), hasCorruptAlarm }, needsHash);
  }

  async hasCorruptAlarm(): Promise<boolean> {
    return this.member.alarms.isActive(AlarmType.CORRUPT);
  }

  openSnapshot(): ReturnType<Source["openSnapshot"]> {
    return this.handle.request((member, resolve) => {
      member.jobs.openSnapshot({
        onOpen: (job, bytes) => {
          const databaseBytesMax = growthLimit(bytes, member.status.quotaBytes);
          this.snapshot = { job, databaseBytesMax, isComplete: false };
          // The member may have applied more entries by now, so index and revision must come from
          // the committed root.
          const { index, revision } = this.member.committed;
          resolve({ last: index, revision });
        },
        onChunk: ({ bytes, digest }) => {
          if (this.snapshot === undefined) return;
          this.snapshot.read?.resolve(digest ? Buffer.concat([bytes, digest]) : bytes);
          if (digest === undefined) return;
          this.snapshot.job.end();
          this.snapshot.isComplete = true;
        },
      });
    });
  }

  readSnapshot(): Promise<Uint8Array | undefined> {
    const { snapshot } = this;
    return new Promise((resolve, reject) => {
      if (snapshot === undefined) return reject(new Error(ABANDONED));
      if (snapshot.isComplete) return resolve(undefined);
      snapshot.read = { resolve, reject };
      this.handle.submit(() => snapshot.job.next(CHUNK_BYTES));
    });
  }

  async closeSnapshot(): Promise<void> {
    const { snapshot } = this;
    if (snapshot === undefined) return;
    this.handle.submit(() => snapshot.job.end());
    snapshot.read?.reject(new Error(ABANDONED));
    this.snapshot = undefined;
  }
}

/**
 * Returns the size to which the database may grow while a snapshot is open. It may use half of the
 * remaining quota, but never the quota's last tenth, which repeated attempts would use up.
 */
export function growthLimit(bytes: number, quotaBytes: number): number {
  if (quotaBytes <= bytes) return Number.POSITIVE_INFINITY;
  return Math.max(bytes, Math.min((bytes + quotaBytes) / 2, 0.9 * quotaBytes));
}
