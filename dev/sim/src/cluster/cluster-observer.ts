/** Observes a running cluster and passes the data to the checkers. */

import type { Entry, Message } from "@etcd-ts/proto";
import { HashKvRead, type Member } from "@etcd-ts/server";
import { AcknowledgementCheck } from "../checkers/acknowledgements.ts";
import { AttemptCheck } from "../checkers/attempts.ts";
import { HashCheck } from "../checkers/hash-kv.ts";
import { LeaderCheck, LeaderProposalCheck } from "../checkers/leaders.ts";
import { CommitCheck, LogCheck } from "../checkers/log-matching.ts";

export class ClusterObserver {
  readonly leaders = new LeaderCheck();
  readonly logs = new LogCheck();
  readonly commits = new CommitCheck();
  readonly hashes = new HashCheck();
  readonly proposals = new LeaderProposalCheck();
  readonly acknowledgements = new AcknowledgementCheck();
  readonly attempts = new AttemptCheck();
  messages = 0;

  get faults(): readonly string[] {
    const { leaders, logs, commits, hashes, proposals, acknowledgements, attempts } = this;
    const checks = [leaders, logs, commits, hashes, proposals, acknowledgements, attempts];
    return checks.flatMap(({ faults }) => faults);
  }

  onSent(message: Message): void {
    this.messages++;
    this.leaders.onSent(message);
    this.logs.onSent(message);
    this.proposals.onSent(message);
    this.acknowledgements.onSent(message);
  }

  onBoot(name: string, member: Member): void {
    const { onCommittedEntries, propose, raft } = member;
    member.onCommittedEntries = (entries: readonly Entry[]) => {
      this.commits.onCommitted(name, entries);
      this.attempts.onCommitted(entries);
      onCommittedEntries.call(member, entries);
    };
    member.propose = (proposal) => {
      this.attempts.onArrived(member, proposal);
      propose.call(member, proposal);
    };
    const { propose: proposeEntries } = raft;
    raft.propose = (entries) => {
      this.attempts.onProposed(name, raft.term, entries);
      return proposeEntries.call(raft, entries);
    };
  }

  /** Requests a member's HashKV at this revision. 0 is the current one. */
  requestHash(name: string, member: Member, revision: number): void {
    const caller = {
      isGone: () => false,
      onEnd: (outcome: Parameters<ConstructorParameters<typeof HashKvRead>[2]["onEnd"]>[0]) => {
        if (outcome.error === undefined) this.hashes.onHash(name, outcome.result);
      },
    };
    member.read(new HashKvRead(member, revision, caller));
  }
}
