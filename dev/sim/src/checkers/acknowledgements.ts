/** A repaired member must keep its promises to the others: its log, its term and its vote. */

import { type Message, MessageType } from "@etcd-ts/proto";
import { type Disk, newestWalSnapshot, readWal } from "@etcd-ts/storage";
import { DIRECTORY } from "../simulated-storage.ts";

/** What a WAL holds. */
export interface LogEnd {
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly term: number;
  readonly vote: bigint;
}

export function logEndOf(disk: Disk): LogEnd {
  const snapshot = newestWalSnapshot(disk, DIRECTORY.wal)!;
  const { entries, hardState } = readWal(disk, DIRECTORY.wal, snapshot);
  return {
    ...hardState,
    lastIndex: snapshot.index + entries.length,
    lastTerm: (entries.at(-1) ?? snapshot).term,
  };
}

export class AcknowledgementCheck {
  readonly faults: string[] = [];
  /** By member, the last term in which it has led, followed, or voted, and for whom. */
  private readonly promises = new Map<bigint, { term: number; to: bigint; isVote: boolean }>();

  onSent({ type, from, to, term, reject }: Message): void {
    const isVote = type === MessageType.VoteResp;
    if (reject || !(isVote || type === MessageType.AppResp || type === MessageType.App)) return;
    const before = this.promises.get(from);
    if (term > (before?.term ?? 0) || isVote) this.promises.set(from, { term, to, isVote });
  }

  /** `before` is the WAL before the damage. A promise to a member that `isGone` binds nobody. */
  onRepaired(name: string, id: bigint, before: LogEnd, after: LogEnd, isGone: (id: bigint) => boolean): void {
    const forgot = (what: string) => this.faults.push(`after its repair, ${name} has forgotten ${what}`);
    if ((after.lastTerm - before.lastTerm || after.lastIndex - before.lastIndex) < 0)
      forgot(`entry ${before.lastIndex} of term ${before.lastTerm}`);
    const promise = this.promises.get(id);
    if (promise === undefined || isGone(promise.to)) return;
    if (after.term < promise.term) forgot(`term ${promise.term}`);
    else if (promise.isVote && after.term === promise.term && ![promise.to, id].includes(after.vote))
      forgot(`its vote in term ${promise.term}`);
  }
}
