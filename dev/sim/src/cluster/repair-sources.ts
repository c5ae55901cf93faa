/** The sources of a repair in a simulated cluster. */

import { RaftRequestField } from "@etcd-ts/proto";
import {
  NO_OPERATION,
  type PeerProvenance,
  type Provenance,
  type Repair,
  termsOfVoters,
} from "@etcd-ts/recovery";
import { InternalProposal } from "@etcd-ts/server";
import type { ClusterMember } from "./simulated-cluster.ts";

/** Puts a source in place, and says where it is from. */
export type Source = (repair: Repair) => Provenance;

export function fileSource(bytes: Uint8Array, provenance: Provenance = { kind: "file" }): Source {
  return (repair) => {
    const file = repair.disk.open(repair.prepareSource(), "create");
    file.write(bytes, 0, bytes.length, 0);
    file.close();
    return provenance;
  };
}

/** The database of any running member, with no evidence but `known`. */
export function peerSource(peer: ClusterMember, known: Partial<PeerProvenance> = {}): Source {
  const { clusterId } = peer.simulated.member!.options;
  const nothing = { newEntryIndex: undefined, terms: new Map(), hash: undefined, otherHashes: [] };
  return fileSource(snapshotOf(peer), { kind: "peer", memberId: peer.id, clusterId, ...nothing, ...known });
}

/**
 * Does what the leader's endpoint does. The result returns the evidence once the leader has it, and
 * its database has the new entry. That may be never.
 */
export function askLeader(
  { simulated }: ClusterMember,
  damaged: bigint,
): () => Partial<PeerProvenance> | undefined {
  const leader = simulated.member!;
  let newEntryIndex: number | undefined;
  const onApplied = () =>
    leader.atTurnEnd(() => {
      const { appliedIndex } = leader.status;
      // A snapshot opens after a commit.
      leader.jobs.openSnapshot({
        onOpen(job) {
          newEntryIndex = appliedIndex;
          job.end();
        },
        onChunk() {},
      });
    });
  simulated.dispatch(() =>
    leader.propose(
      new InternalProposal(RaftRequestField.alarm, NO_OPERATION, (error) => error || onApplied()),
    ),
  );
  return () => {
    if (newEntryIndex === undefined || simulated.member !== leader) return undefined;
    const terms = termsOfVoters(leader, damaged, newEntryIndex);
    // Only `recovery/` corrupts members, and it replaces these hashes with real ones.
    const hash = { hash: 0, compactRevision: 0 };
    return terms && { newEntryIndex, terms, hash, otherHashes: [hash] };
  };
}

export function snapshotOf({ simulated }: ClusterMember): Uint8Array {
  const root = simulated.member!.backend.pinCommitted();
  const stream = simulated.openSnapshot(root)!;
  const bytes = stream.next(stream.bytes);
  root.release();
  return bytes;
}
