/**
 * Sums the sizes of records by key prefix, in bounded memory. As with `du`, a key belongs to its
 * directory at the requested depth, or to its own directory if that is shallower.
 *
 * A full table evicts its smaller half (lossy counting). A new group is ranked as if it had the
 * size of the largest evicted one, so a group with over 0.05% of all bytes is never lost.
 */

import { EMPTY_BYTES, keyBytes, keyString } from "@etcd-ts/base";
import { createPrefixUsage, type PrefixesRequest, type PrefixUsage } from "./gen/usage.ts";

/** Every key can have its own prefix. At this many, the smaller half is evicted. */
const GROUPS_MAX = 4096;
/** A longer prefix is truncated, since a key can be as large as a request. */
const NAME_BYTES_MAX = 512;
const SLASH = 0x2f;

export const DEFAULT_PREFIXES: PrefixesRequest = { prefix: EMPTY_BYTES, depth: 2, limit: 20 };

interface Group {
  readonly usage: PrefixUsage;
  /** An upper bound of what the group had when it was last evicted. */
  readonly missedBytes: number;
}

export class PrefixTable {
  private readonly request: PrefixesRequest;
  private readonly total: PrefixUsage;
  private readonly groups = new Map<string, Group>();
  private evictedBytes = 0;

  constructor(request: Partial<PrefixesRequest>) {
    this.request = { ...DEFAULT_PREFIXES, ...request };
    this.total = createPrefixUsage({ prefix: this.request.prefix });
  }

  /** Counts one record, unless its key lacks the requested prefix. Does not retain `key`. */
  readonly add = (key: Uint8Array, bytes: number, isLive: boolean): void => {
    const { prefix } = this.request;
    for (let i = 0; i < prefix.length; i++) if (key[i] !== prefix[i]) return;
    const name = keyString(key.subarray(0, Math.min(this.nameLength(key), NAME_BYTES_MAX)));
    count((this.groups.get(name) ?? this.insert(name)).usage, bytes, isLive);
    count(this.total, bytes, isLive);
  };

  result(): { prefixes: PrefixUsage[]; total: PrefixUsage; approximate: boolean } {
    const prefixes = [...this.groups]
      .sort(([a, ofA], [b, ofB]) => sizeOf(ofB) - sizeOf(ofA) || (a < b ? -1 : 1))
      .slice(0, this.request.limit)
      .map(([name, { usage }]) => ({ ...usage, prefix: keyBytes(name) }));
    return { prefixes, total: this.total, approximate: this.evictedBytes > 0 };
  }

  /** A slash directly after the prefix does not end a segment. */
  private nameLength(key: Uint8Array): number {
    const { prefix, depth } = this.request;
    if (depth === 0) return key.length;
    let length = prefix.length;
    for (let i = length, segments = 0; i < key.length && segments < depth; i++) {
      if (key[i] !== SLASH) continue;
      if (i > prefix.length) segments++;
      length = i + 1;
    }
    return length;
  }

  private insert(name: string): Group {
    const { groups } = this;
    if (groups.size === GROUPS_MAX) {
      const rank = (group: Group) => sizeOf(group) + group.missedBytes;
      this.evictedBytes = Float64Array.from(groups.values(), rank).sort()[GROUPS_MAX / 2]!;
      for (const [other, group] of groups) if (rank(group) <= this.evictedBytes) groups.delete(other);
    }
    const group = { usage: createPrefixUsage(), missedBytes: this.evictedBytes };
    groups.set(name, group);
    return group;
  }
}

function count(usage: PrefixUsage, bytes: number, isLive: boolean): void {
  if (isLive) {
    usage.keys++;
    usage.liveBytes += bytes;
  } else {
    usage.historyRevisions++;
    usage.historyBytes += bytes;
  }
}

function sizeOf({ usage }: Group): number {
  return usage.liveBytes + usage.historyBytes;
}
