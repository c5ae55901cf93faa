/**
 * Encodes the proposals of a turn as entries of the log. All of them share one slab, in which each
 * request follows its header, so a batch costs one allocation. The entry keeps its proposal in the
 * slot `decoded`.
 */

import {
  createInternalRaftRequest,
  Entry,
  EntryType,
  type OutgoingRaftRequest,
  sizeOfInternalRaftRequest,
  writeInternalRaftRequest,
} from "@etcd-ts/proto";
import type { Proposal } from "./proposal.ts";
import type { RequestIds } from "./request-ids.ts";

/** Raft sets term and index. */
export function encodeProposals(proposals: readonly Proposal[], ids: RequestIds): Entry[] {
  const envelope = createInternalRaftRequest();
  let slabBytes = 0;
  for (const proposal of proposals) slabBytes += sizeOf(envelope, proposal, ids);
  const slab = Buffer.allocUnsafeSlow(slabBytes);
  let position = 0;
  return proposals.map((proposal) => {
    const start = position;
    fill(envelope, proposal, ids);
    position = writeInternalRaftRequest(envelope, slab, position);
    return new Entry(EntryType.Normal, 0, 0, slab.subarray(start, position), proposal);
  });
}

/**
 * The size of the entry's data if the proposal were encoded now. `--max-request-bytes` limits it.
 */
export function proposalBytes(proposal: Proposal, ids: RequestIds): number {
  return sizeOf(createInternalRaftRequest(), proposal, ids);
}

function sizeOf(envelope: OutgoingRaftRequest, proposal: Proposal, ids: RequestIds): number {
  if (proposal.id === 0) proposal.id = ids.next();
  fill(envelope, proposal, ids);
  return sizeOfInternalRaftRequest(envelope);
}

function fill(envelope: OutgoingRaftRequest, proposal: Proposal, ids: RequestIds): void {
  envelope.idLo = ids.lowWord(proposal.id);
  envelope.idHi = ids.highWord(proposal.id);
  envelope.username = proposal.username ?? "";
  envelope.authRevision = proposal.authRevision ?? 0;
  envelope.field = proposal.field;
  envelope.body = proposal.body;
}
