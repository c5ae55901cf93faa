/**
 * The rules of the three corruption checks (`docs/guides/corruption.md`).
 *
 * A hash covers the records between the compact revision and the hashed revision, so two hashes are
 * comparable only if both revisions are equal. A peer without a comparable hash is skipped: being
 * slow or unreachable is no evidence of corruption. Log messages are upstream's.
 *
 * At a revision without live keys, the hash also covers compacted records that are not deleted yet,
 * and a compaction and a scan hash different records. Healthy members can then disagree.
 *
 * Not responsible for timers and I/O (`corruption-monitor.ts`).
 */

import { formatMilliseconds, HERE, type Logger } from "@etcd-ts/base";
import type { CompactionHash, HashOutcome, KeyValueStore } from "@etcd-ts/mvcc";
import { ERRORS } from "@etcd-ts/proto";
import { hex } from "@etcd-ts/server";
import type { PeerHash } from "./peer-hashes.ts";

/** What the checks need from the local member. */
export interface CheckedMember {
  readonly id: bigint;
  readonly requestTimeoutMs: number;
  /** A snapshot from the leader replaces the store, so it must not be kept across a wait. */
  store(): Pick<
    KeyValueStore,
    "currentRevision" | "compactRevision" | "compactionHashes" | "unhashedCompaction" | "keyCount"
  >;
  databaseBytes(): number;
  hasPeers(): boolean;
  /** Hashes the database file at the current revision, before the member has applied any entry. */
  hashDatabase(): Promise<HashOutcome>;
  /** Hashes the running store. Default: at the revision that it has when this is called. */
  hashStore(revision?: number): Promise<HashOutcome>;
  /** Default: one request timeout, as upstream has. */
  peerHashes(revision: number, timeoutMs?: number): Promise<readonly PeerHash[]>;
  /** Resolves when everything that was committed before the call is applied. */
  readBarrier(): Promise<void>;
  /** Proposes the CORRUPT alarm for a member. 0 stands for the whole cluster. */
  raiseAlarm(memberId: bigint): void;
}

/** The slowest hashing for which a backup waits. A stalled peer delays a snapshot by that time. */
const HASH_BYTES_PER_MS_MIN = 10_000;

const INITIAL_WARNINGS = new Map<string, string>([
  [ERRORS.futureRev.message, "cannot fetch hash from slow remote peer"],
  [ERRORS.compacted.message, "cannot fetch hash from remote peer; local member is behind"],
  [ERRORS.clusterIdMismatch.message, "cluster ID mismatch"],
]);

export class CorruptionChecker {
  /** The newest compaction on whose hash all members agreed. */
  private verifiedRevision = 0;

  constructor(
    private readonly member: CheckedMember,
    private readonly logger: Logger,
  ) {}

  // ---- at a restart -----------------------------------------------------------------------------

  /** Rejects if any peer has different data at this member's revision. */
  async checkInitial(): Promise<void> {
    const { member, logger } = this;
    logger.info(HERE, "starting initial corruption check", this.startFields());
    const { currentRevision } = member.store();
    if (member.hasPeers() && !this.isAmbiguous) {
      const [peers, local] = await Promise.all([member.peerHashes(currentRevision), member.hashDatabase()]);
      const conflicts = peers.filter((peer) => this.conflictsAtStart(local, peer));
      if (conflicts.length > 0) {
        const error = `${hex(member.id)} found data inconsistency with peers`;
        logger.error(HERE, "checkInitialHashKV failed", { error });
        throw new Error(error);
      }
    }
    logger.info(HERE, "initial corruption checking passed; no corruption", {
      "local-member-id": hex(member.id),
    });
  }

  private conflictsAtStart(local: HashOutcome, { id, peerUrls, result, error }: PeerHash): boolean {
    if (result?.hash === local.hash) return false;
    const isComparable = result?.compactRevision === local.compactRevision;
    const warning =
      result === undefined
        ? INITIAL_WARNINGS.get(error)
        : `found different ${isComparable ? "hash" : "compact revision"} values from remote peer`;
    if (warning === undefined) return false;
    this.logger.warn(HERE, warning, {
      "local-member-id": hex(this.member.id),
      "local-member-revision": local.hashRevision,
      "local-member-compact-revision": local.compactRevision,
      "local-member-hash": local.hash,
      "remote-peer-id": hex(id),
      "remote-peer-endpoints": peerUrls,
      "remote-peer-revision": result?.currentRevision,
      "remote-peer-compact-revision": result?.compactRevision,
      "remote-peer-hash": result?.hash,
    });
    return isComparable;
  }

  // ---- periodically, on the leader --------------------------------------------------------------

  /**
   * Raises the alarm for the first member that disagrees with the leader. Rejects if the local hash
   * or the read barrier fails.
   */
  async checkPeriodic(): Promise<void> {
    const { member } = this;
    const { isAmbiguous } = this;
    const local = await member.hashStore();
    const peers = await member.peerHashes(local.hashRevision);
    // After the barrier, no response can be ahead of this member, even if it no longer leads.
    await member.readBarrier();
    const isStable = isAmbiguous || (await this.isReproducible(local));
    const conflicts = peers.filter((peer) => this.conflictsWithLeader(local, peer, isAmbiguous));
    const suspect = isStable ? conflicts[0] : member;
    if (suspect !== undefined) member.raiseAlarm(suspect.id);
    this.logger.info(HERE, "finished peer corruption check", {
      "number-of-peers-checked": peers.filter(({ result }) => result !== undefined).length,
    });
  }

  /** False if the hash of the store has changed although nothing was written. */
  private async isReproducible(first: HashOutcome): Promise<boolean> {
    if (this.member.store().currentRevision !== first.hashRevision) return true;
    const { hash, hashRevision, compactRevision } = await this.member.hashStore();
    const isComparable = hashRevision === first.hashRevision && compactRevision === first.compactRevision;
    if (!isComparable || hash === first.hash) return true;
    this.logger.warn(HERE, "found hash mismatch", {
      "revision-1": hashRevision,
      "compact-revision-1": compactRevision,
      "hash-1": first.hash,
      "revision-2": hashRevision,
      "compact-revision-2": compactRevision,
      "hash-2": hash,
    });
    return false;
  }

  private conflictsWithLeader(local: HashOutcome, { id, result }: PeerHash, isAmbiguous: boolean): boolean {
    if (result === undefined) return false;
    const { currentRevision, compactRevision } = this.member.store();
    const violations = [
      {
        applies: result.currentRevision > currentRevision,
        message: "revision from follower must be less than or equal to leader's",
        fields: { "leader-revision": currentRevision, "follower-revision": result.currentRevision },
      },
      {
        applies: result.compactRevision > compactRevision,
        message: "compact revision from follower must be less than or equal to leader's",
        fields: {
          "leader-compact-revision": compactRevision,
          "follower-compact-revision": result.compactRevision,
        },
      },
      {
        applies:
          !isAmbiguous && result.compactRevision === local.compactRevision && result.hash !== local.hash,
        message: "same compact revision then hashes must match",
        fields: {
          "leader-compact-revision": compactRevision,
          "leader-hash": local.hash,
          "follower-compact-revision": result.compactRevision,
          "follower-hash": result.hash,
        },
      },
    ].filter(({ applies }) => applies);
    for (const { message, fields } of violations)
      this.logger.warn(HERE, message, { ...fields, "follower-peer-id": hex(id) });
    return violations.length > 0;
  }

  // ---- after compactions, on the leader ---------------------------------------------------------

  /** Compares the hashes of unverified compactions, newest first, until one is conclusive. */
  async checkCompactions(): Promise<void> {
    const { member, logger } = this;
    logger.info(HERE, "starting compact hash check", this.startFields());
    const { unhashedCompaction } = member.store();
    // The peers complete their hashes meanwhile, which can take longer than a request may.
    if (unhashedCompaction !== undefined)
      await Promise.all([member.hashStore(unhashedCompaction), member.peerHashes(unhashedCompaction)]);
    const pending = member
      .store()
      .compactionHashes.filter(({ revision }) => revision > this.verifiedRevision);
    let count = 0;
    for (const local of pending.reverse()) {
      count++;
      const peers = await this.compactionHashes(local);
      if (peers.length === 0) continue;
      const isDecided = this.compareCompaction(local, peers);
      if (isDecided) break;
    }
    logger.info(HERE, "finished compaction hash check", { "number-of-hashes-checked": count });
  }

  /** A peer that has not applied the compaction responds with a scan, which may differ. */
  private async compactionHashes({
    revision,
    compactRevision,
    hash,
  }: CompactionHash): Promise<readonly PeerHash[]> {
    const { member } = this;
    const differs = ({ result }: PeerHash) =>
      result?.compactRevision === compactRevision && result.hash !== hash;
    const peers = await member.peerHashes(revision);
    if (compactRevision <= 0 || !peers.some(differs)) return peers;
    const applied = (await member.peerHashes(revision - 1)).filter(
      ({ error }) => error === ERRORS.compacted.message,
    );
    return (await member.peerHashes(revision)).map((peer) =>
      differs(peer) && !applied.some(({ id }) => id === peer.id)
        ? { ...peer, result: undefined, error: "the compaction is not applied" }
        : peer,
    );
  }

  /** Returns whether the result is conclusive: all members agree, or an alarm was raised. */
  private compareCompaction(local: CompactionHash, peers: readonly PeerHash[]): boolean {
    const groups = this.groupByHash(local, peers);
    if (groups.size > 1) {
      this.reportMismatch(local, groups, peers.length + 1);
      return true;
    }
    const { revision, compactRevision } = local;
    const checked = groups.get(local.hash)!.length - 1;
    const fields = { "number-of-peers-checked": checked, revision, compactRevision };
    if (checked < peers.length) {
      this.logger.warn(HERE, "skipped revision in compaction hash check; was not able to check all peers", {
        ...fields,
        "number-of-peers": peers.length,
      });
      return false;
    }
    this.logger.info(HERE, "successfully checked hash on whole cluster", fields);
    this.verifiedRevision = revision;
    return true;
  }

  /** The IDs of the members with a comparable hash, this one included, by hash. */
  private groupByHash(local: CompactionHash, peers: readonly PeerHash[]): Map<number, bigint[]> {
    const groups = new Map([[local.hash, [this.member.id]]]);
    for (const { id, result } of peers) {
      if (result?.compactRevision === local.compactRevision) {
        groups.set(result.hash, [...(groups.get(result.hash) ?? []), id]);
        continue;
      }
      this.logger.warn(HERE, "Skipped peer's hash", {
        "number-of-peers": peers.length,
        "leader-id": hex(this.member.id),
        "peer-id": hex(id),
        reason:
          result === undefined
            ? "no response"
            : `the peer's CompactRevision ${result.compactRevision} doesn't match leader's CompactRevision ${local.compactRevision}`,
      });
    }
    return groups;
  }

  /** Raises the alarm for each member outside the majority, or for the cluster if there is none. */
  private reportMismatch(local: CompactionHash, groups: Map<number, bigint[]>, clusterSize: number): void {
    const { member, logger } = this;
    const minorities = [...groups].filter(([, ids]) => 2 * ids.length <= clusterSize);
    const hasMajority = minorities.length < groups.size;
    for (const id of hasMajority ? minorities.flatMap(([, ids]) => ids) : [0n]) member.raiseAlarm(id);
    const fields = {
      "leader-id": hex(member.id),
      "leader-revision": local.revision,
      "leader-compact-revision": local.compactRevision,
      "leader-hash": local.hash,
    };
    if (!hasMajority)
      logger.error(
        HERE,
        "Detected compaction hash mismatch but cannot identify the corrupted members, so intentionally set the memberID as 0",
        fields,
      );
    for (const [hash, ids] of minorities)
      logger.error(HERE, "Detected compaction hash mismatch", {
        ...fields,
        "peer-hash": hash,
        "peer-ids": ids.map(hex).join(),
        "quorum-exist": hasMajority,
      });
  }

  // ---- before a backup, on any member -----------------------------------------------------------

  /** The hashes of all members that respond, at one revision. Rejects if the local hash fails. */
  async collectHashes() {
    const { member, isAmbiguous } = this;
    if (!member.hasPeers()) return { hash: undefined, otherHashes: [] };
    const local = await member.hashStore();
    const timeoutMs = member.requestTimeoutMs + Math.ceil(member.databaseBytes() / HASH_BYTES_PER_MS_MIN);
    let peers = await member.peerHashes(local.hashRevision, timeoutMs);
    // Under load, followers apply a revision a moment after the leader.
    if (peers.some(({ error }) => error === ERRORS.futureRev.message)) {
      await member.readBarrier();
      peers = await member.peerHashes(local.hashRevision, timeoutMs);
    }
    const hashes = peers.flatMap(({ result }) => result ?? []);
    if (!isAmbiguous) return { hash: local, otherHashes: hashes };
    // Empty stores may differ without corruption, so peers can confirm one, but not refute it.
    const equal = hashes.filter(({ hash }) => hash === local.hash);
    return { hash: local, otherHashes: 2 * equal.length < hashes.length ? [] : equal };
  }

  private get isAmbiguous(): boolean {
    const { keyCount, compactRevision } = this.member.store();
    return keyCount === 0 && compactRevision > 0;
  }

  private startFields() {
    const { id, requestTimeoutMs } = this.member;
    return { "local-member-id": hex(id), timeout: formatMilliseconds(requestTimeoutMs) };
  }
}
