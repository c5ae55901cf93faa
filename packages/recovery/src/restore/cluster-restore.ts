/**
 * The restore of a whole cluster in place: an operator writes a consent into the backup location,
 * and each member without data then builds its data directory. `decisions/empty-start.ts` has the
 * rules.
 *
 * A directory is built under a temporary name, and renamed into place. A separate `--wal-dir` takes
 * a second rename, which the next start makes up for after a crash.
 */

import { errorMessage, HERE, type Logger } from "@etcd-ts/base";
import { bootstrapCluster, hex, type InitialMember } from "@etcd-ts/server";
import {
  type DataDirectory,
  type Disk,
  dataDirectory,
  parentOf,
  prepareDataDirectory,
  walExists,
} from "@etcd-ts/storage";
import { type Archive, UnmarkedError } from "../archive/archive.ts";
import { type Consent, endsOf, newTimeline, randomId, type TimelineOrigin } from "../archive/catalog.ts";
import {
  decideByLocation,
  decideByPeers,
  type EmptyMember,
  type LocationEvidence,
  type PeerReport,
  type StartDecision,
} from "../decisions/empty-start.ts";
import { type RestoreOptions, restoreDatabase, type Scratch, suspicionOf } from "./operations.ts";
import { writeRestored } from "./restored-member.ts";

export interface ConsentOptions extends RestoreOptions {
  /** The members of the new cluster. Default: the voters of the restored point. */
  readonly members?: readonly InitialMember[] | undefined;
  readonly isDryRun?: boolean;
  readonly nowMs?: () => number;
  /** The random part of the new timeline's name. */
  readonly id?: string;
}

/**
 * Restores the point into `scratch`, to prove that the members can, and then writes the consent.
 */
export async function consentToRestore(archive: Archive, scratch: Scratch, options: ConsentOptions) {
  const catalogs = await archive.catalogs();
  const restored = await restoreDatabase(archive, catalogs, scratch, options);
  const suspicion = suspicionOf(restored);
  // No snapshot is recommended, because a difference does not show which side is corrupt.
  if (suspicion !== undefined && options.fromSnapshot === undefined)
    throw new Error(
      `the snapshot may be corrupt, so choose one with --from-snapshot (one that reaches less than revision ${restored.revision} loses writes): ${suspicion}`,
    );
  const named = restored.voters.map(({ id, peerUrls }) => ({ name: hex(id), peerUrls }));
  const members = options.members ?? named;
  const token = newTimeline(catalogs, options.id ?? randomId());
  const { timeline, snapshot, index, newRevision } = restored;
  const peerUrls = members.flatMap((member) => member.peerUrls);
  const givenAtMs = (options.nowMs ?? Date.now)();
  const origin: TimelineOrigin = {
    supersedes: endsOf(catalogs),
    clusterId: hex(bootstrapCluster(members[0]!.name, members, token).clusterId),
    consent: { timeline, snapshot, index, newRevision, peerUrls, givenAtMs },
  };
  if (!options.isDryRun) await archive.writeRecord(`${token}/origin`, origin);
  return { ...restored, peerUrls, newTimeline: token };
}

export interface EmptyStartParts {
  readonly disk: Disk;
  readonly directory: DataDirectory;
  readonly member: Omit<EmptyMember, "hasFiles">;
  readonly archive: Archive;
  readonly log: Pick<Logger, "info" | "warn">;
  /** Resolves with the responses of those peers that have responded. */
  askPeers(): Promise<PeerReport[]>;
  nowMs(): number;
}

export class EmptyStart {
  private readonly staged: DataDirectory;

  constructor(private readonly parts: EmptyStartParts) {
    const { root, member, wal } = parts.directory;
    const stagedRoot = `${root}/restore.tmp`;
    const stagedWal = wal.startsWith(`${member}/`)
      ? stagedRoot + wal.slice(root.length)
      : `${wal}.restore.tmp`;
    this.staged = dataDirectory(stagedRoot, stagedWal);
  }

  /**
   * Collects the evidence, decides, and restores if that is the decision. `has-data` means that
   * there is a WAL now, for example because its volume was mounted meanwhile.
   */
  async attempt(): Promise<StartDecision | { readonly kind: "has-data" }> {
    const { disk, directory, askPeers, nowMs } = this.parts;
    if (!walExists(disk, directory.wal)) this.finishInterrupted();
    if (walExists(disk, directory.wal)) return { kind: "has-data" };
    const member = { ...this.parts.member, hasFiles: hasFiles(disk, directory.member) };
    const decision =
      decideByPeers(member, await askPeers()) ?? decideByLocation(member, await this.readLocation(), nowMs());
    if (walExists(disk, directory.wal)) return { kind: "has-data" };
    if (decision.kind === "restore") await this.restore(decision.timeline, decision.consent);
    return decision;
  }

  private async readLocation(): Promise<LocationEvidence> {
    const { archive } = this.parts;
    try {
      const catalogs = await archive.catalogs();
      const newest = catalogs.at(-1);
      const use = newest?.origin?.consent && (await archive.readRecord(this.usePath(newest.timeline)));
      return { kind: "listed", catalogs, hasUsedConsent: use !== undefined };
    } catch (error) {
      const isUnmarked = error instanceof UnmarkedError && error.isMissing;
      return { kind: "unknown", reason: errorMessage(error), isUnmarked };
    }
  }

  private async restore(token: string, { timeline, snapshot, index, newRevision }: Consent): Promise<void> {
    const { disk, directory, member, archive, log, nowMs } = this.parts;
    const { staged } = this;
    log.info(HERE, "restoring from the backup", { timeline });
    try {
      prepareDataDirectory(disk, staged);
      const scratch = { disk, path: staged.database };
      const restored = await restoreDatabase(archive, await archive.catalogs(), scratch, {
        timeline,
        target: { by: "last", value: index },
        fromSnapshot: snapshot,
        bump: 0,
        newRevision,
        onDamage: (error) => log.warn(HERE, "found damage in the backup", { error }),
        onWarning: (error) => log.warn(HERE, "found damage in the backup", { error }),
      });
      writeRestored(disk, staged, { name: member.name, members: member.initialCluster, token }, log);
      // The use of the consent is recorded before the rename. Otherwise a start without the volume
      // could restore again and fork the cluster.
      await archive.writeRecord(this.usePath(token), { name: member.name, timeMs: nowMs() });
      if (hasFiles(disk, directory.member) || walExists(disk, directory.wal))
        throw new Error("the data directory is no longer empty");
      this.move(staged.member, directory.member);
      log.warn(HERE, "restored from the backup; later writes are lost", {
        timeline,
        revision: restored.revision,
        time: new Date(restored.timeMs).toISOString(),
        "new-revision": newRevision,
      });
    } catch (cause) {
      throw new Error(`cannot restore timeline ${timeline}: ${errorMessage(cause)}`, { cause });
    } finally {
      this.finishInterrupted();
    }
  }

  private usePath(token: string): string {
    const { name, initialCluster } = this.parts.member;
    return `${token}/restored-${hex(bootstrapCluster(name, initialCluster, token).memberId)}`;
  }

  /** Completes a restore that lacks only its second rename. Removes what any other has left. */
  private finishInterrupted(): void {
    const { disk, directory } = this.parts;
    const { staged } = this;
    const isRenamed =
      disk.exists(staged.root) && !disk.exists(staged.member) && disk.exists(directory.database);
    if (isRenamed && disk.exists(staged.wal)) this.move(staged.wal, directory.wal);
    // The WAL goes first, so that an incomplete one is never taken for a finished restore.
    for (const path of [staged.wal, staged.root]) disk.removeTree(path);
  }

  private move(from: string, to: string): void {
    const { disk } = this.parts;
    disk.removeTree(to);
    disk.rename(from, to);
    for (const path of [to, from]) disk.syncDirectory(parentOf(path));
  }
}

function hasFiles(disk: Disk, path: string): boolean {
  if (!disk.isDirectory(path)) return disk.exists(path);
  return disk.list(path).some((name) => hasFiles(disk, `${path}/${name}`));
}
