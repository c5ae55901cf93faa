/**
 * Proposals that other members have forwarded to this one as their leader. If it no longer leads,
 * they continue to the next leader, as soon as there is one; as in upstream.
 */

import type { Entry } from "@etcd-ts/proto";
import { FORWARDED_BYTES_WAITING } from "../limits.ts";

interface Waiting {
  readonly from: bigint;
  readonly entries: readonly Entry[];
  readonly sinceMs: number;
}

export class ForwardedProposals {
  private waiting: Waiting[] = [];
  private bytes = 0;

  get isEmpty(): boolean {
    return this.waiting.length === 0;
  }

  /** Adds the entries of one message. */
  add(from: bigint, entries: readonly Entry[], nowMs: number): void {
    const bytes = this.bytes + bytesOf(entries);
    if (bytes > FORWARDED_BYTES_WAITING) return;
    this.bytes = bytes;
    this.waiting.push({ from, entries, sinceMs: nowMs });
  }

  dropFrom(member: bigint): void {
    this.waiting = this.waiting.filter(({ from }) => from !== member);
    this.bytes = this.waiting.reduce((sum, { entries }) => sum + bytesOf(entries), 0);
  }

  /** Removes and returns those that have arrived since this time. Drops the others. */
  takeSince(sinceMs: number): readonly (readonly Entry[])[] {
    const { waiting } = this;
    this.waiting = [];
    this.bytes = 0;
    return waiting.filter((each) => each.sinceMs >= sinceMs).map(({ entries }) => entries);
  }
}

/** Each message counts for more than its data, so that their number has a limit too. */
const MESSAGE_BYTES = 500;

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + (data?.length ?? 0), MESSAGE_BYTES);
}
