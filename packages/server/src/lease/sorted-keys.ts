/**
 * A set of `keyString`s in their order. It is a list of short sorted chunks, so a change moves few
 * keys, and the keys in a range are counted without visiting them.
 *
 * Invariant: no chunk is empty.
 */

import { firstIndex } from "@etcd-ts/base";

/** A set of key ranges that never changes, such as those that a user may write. */
export interface KeyScope {
  has(key: string): boolean;
  /**
   * The first key after `key` for which `has` gives the other result. Undefined if there is none.
   */
  boundaryAfter(key: string): string | undefined;
}

const CHUNK_KEYS_MAX = 512;

export class SortedKeys {
  size = 0;
  private chunks: string[][] = [];

  copy(): SortedKeys {
    const copy = new SortedKeys();
    copy.size = this.size;
    copy.chunks = this.chunks.map((chunk) => chunk.slice());
    return copy;
  }

  /** Returns false if the key was there before. */
  add(key: string): boolean {
    // Most leases have one key, and a literal has no spare capacity.
    if (this.size === 0) this.chunks = [[key]];
    else {
      const place = this.placeOf(key);
      const chunk = this.chunks[place]!;
      const at = positionIn(chunk, key);
      if (chunk[at] === key) return false;
      chunk.splice(at, 0, key);
      if (chunk.length > CHUNK_KEYS_MAX) this.chunks.splice(place + 1, 0, chunk.splice(CHUNK_KEYS_MAX / 2));
    }
    this.size++;
    return true;
  }

  /** Returns false if the key was not there. */
  delete(key: string): boolean {
    if (this.size === 0) return false;
    const place = this.placeOf(key);
    const chunk = this.chunks[place]!;
    const at = positionIn(chunk, key);
    if (chunk[at] !== key) return false;
    if (chunk.length > 1) chunk.splice(at, 1);
    else this.chunks.splice(place, 1);
    this.size--;
    return true;
  }

  toArray(): string[] {
    const keys = new Array<string>(this.size);
    let count = 0;
    for (const chunk of this.chunks) for (const key of chunk) keys[count++] = key;
    return keys;
  }

  /** Searches the scope once for each run of keys that lie between the same two boundaries. */
  countOutside(scope: KeyScope): number {
    let outside = 0;
    let isInside = false;
    let boundary: string | undefined = "";
    for (const chunk of this.chunks) {
      for (let at = 0; at < chunk.length; ) {
        const key = chunk[at]!;
        if (boundary !== undefined && key >= boundary) {
          isInside = scope.has(key);
          boundary = scope.boundaryAfter(key);
        }
        let end = chunk.length;
        // With a range for each key, the next key is already beyond the boundary.
        if (boundary !== undefined)
          end = (chunk[at + 1] ?? boundary) >= boundary ? at + 1 : positionIn(chunk, boundary);
        if (!isInside) outside += end - at;
        at = end;
      }
    }
    return outside;
  }

  /** Index of the chunk that has the key, or would get it. */
  private placeOf(key: string): number {
    const { chunks } = this;
    return firstIndex(chunks.length - 1, (at) => chunks[at + 1]![0]! > key);
  }
}

/** Position of the first key that is not before this one. */
function positionIn(chunk: readonly string[], key: string): number {
  if (chunk[chunk.length - 1]! < key) return chunk.length;
  return firstIndex(chunk.length, (at) => chunk[at]! >= key);
}
