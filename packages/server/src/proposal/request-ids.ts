/**
 * Ids of proposals (`formats.md`). They consist of two high bytes from the member's id,
 * and a counter that begins at a random number. Ids are unique in the cluster, and ascend in each
 * run of a member.
 *
 * Upstream begins at the time of the start. A machine whose clock was set back would repeat
 * ids, and a client would get the response to a write of an earlier run.
 *
 * The low 48 bits fit into a double, so the hot path never makes a bigint: `next` returns them, and
 * both words of the whole id can be computed from them.
 */

import type { Random } from "@etcd-ts/base";

const LOW_48_BITS = 2 ** 48;
const WORD = 2 ** 32;
/** Leaves enough headroom, so that the ids of a run ascend. */
const START_HIGH_MAX = 2 ** 15;

export class RequestIds {
  /** The low 16 bits of the member's id, shifted to their place in the high word. */
  private readonly memberBits: number;
  /** The low 48 bits of the last id. */
  private last: number;

  constructor(memberId: bigint, random: Random) {
    this.memberBits = Number(memberId & 0xffffn) << 16;
    this.last = random.below(START_HIGH_MAX) * WORD + random.uint32();
  }

  next(): number {
    this.last = (this.last + 1) % LOW_48_BITS;
    return this.last;
  }

  /** The words (signed) of the id whose low 48 bits are `low`. */
  lowWord(low: number): number {
    return (low % WORD) | 0;
  }

  highWord(low: number): number {
    return this.memberBits | Math.floor(low / WORD);
  }

  /** The low 48 bits of the id with these words. Undefined if another member made the id. */
  ownLow(lowWord: number, highWord: number): number | undefined {
    if ((highWord & ~0xffff) !== this.memberBits) return undefined;
    return (highWord & 0xffff) * WORD + (lowWord >>> 0);
  }

  whole(low: number): bigint {
    return (BigInt(this.highWord(low) >>> 0) << 32n) | BigInt(this.lowWord(low) >>> 0);
  }
}
