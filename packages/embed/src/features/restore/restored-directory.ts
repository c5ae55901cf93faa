/**
 * Builds a data directory from a backup under a temporary name, and renames it into place. A
 * separate `--wal-dir` takes a second rename, which the next start makes up for after a crash.
 */

import { readdirSync, statSync, truncateSync } from "node:fs";
import { type Archive, restore } from "@etcd-ts/backup";
import { errorMessage, HERE, type Logger } from "@etcd-ts/base";
import { type RestoredCluster, writeRestored } from "@etcd-ts/repair";
import { decodeMemberList, type MemberRecord } from "@etcd-ts/server";
import {
  Committer,
  type DataDirectory,
  dataDirectory,
  parentOf,
  prepareDataDirectory,
  RealDisk,
} from "@etcd-ts/storage";
import type { Config } from "../../config/config.ts";

export const BY_HAND = 'restore by hand with "etcdutl backup restore"';
const REVISION_BUMP = 1_000_000_000;
const DIGEST_BYTES = 32;
const LOOPBACK = /^https?:\/\/(localhost|127\.[\d.]+|\[::1\]):/;

export interface RestorePoint {
  readonly timeline: string;
  readonly index: number;
  /** Of this timeline and the earlier ones. */
  readonly highestRevision: number;
  /** Why only an operator can decide to restore it. */
  readonly doubt: string | false;
}

/** Whether no member responds at these peer URLs. */
type IsSilent = (urls: readonly string[]) => Promise<boolean>;

export class RestoredDirectory {
  private readonly disk = new RealDisk();
  private readonly log: Logger;
  private readonly target: DataDirectory;
  private readonly staged: DataDirectory;

  constructor({ dataDir, walDir }: Config, log: Logger) {
    this.log = log;
    this.target = dataDirectory(dataDir, walDir);
    const { root, member, wal } = this.target;
    const stagedRoot = `${root}/restore.tmp`;
    const stagedWal = wal.startsWith(`${member}/`)
      ? stagedRoot + wal.slice(root.length)
      : `${wal}.restore.tmp`;
    this.staged = dataDirectory(stagedRoot, stagedWal);
  }

  get hasFiles(): boolean {
    const { member } = this.target;
    return (
      this.disk.exists(member) &&
      readdirSync(member, { recursive: true, withFileTypes: true }).some((entry) => !entry.isDirectory())
    );
  }

  /** Returns whether a restore lacked only its second rename. Removes what any other has left. */
  finishInterrupted(): boolean {
    const { disk, staged, target } = this;
    const isRenamed = disk.exists(staged.root) && !disk.exists(staged.member) && disk.exists(target.database);
    const isComplete = isRenamed && disk.exists(staged.wal);
    if (isComplete) this.move(staged.wal, target.wal);
    this.removeStaged();
    return isComplete;
  }

  async restore(
    archive: Archive,
    point: RestorePoint,
    cluster: RestoredCluster,
    isSilent: IsSilent,
  ): Promise<void> {
    const { disk, log, staged, target } = this;
    const { timeline } = point;
    log.info(HERE, "restoring from the backup", { timeline });
    try {
      if (point.doubt) throw new Error(point.doubt);
      prepareDataDirectory(disk, staged);
      const restored = await restore(archive, staged.database, {
        timeline,
        target: { by: "last", value: point.index },
        bump: REVISION_BUMP,
        bumpFrom: point.highestRevision,
        onDamage: (error) => log.warn(HERE, "found damage in the backup", { error }),
      });
      if (restored.hasCorruptAlarm)
        throw new Error("it has a CORRUPT alarm, so its snapshots may be corrupt");
      truncateSync(staged.database, statSync(staged.database).size - DIGEST_BYTES);
      await mustCoverVoters(this.stagedVoters(), cluster, isSilent);
      writeRestored(disk, staged, cluster, log);
      if (this.hasFiles) throw new Error("another process has written to the data directory");
      this.move(staged.member, target.member);
      log.warn(HERE, "restored from the backup; later writes are lost", {
        timeline,
        revision: restored.revision,
        time: new Date(restored.timeMs).toISOString(),
        "new-revision": restored.newRevision,
      });
    } catch (error) {
      throw new Error(
        `cannot restore timeline ${timeline}: ${errorMessage(error)}. As a last resort, ${BY_HAND}`,
      );
    } finally {
      this.finishInterrupted();
    }
  }

  private stagedVoters(): MemberRecord[] {
    const committer = Committer.open(this.disk, this.staged.database, { sync: true })!;
    try {
      const records = committer.opened.small.filter(({ bucket }) => bucket === "members");
      const list = `[${records.map(({ value }) => Buffer.from(value).toString())}]`;
      return decodeMemberList(list)!.filter(({ isLearner }) => !isLearner);
    } finally {
      committer.close();
    }
  }

  private move(from: string, to: string): void {
    this.disk.removeTree(to);
    this.disk.rename(from, to);
    for (const path of [to, from]) this.disk.syncDirectory(parentOf(path));
  }

  /** The WAL goes first, so that an incomplete one is never taken for a finished restore. */
  private removeStaged(): void {
    for (const path of [this.staged.wal, this.staged.root]) this.disk.removeTree(path);
  }
}

/**
 * Only the members of `--initial-cluster` have confirmed the loss, and that flag is often outdated:
 * on the first member of a cluster that has grown, it lists no other.
 */
async function mustCoverVoters(
  voters: readonly MemberRecord[],
  { name, members }: RestoredCluster,
  isSilent: IsSilent,
): Promise<void> {
  const listed = members.flatMap(({ peerUrls }) => peerUrls);
  const unlisted = voters.filter(({ peerUrls }) => !peerUrls.some((url) => listed.includes(url)));
  const urls = unlisted.flatMap(({ peerUrls }) => peerUrls);
  if (unlisted.length === 0) return;
  // A single embedded member gets another port at each start.
  const isAlone = voters.length === 1 && members.length === 1;
  if (isAlone && [...urls, ...listed].every((url) => LOOPBACK.test(url)) && (await isSilent(urls))) return;
  throw new Error(
    `its cluster may still be running, because --initial-cluster lacks its members at ${urls.join(", ")}. If it is, use "etcdctl member replace ${name} --dead"; otherwise list them`,
  );
}
