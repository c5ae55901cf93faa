/**
 * What a member does that has a backup location, but no WAL.
 *
 * It cannot tell lost data from a volume that is not mounted yet. So it starts empty only if the
 * location states that it has nothing, and restores only with an operator's consent. A consent is
 * for one point and one cluster, and each member can use it once.
 */

import { bootstrapCluster, hex, type InitialMember, type MemberRecord, quorumOf } from "@etcd-ts/server";
import { type Catalog, type Consent, isBegun, pointText } from "../archive/catalog.ts";
import { supersedesAll } from "./upload.ts";

export const CONSENT_LIFETIME_MS = 3_600_000;

/** A peer's response to `GET /members`. */
export interface PeerReport {
  /** The URL that was asked. */
  readonly url: string;
  /** The ID is in hexadecimal. */
  readonly clusterId: string;
  readonly members: readonly MemberRecord[];
}

export type LocationEvidence =
  | { readonly kind: "unknown"; readonly reason: string; readonly isUnmarked: boolean }
  /** `hasUsedConsent` concerns this member and the newest timeline. */
  | { readonly kind: "listed"; readonly catalogs: readonly Catalog[]; readonly hasUsedConsent: boolean };

export interface EmptyMember {
  readonly name: string;
  readonly initialCluster: readonly InitialMember[];
  readonly token: string;
  /** Whether `--initial-cluster-state=existing` is set. The flag can remain long after the join. */
  readonly joins: boolean;
  readonly forcesNewCluster: boolean;
  /** Whether the data directory has other files than a WAL. */
  readonly hasFiles: boolean;
}

export type StartDecision =
  | { readonly kind: "bootstrap" | "join" }
  /** The name of `timeline` is the token of the new cluster. */
  | { readonly kind: "restore"; readonly timeline: string; readonly consent: Consent }
  /** `command` is the subcommand of `etcdutl backup` with which an operator can end the wait. */
  | { readonly kind: "wait"; readonly reason: string; readonly command?: "init" | "restore-cluster" }
  | { readonly kind: "reject"; readonly reason: string };

/**
 * Decides the start by the reports of a running cluster. Returns undefined if no peer is known to
 * be in one.
 */
export function decideByPeers(member: EmptyMember, peers: readonly PeerReport[]): StartDecision | undefined {
  // Publishing takes a quorum, so a cluster without a published member has never served.
  const running = peers.filter(({ members }) => members.some(isPublished));
  if (running.length === 0) return undefined;
  if (member.joins) return { kind: "join" };
  const { peerUrls } = member.initialCluster.find(({ name }) => name === member.name)!;
  const records = running
    .flatMap(({ members }) => members)
    .filter((record) => record.peerUrls.some((url) => peerUrls.includes(url)));
  const published = records.find(isPublished);
  if (published)
    return { kind: "reject", reason: `member ${hex(published.id)} has already been bootstrapped` };
  const { clusterId, members } = running[0]!;
  if (records.length === 0)
    return {
      kind: "reject",
      reason: `the peers belong to the running cluster ${clusterId}, and this is no member of it`,
    };
  // A peer that lags can miss the publication. Upstream has that risk for a first start too.
  if (clusterId === clusterIdOf(member, member.token)) return { kind: "bootstrap" };
  // Another ID is that of a cluster which was restored without this member, where upstream would
  // stay out. So every quorum that this member could have been in must have a witness.
  const voters = members.filter(({ isLearner }) => !isLearner);
  const witnesses = voters.filter((voter) =>
    running.some((peer) => peer.clusterId === clusterId && voter.peerUrls.includes(peer.url)),
  ).length;
  if (witnesses > voters.length - quorumOf(voters.length)) return { kind: "join" };
  const reason = `only ${witnesses} of the other voters of cluster ${clusterId} respond, so this one may have run there, and lost its data`;
  return { kind: "wait", reason };
}

/** Decides the start of a member that has found no running cluster. */
export function decideByLocation(
  member: EmptyMember,
  location: LocationEvidence,
  nowMs: number,
): StartDecision {
  if (location.kind === "unknown") {
    const reason = `cannot tell whether --backup-url holds a backup: ${location.reason}`;
    return location.isUnmarked ? { kind: "wait", reason, command: "init" } : { kind: "wait", reason };
  }
  const begun = location.catalogs.filter(isBegun);
  if (begun.length === 0) {
    const trace = location.catalogs.find(
      ({ origin, ignored }) => ignored.length > 0 || Object.keys(origin?.supersedes ?? {}).length > 0,
    );
    if (trace === undefined) return { kind: member.joins ? "join" : "bootstrap" };
    const reason = `cannot tell whether --backup-url holds a backup: no upload is listed, but timeline ${trace.timeline} has traces of one`;
    return { kind: "wait", reason };
  }
  const backup = `--backup-url holds a backup up to ${pointText(begun.at(-1)!.head)}`;
  if (member.hasFiles)
    return {
      kind: "reject",
      reason: `${backup}, and the data directory has files but no WAL. Mount the WAL, or move them away`,
    };
  if (member.forcesNewCluster)
    return {
      kind: "reject",
      reason: `${backup}, and --force-new-cluster is set for a member without data. Remove that flag`,
    };
  const wait = (reason: string): StartDecision => ({
    kind: "wait",
    reason: `${backup}, and ${reason}`,
    command: "restore-cluster",
  });
  const { timeline, origin, head } = location.catalogs.at(-1)!;
  if (origin?.consent === undefined || head !== undefined) return wait("this member has no data");
  const { consent } = origin;
  if (location.hasUsedConsent) return wait("this member has already been restored from it");
  if (!supersedesAll(origin, begun)) return wait("it has grown since the consent to a restore");
  if (Math.abs(nowMs - consent.givenAtMs) > CONSENT_LIFETIME_MS)
    return wait("the consent to a restore has expired");
  if (clusterIdOf(member, timeline) !== origin.clusterId)
    return {
      kind: "wait",
      reason: `the consent to a restore is for the members at ${consent.peerUrls.join(", ")}. List exactly these in --initial-cluster, or repeat the consent with --initial-cluster`,
    };
  return { kind: "restore", timeline, consent };
}

function isPublished({ clientUrls }: MemberRecord): boolean {
  return clientUrls.length > 0;
}

function clusterIdOf({ name, initialCluster }: EmptyMember, token: string): string {
  return hex(bootstrapCluster(name, initialCluster, token).clusterId);
}
