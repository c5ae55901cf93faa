/**
 * Proposals that other members have forwarded to this one as their leader. They wait while it
 * transfers the leadership, its WAL is stalled, or it knows no leader.
 */

import type { Entry } from "@etcd-ts/proto";
import { FORWARDED_BYTES_WAITING } from "../limits.ts";

export interface Forwarded {
  readonly entries: readonly Entry[];
  /** The only term in which they may be appended. Upstream sends 0, which allows any term. */
  readonly term: number;
  readonly sinceMs: number;
}

export class ForwardedProposals {
  private waiting: Forwarded[] = [];
  private bytes = 0;

  get isEmpty(): boolean {
    return this.waiting.length === 0;
  }

  /** Adds the entries of one message. */
  add(forwarded: Forwarded): void {
    const bytes = this.bytes + bytesOf(forwarded.entries);
    if (bytes > FORWARDED_BYTES_WAITING) return;
    this.bytes = bytes;
    this.waiting.push(forwarded);
  }

  /** Removes and returns those that have arrived since this time. Drops the others. */
  takeSince(sinceMs: number): readonly Forwarded[] {
    const { waiting } = this;
    this.waiting = [];
    this.bytes = 0;
    return waiting.filter((each) => each.sinceMs >= sinceMs);
  }
}

/** Each message counts for more than its data, so that their number has a limit too. */
const MESSAGE_BYTES = 500;

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + (data?.length ?? 0), MESSAGE_BYTES);
}
