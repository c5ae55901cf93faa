/**
 * The reference for tests: a plain list of all changes, read from the beginning for every query.
 * It follows the rules of `api-semantics.md` and `formats.md`, and shares no
 * code with the store.
 */

import { compareBytes, crc32cUpdate, keyBytes, keyString, utf8Bytes } from "@etcd-ts/base";
import type { Compare, RangeRequest, RequestOp, TxnRequest } from "@etcd-ts/proto";

export interface ModelKeyValue {
  readonly key: string;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly value: string;
  readonly lease: bigint;
}

interface ModelChange {
  readonly main: number;
  readonly sub: number;
  /** Undefined for a delete. */
  readonly kv: ModelKeyValue | undefined;
  readonly key: string;
  readonly bytes: Uint8Array;
}

export interface ModelRange {
  readonly kvs: readonly ModelKeyValue[];
  readonly count: number;
  readonly more: boolean;
}

/** Compares by the bytes of latin1 names. */
function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
  return compareBytes(keyBytes(a.key), keyBytes(b.key));
}

export class StoreModel {
  changes: ModelChange[] = [];
  revision = 1;
  compacted = -1;
  readonly leases = new Set<bigint>();
  private sub = 0;

  constructor(
    private readonly encode: (kv: ModelKeyValue) => Uint8Array,
    private readonly encodeKey: (key: string) => Uint8Array,
  ) {}

  // ---- reads ------------------------------------------------------------------------------------

  /** The newest change of each key at or below `revision`. */
  private newest(revision: number): Map<string, ModelChange> {
    const newest = new Map<string, ModelChange>();
    for (const change of this.changes) if (change.main <= revision) newest.set(change.key, change);
    return newest;
  }

  kvs(revision: number): ModelKeyValue[] {
    const kvs: ModelKeyValue[] = [];
    for (const change of this.newest(revision).values()) if (change.kv !== undefined) kvs.push(change.kv);
    return kvs.sort(byKey);
  }

  inRange(key: Uint8Array, rangeEnd: Uint8Array, revision: number): ModelKeyValue[] {
    return this.kvs(revision).filter((kv) => {
      const bytes = keyBytes(kv.key);
      if (rangeEnd.length === 0) return compareBytes(bytes, key) === 0;
      if (compareBytes(bytes, key) < 0) return false;
      return (rangeEnd.length === 1 && rangeEnd[0] === 0) || compareBytes(bytes, rangeEnd) < 0;
    });
  }

  range(request: RangeRequest, revision: number): ModelRange {
    let kvs = this.inRange(request.key, request.rangeEnd, revision);
    const count = kvs.length;
    if (request.countOnly) return { kvs: [], count, more: false };
    const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision, limit } = request;
    const isFiltered = (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision) !== 0;
    const isKeyAscending = request.sortTarget === 0 && request.sortOrder !== 2;
    const isAll = isFiltered || (request.sortOrder !== 0 && !isKeyAscending);
    if (!isAll && limit > 0) kvs = kvs.slice(0, limit + 1);
    if (maxModRevision !== 0) kvs = kvs.filter((kv) => kv.mod <= maxModRevision);
    if (minModRevision !== 0) kvs = kvs.filter((kv) => kv.mod >= minModRevision);
    if (maxCreateRevision !== 0) kvs = kvs.filter((kv) => kv.create <= maxCreateRevision);
    if (minCreateRevision !== 0) kvs = kvs.filter((kv) => kv.create >= minCreateRevision);
    if (!isKeyAscending) kvs = sorted(kvs, request);
    const more = limit > 0 && kvs.length > limit;
    if (more) kvs = kvs.slice(0, limit);
    if (request.keysOnly) kvs = kvs.map((kv) => ({ ...kv, value: "" }));
    return { kvs, count, more };
  }

  // ---- writes: `begin`, operations, `end` -------------------------------------------------------

  begin(): void {
    this.sub = 0;
  }

  get changedSoFar(): boolean {
    return this.sub > 0;
  }

  end(): number {
    if (this.sub === 0) return 0;
    return ++this.revision;
  }

  find(key: string): ModelKeyValue | undefined {
    return this.newest(this.revision + 1).get(key)?.kv;
  }

  put(key: string, value: string, lease: bigint): void {
    const old = this.find(key);
    const main = this.revision + 1;
    const kv = {
      key,
      value,
      lease,
      mod: main,
      create: old?.create ?? main,
      version: (old?.version ?? 0) + 1,
    };
    this.changes.push({ main, sub: this.sub++, key, kv, bytes: this.encode(kv) });
  }

  delete(key: string): void {
    const change = { main: this.revision + 1, sub: this.sub++, key, kv: undefined };
    this.changes.push({ ...change, bytes: this.encodeKey(key) });
  }

  // ---- txns -------------------------------------------------------------------------------------

  /** Whether all comparisons hold in the state before the write. */
  holds(txn: TxnRequest): boolean {
    return txn.compare.every((compare) => this.holdsOne(compare));
  }

  private holdsOne(compare: Compare): boolean {
    const kvs = this.inRange(compare.key, compare.rangeEnd, this.revision);
    if (kvs.length > 0) return kvs.every((kv) => satisfies(compare, kv));
    if (compare.target === 3) return false;
    return satisfies(compare, { key: "", create: 0, mod: 0, version: 0, value: "", lease: 0n });
  }

  /** The name of the error that rejects the chosen path. */
  rejection(ops: readonly RequestOp[]): string | undefined {
    for (const op of ops) {
      if (op.case === "requestRange" && op.value.revision !== 0) {
        if (op.value.revision > this.revision) return "ErrGRPCFutureRev";
        if (op.value.revision < this.compacted) return "ErrGRPCCompacted";
      }
      if (op.case === "requestPut") {
        const { lease, ignoreLease, ignoreValue, key } = op.value;
        if (lease !== 0n && !this.leases.has(lease)) return "ErrGRPCLeaseNotFound";
        if (
          (ignoreLease || ignoreValue) &&
          this.kvs(this.revision).every((kv) => kv.key !== keyString(key))
        ) {
          return "ErrGRPCKeyNotFound";
        }
      }
      if (op.case === "requestTxn") {
        const inner = this.holds(op.value) ? op.value.success : op.value.failure;
        const error = this.rejection(inner);
        if (error !== undefined) return error;
      }
    }
    return undefined;
  }

  // ---- compaction and hashes --------------------------------------------------------------------

  /**
   * What a compaction at `revision` keeps of the changes at or below it. `tombstones`: also those
   * exactly there.
   */
  private kept(revision: number, tombstones: boolean): Set<ModelChange> {
    const kept = new Set<ModelChange>();
    for (const change of this.newest(revision).values()) {
      if (change.kv !== undefined || (tombstones && change.main === revision)) kept.add(change);
    }
    return kept;
  }

  /** Compacts. Returns the hash of the compaction. */
  compact(revision: number): number {
    const kept = this.kept(revision, true);
    const hash = this.hash(revision, this.compacted, kept);
    this.changes = this.changes.filter((change) => change.main > revision || kept.has(change));
    this.compacted = revision;
    return hash;
  }

  /** Models `--bump-revision` for hashes only: ranges would see the key with the empty name. */
  raise(revision: number): void {
    const kv = { key: "", create: 0, mod: 0, version: 0, value: "", lease: 0n };
    this.changes.push({ main: revision, sub: 0, key: "", kv, bytes: new Uint8Array(0) });
    this.revision = revision;
    this.compact(revision);
  }

  hashKv(revision: number): number {
    return this.hash(revision, this.compacted, this.kept(revision, false));
  }

  private hash(revision: number, compacted: number, kept: ReadonlySet<ModelChange>): number {
    let crc = crc32cUpdate(0, utf8Bytes("key"));
    for (const change of this.changes) {
      if (change.main > revision) continue;
      if (change.main <= compacted && kept.size > 0 && !kept.has(change)) continue;
      const isTombstone = change.kv === undefined;
      if (isTombstone && change.main === compacted) continue;
      const key = Buffer.alloc(isTombstone ? 18 : 17);
      key.writeBigInt64BE(BigInt(change.main), 0);
      key[8] = 0x5f;
      key.writeBigInt64BE(BigInt(change.sub), 9);
      if (isTombstone) key[17] = 0x74;
      crc = crc32cUpdate(crc32cUpdate(crc, key), change.bytes);
    }
    return crc;
  }
}

function sorted(kvs: readonly ModelKeyValue[], request: RangeRequest): ModelKeyValue[] {
  const sign = request.sortOrder === 2 ? -1 : 1;
  const order = (a: ModelKeyValue, b: ModelKeyValue): number => {
    switch (request.sortTarget) {
      case 1:
        return a.version - b.version;
      case 2:
        return a.create - b.create;
      case 3:
        return a.mod - b.mod;
      case 4:
        return compareBytes(keyBytes(a.value), keyBytes(b.value));
      default:
        return byKey(a, b);
    }
  };
  return [...kvs].sort((a, b) => sign * order(a, b));
}

function satisfies(compare: Compare, kv: ModelKeyValue): boolean {
  let order = 0;
  const { targetUnion } = compare;
  if (compare.target === 0) order = kv.version - (targetUnion === "version" ? compare.version : 0);
  if (compare.target === 1)
    order = kv.create - (targetUnion === "createRevision" ? compare.createRevision : 0);
  if (compare.target === 2) order = kv.mod - (targetUnion === "modRevision" ? compare.modRevision : 0);
  if (compare.target === 3) {
    const given = targetUnion === "value" ? compare.value : new Uint8Array(0);
    order = compareBytes(keyBytes(kv.value), given);
  }
  if (compare.target === 4) order = Number(kv.lease - (targetUnion === "lease" ? compare.lease : 0n));
  if (compare.result === 0) return order === 0;
  if (compare.result === 1) return order > 0;
  if (compare.result === 2) return order < 0;
  return compare.result === 3 ? order !== 0 : true;
}
