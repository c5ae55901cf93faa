/**
 * Checks the attempts of each write (`docs/internals/decisions/repeated-proposals.md`): at most one
 * is committed, none follows a response, and a repeated one overtakes no write of its client.
 *
 * A message that the network duplicates becomes two entries of one attempt, as in upstream.
 */

import { decodeInternalRaftRequest, type Entry, EntryType } from "@etcd-ts/proto";
import type { Proposal } from "@etcd-ts/server";

interface Write {
  /** Its place in the order of all arrivals. */
  readonly arrival: number;
  readonly connection: Connection;
  attempts: number;
  /** The request ID of the attempt that was committed. */
  committedId: string | undefined;
}

/** The latest arrivals among the writes of one client. */
interface Connection {
  committed: number;
  proposed: { readonly term: number; readonly arrival: number };
}

export class AttemptCheck {
  readonly faults: string[] = [];
  /** The number of attempts after a write's first. */
  repeated = 0;
  private arrivals = 0;
  private readonly writes = new WeakMap<Proposal, Write>();
  private readonly connections = new WeakMap<object, Connection>();
  private readonly writesById = new Map<string, Write>();

  /** Called when a member queues a write. Its own writes count as those of one client. */
  onArrived(member: object, proposal: Proposal): void {
    const connection = this.connectionOf(proposal.client ?? member);
    this.writes.set(proposal, { arrival: ++this.arrivals, connection, attempts: 0, committedId: undefined });
  }

  /** Called when a member passes its own entries to raft in this term. */
  onProposed(member: string, term: number, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const proposal = entry.decoded as Proposal | undefined;
      const write = proposal && this.writes.get(proposal);
      if (write === undefined) continue;
      this.writesById.set(requestIdOf(entry)!, write);
      if (proposal!.settled || proposal!.gone) this.faults.push(`${member} proposed a write that has ended`);
      const { arrival, connection } = write;
      const latestInTerm = connection.proposed.term === term ? connection.proposed.arrival : 0;
      if (write.attempts > 0) this.repeated++;
      if (write.attempts > 0 && Math.max(connection.committed, latestInTerm) > arrival)
        this.faults.push(`${member} repeated a write after a later one of the same client`);
      write.attempts++;
      connection.proposed = { term, arrival: Math.max(arrival, latestInTerm) };
    }
  }

  onCommitted(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const id = requestIdOf(entry);
      const write = id === undefined ? undefined : this.writesById.get(id);
      if (write === undefined) continue;
      write.committedId ??= id;
      write.connection.committed = Math.max(write.connection.committed, write.arrival);
      if (write.committedId !== id)
        this.faults.push(`entry ${entry.index} commits a write for the second time`);
    }
  }

  hasAttempt(proposal: Proposal): boolean {
    return (this.writes.get(proposal)?.attempts ?? 0) > 0;
  }

  /** Whether a later write of the same client was committed, and this one was not. */
  isOvertaken(proposal: Proposal): boolean {
    const write = this.writes.get(proposal);
    return (
      write !== undefined && write.committedId === undefined && write.connection.committed > write.arrival
    );
  }

  private connectionOf(client: object): Connection {
    const connection = this.connections.get(client) ?? { committed: 0, proposed: { term: 0, arrival: 0 } };
    this.connections.set(client, connection);
    return connection;
  }
}

function requestIdOf({ type, data }: Entry): string | undefined {
  if (type !== EntryType.Normal || data === undefined || data.length === 0) return undefined;
  const { idHi, idLo } = decodeInternalRaftRequest(data);
  return `${idHi} ${idLo}`;
}
