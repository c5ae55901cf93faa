/**
 * A read whose answer, or error, is available when the barrier is passed. A list can have millions
 * of items, so its answer is made in pieces, over many turns: an encoded message may be cut between
 * its fields.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import type { Read, ReadProgress } from "../read/read.ts";
import type { ReadTurn } from "../read/read-turn.ts";
import { CallMemory, reject, respond } from "./unary.ts";

/** Yields the pieces of an answer. Returns the last one, or the reason for a refusal. */
export type LongAnswer = Generator<Uint8Array, Uint8Array | Status>;

/** About how much of a list one piece contains at most. */
const PIECE_ITEMS = 2000;
const PIECE_BYTES = 256 * 1024;

export class AnswerRead implements Read {
  arrivedAtMs = 0;
  tookLong = false;
  readonly linearizable: boolean;
  private readonly call: UnaryCall;
  private readonly memory: CallMemory;
  private readonly begin: () => Uint8Array | Status | LongAnswer;
  private rest: LongAnswer | undefined;
  private readonly pieces: Uint8Array[] = [];
  private size = 0;

  constructor(call: UnaryCall, linearizable: boolean, begin: () => Uint8Array | Status | LongAnswer) {
    this.call = call;
    this.memory = new CallMemory(call);
    this.linearizable = linearizable;
    this.begin = begin;
  }

  get gone(): boolean {
    return this.call.cancelled;
  }

  get client(): object {
    return this.call.peer;
  }

  run(turn: ReadTurn): ReadProgress {
    const { done = false, value } = turn.time(() => this.next());
    this.tookLong = !done;
    if (!(value instanceof Uint8Array)) {
      this.fail(value);
      return "answered";
    }
    this.pieces.push(value);
    this.size += value.length;
    this.memory.set(done ? 0 : this.size);
    if (!done) return "more";
    const { pieces, size } = this;
    respond(this.call, { size, writeTo: joinInto(pieces), pieces: () => pieces });
    return "answered";
  }

  private next(): IteratorResult<Uint8Array, Uint8Array | Status> {
    if (this.rest !== undefined) return this.rest.next();
    const begun = this.begin();
    if (!("next" in begun)) return { done: true, value: begun };
    this.rest = begun;
    return begun.next();
  }

  fail(error: Status): void {
    reject(this.call, error);
  }

  /** If it runs again, it goes on with the list that it has begun. */
  close(): void {}
}

/**
 * `encode` can reject. Only the first piece has the other fields of the answer: `isFirst`.
 * `sizeOf`: bytes of an item, roughly.
 */
export function* listAnswer<Item>(
  items: readonly Item[],
  sizeOf: (item: Item) => number,
  encode: (items: Item[], isFirst: boolean) => Uint8Array | Status,
): LongAnswer {
  for (let from = 0; ; ) {
    const to = endOfPiece(items, from, sizeOf);
    const piece = encode(items.slice(from, to), from === 0);
    if (to === items.length || !(piece instanceof Uint8Array)) return piece;
    yield piece;
    from = to;
  }
}

function endOfPiece<Item>(items: readonly Item[], from: number, sizeOf: (item: Item) => number): number {
  const last = Math.min(from + PIECE_ITEMS, items.length);
  let to = from;
  for (let bytes = 0; to < last && bytes < PIECE_BYTES; to++) bytes += sizeOf(items[to]!);
  return to;
}

/** For names and keys. */
export function lengthOf({ length }: { readonly length: number }): number {
  return length;
}

function joinInto(pieces: readonly Uint8Array[]) {
  return (target: Uint8Array, position: number): number => {
    for (const piece of pieces) {
      target.set(piece, position);
      position += piece.length;
    }
    return position;
  };
}
