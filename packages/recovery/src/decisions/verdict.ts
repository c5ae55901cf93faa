/**
 * The rule of recovery:
 *
 *     A member votes, serves, uploads or deletes only with positive proof that its state has
 *     everything that it, or its backup location, has acknowledged.
 *
 * Evidence that is missing or unreadable is therefore "unknown", and never zero, empty or fine.
 * Only an operator overrides "unknown", and nobody overrides "no".
 *
 * This directory has every decision that follows from the rule. Each is a pure function of
 * evidence that its caller has collected, so it writes nothing, and runs in the simulator.
 *
 *     empty-start.ts   a member without data: bootstrap, join, restore, or wait
 *     repair.ts        may this copy replace a damaged database?
 *     upload.ts        may this member add to a timeline, and is a snapshot due?
 *     retention.ts     which files of a timeline may be removed?
 *     restore.ts       which timeline and which snapshot does a restore use?
 *
 * A member with data makes upstream's checks: `packages/server/src/start/recovery.ts`.
 */

export interface Verdict {
  readonly value: "yes" | "no" | "unknown";
  /** The proof, the contradiction, or what is missing. It is a clause of a message. */
  readonly reason: string;
}

export const yes = (reason: string): Verdict => ({ value: "yes", reason });
export const no = (reason: string): Verdict => ({ value: "no", reason });
export const unknown = (reason: string): Verdict => ({ value: "unknown", reason });

/** A member's HashKV. Two are comparable if they are of one revision and one compaction. */
export interface KeyValueHash {
  readonly hash: number;
  readonly compactRevision: number;
}

/** What is known about the database of one member. */
export interface DataEvidence {
  readonly hasCorruptAlarm: boolean;
  readonly hasChecksums: boolean;
  /** The member's own hash, or undefined if it was not computed. */
  readonly hash: KeyValueHash | undefined;
  /** The hashes of those other members that have responded, at the same revision. */
  readonly otherHashes: readonly KeyValueHash[];
}

export type Hashes = Pick<DataEvidence, "hash" | "otherHashes">;

/** Whether at least half of the comparable hashes equal the member's. Unknown if there is none. */
export function agreesWithPeers({ hash, otherHashes }: Hashes): Verdict {
  const comparable = otherHashes.filter((other) => other.compactRevision === hash?.compactRevision);
  if (comparable.length === 0) return unknown("no other voter has confirmed its hash");
  const agreeing = comparable.filter((other) => other.hash === hash?.hash).length;
  return 2 * agreeing < comparable.length
    ? no("its hash differs from that of its peers")
    : yes("another member has the same hash");
}

/**
 * Whether a database may be copied to where it can outvote or replace other copies. Checksums miss
 * what was wrong before they were added, so a caller can also require another member's hash.
 */
export function isDataSound(evidence: DataEvidence, needsHash = false): Verdict {
  if (evidence.hasCorruptAlarm) return no("a CORRUPT alarm is active");
  const agreement = agreesWithPeers(evidence);
  if (agreement.value === "no") return agreement;
  // A hash covers neither leases nor users.
  if (!evidence.hasChecksums) return unknown("it has no page checksums");
  if (agreement.value === "yes") return yes(`it has page checksums, and ${agreement.reason}`);
  return needsHash ? agreement : yes("it has page checksums");
}
