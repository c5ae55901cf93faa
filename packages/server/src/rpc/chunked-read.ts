/**
 * A read whose response, or error, is available when the barrier is passed. A list can have
 * millions of items, so its response is made in chunks, over many turns: an encoded message may be
 * cut between its fields.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import type { Read, ReadProgress, ReadTurn } from "../read/read.ts";
import { CallMemory, reject, respond } from "./unary.ts";

/** Yields the chunks of a response. Returns the last one, or the reason for a rejection. */
export type ChunkedResponse = Generator<Uint8Array, Uint8Array | Status>;

/** A chunk of a list ends at about this many items, or bytes. */
const CHUNK_ITEMS = 2000;
const CHUNK_BYTES = 256 * 1024;

export class ChunkedRead implements Read {
  arrivedAtMs = 0;
  tookLong = false;
  private readonly memory: CallMemory;
  private rest: ChunkedResponse | undefined;
  private readonly chunks: Uint8Array[] = [];
  private size = 0;

  constructor(
    readonly call: UnaryCall,
    readonly linearizable: boolean,
    private readonly begin: () => Uint8Array | Status | ChunkedResponse,
  ) {
    this.memory = new CallMemory(call);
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
      return "done";
    }
    this.chunks.push(value);
    this.size += value.length;
    this.memory.set(done ? 0 : this.size);
    if (!done) return "more";
    const { chunks, size } = this;
    respond(this.call, { size, writeTo: joinInto(chunks), chunks: () => chunks });
    return "done";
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

  /** If it runs again, it continues with the list that it has begun. */
  close(): void {}
}

/**
 * `encode` can reject. Only the first chunk has the other fields of the response: `isFirst`.
 * `sizeOf`: bytes of an item, roughly.
 */
export function* listResponse<Item>(
  items: readonly Item[],
  sizeOf: (item: Item) => number,
  encode: (items: Item[], isFirst: boolean) => Uint8Array | Status,
): ChunkedResponse {
  for (let from = 0; ; ) {
    const to = endOfChunk(items, from, sizeOf);
    const chunk = encode(items.slice(from, to), from === 0);
    if (to === items.length || !(chunk instanceof Uint8Array)) return chunk;
    yield chunk;
    from = to;
  }
}

function endOfChunk<Item>(items: readonly Item[], from: number, sizeOf: (item: Item) => number): number {
  const last = Math.min(from + CHUNK_ITEMS, items.length);
  let to = from;
  for (let bytes = 0; to < last && bytes < CHUNK_BYTES; to++) bytes += sizeOf(items[to]!);
  return to;
}

/** Returns the size of a name or a key. */
export function lengthOf({ length }: { readonly length: number }): number {
  return length;
}

function joinInto(chunks: readonly Uint8Array[]) {
  return (target: Uint8Array, position: number): number => {
    for (const chunk of chunks) {
      target.set(chunk, position);
      position += chunk.length;
    }
    return position;
  };
}
