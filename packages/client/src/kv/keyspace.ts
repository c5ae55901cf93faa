/**
 * A namespace and a value codec: translates the caller's keys, ranges and values to protocol
 * fields and back. No range that it produces reaches outside the namespace.
 */

import { compareBytes, concatBytes, strictUtf8String, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  createPutRequest,
  decodeKeyValue,
  type KeyValue,
  losslessBytes,
  losslessString,
  type PutRequest,
} from "@etcd-ts/proto";
import { formatLeaseId, LEASE, type Lease, parseLeaseId } from "../lease/lease-id.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { BOOLEAN, BYTES, check, checkOptions, KEY, type Rules, STRING } from "../runtime/arguments.ts";
import { InvalidValueError, type ValueCodec } from "./value-codec.ts";

/** A key: text, which is stored as UTF-8, or bytes. */
export type Key = string | Uint8Array;

/** Selects the keys that satisfy all given fields. Without any, the whole namespace. */
export interface KeyRange {
  /** Keys that start with this. */
  readonly prefix?: Key | undefined;
  /** The lower bound, inclusive. Keys are ordered by their bytes. */
  readonly from?: Key | undefined;
  /** The upper bound, exclusive. */
  readonly to?: Key | undefined;
}

/** A range in which an empty or undefined string cannot select everything by accident. */
export type ExplicitRange =
  | { readonly prefix: Key }
  | { readonly from: Key; readonly to: Key }
  | { readonly all: true };

/** A key and its revisions. It has no lease, which etcd 3.7 omits when it reads only keys. */
export interface KeyInfo {
  /**
   * Relative to the namespace. If it is not UTF-8, each byte above 0x7f appears as the unpaired
   * surrogate U+DC00 + byte, and the store accepts it in that form.
   */
  readonly key: string;
  /** The exact key, including the namespace. It is a Uint8Array only if it is not UTF-8. */
  readonly fullKey: Key;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision of the last write. */
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
}

/** A key with its value. */
export interface Entry<V> extends KeyInfo {
  readonly value: V;
  /** The ID of the attached lease, if any. */
  readonly leaseId: string | undefined;
}

/** The lease of a written key. By default, a put detaches the key from any lease. */
export interface LeaseOption {
  /** A lease, a session or a lease ID. The key is deleted when the lease ends. */
  readonly lease?: Lease | string | undefined;
  /** Keeps the key's current lease. The key must exist. */
  readonly keepLease?: boolean | undefined;
}

/** A range as the protocol has it. */
export interface ByteRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export const RANGE_RULES: Rules = { prefix: KEY, from: KEY, to: KEY };
export const LEASE_RULES: Rules = { lease: LEASE, keepLease: BOOLEAN };

/** The smallest key. As the end of a range, it means "no upper bound". */
export const ZERO: Uint8Array = Uint8Array.of(0);

/** The first key after all keys with this prefix, or {@link ZERO} if there is none. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return ZERO;
  const end = new Uint8Array(prefix.subarray(0, last + 1));
  end[last]!++;
  return end;
}

export class Keyspace<V> {
  constructor(
    readonly client: RpcClient,
    readonly prefix: string,
    readonly codec: ValueCodec<V>,
  ) {}

  key(key: Key): Uint8Array {
    const bytes = this.absolute(check("the key", key, KEY));
    if (bytes.length === 0) throw new TypeError("the key must not be empty");
    return bytes;
  }

  value(value: V): Uint8Array {
    return check("the encoded value", this.codec.encode(value), BYTES);
  }

  range({ prefix = "", from = "", to }: KeyRange): ByteRange {
    const start = this.absolute(prefix);
    const key = [start, this.absolute(from), ZERO].sort(compareBytes)[2]!;
    let rangeEnd = prefixEnd(start);
    const upper = to === undefined ? undefined : this.absolute(to);
    if (upper !== undefined && (rangeEnd === ZERO || compareBytes(upper, rangeEnd) < 0)) rangeEnd = upper;
    if (rangeEnd === ZERO || compareBytes(key, rangeEnd) < 0) return { key, rangeEnd };
    // An empty range must not end in "" or "\0", which have other meanings.
    const bound = concatBytes([key, ZERO]);
    return { key: bound, rangeEnd: bound };
  }

  explicitRange(range: ExplicitRange): ByteRange {
    const fields: KeyRange & { all?: boolean } = checkOptions(range, { ...RANGE_RULES, all: BOOLEAN });
    const { all, prefix, from, to } = fields;
    if (all || prefix?.length || (from?.length && to?.length)) return this.range(fields);
    throw new TypeError("the range needs a non-empty prefix, non-empty from and to, or { all: true }");
  }

  putRequest(key: Key, value: V, { lease, keepLease = false }: LeaseOption): PutRequest {
    const request = createPutRequest();
    request.key = this.key(key);
    request.value = this.value(value);
    request.lease = lease === undefined ? 0n : parseLeaseId(lease);
    request.ignoreLease = keepLease;
    return request;
  }

  /** The result holds no view of the network buffer. */
  info({ key: bytes, createRevision, modRevision, version }: KeyValue): KeyInfo {
    const text = strictUtf8String(bytes);
    const key =
      text?.slice(this.prefix.length) ?? losslessString(bytes.subarray(utf8Bytes(this.prefix).length));
    return { key, fullKey: text ?? new Uint8Array(bytes), createRevision, modRevision, version };
  }

  entry(pair: KeyValue): Entry<V> {
    const { key, fullKey, createRevision, modRevision, version } = this.info(pair);
    try {
      const value = this.codec.decode(pair.value);
      const leaseId = pair.lease === 0n ? undefined : formatLeaseId(pair.lease);
      return { key, value, fullKey, createRevision, modRevision, version, leaseId };
    } catch (error) {
      throw new InvalidValueError(key, modRevision, error, this.prefix);
    }
  }

  maybeEntry(encoded: Uint8Array | undefined): Entry<V> | undefined {
    return encoded && this.entry(decodeKeyValue(encoded));
  }

  /**
   * Returns undefined for an invalid value if there is a handler, and for a lock that has no valid
   * value.
   */
  validEntry(pair: KeyValue, onInvalid?: (error: InvalidValueError) => void): Entry<V> | undefined {
    try {
      return this.entry(pair);
    } catch (error) {
      if (isLockKey(pair)) return undefined;
      if (onInvalid === undefined || !(error instanceof InvalidValueError)) throw error;
      onInvalid(error);
      return undefined;
    }
  }

  private absolute(key: Key): Uint8Array {
    if (typeof key === "string" && STRING[1](key)) return utf8Bytes(this.prefix + key);
    return concatBytes([utf8Bytes(this.prefix), typeof key === "string" ? losslessBytes(key) : key]);
  }
}

/** A contender for a lock has an empty value, and a key that ends in the ID of its lease. */
function isLockKey({ key, value, lease }: KeyValue): boolean {
  return value.length === 0 && lease !== 0n && utf8String(key).endsWith(`/${lease.toString(16)}`);
}

/** A store with values of type `V`, as the argument of a transaction's `in`. */
export interface StoreReference<V> {
  /** The codec of the values. */
  readonly codec: ValueCodec<V>;
  /** @internal */
  readonly keyspace: Keyspace<V>;
}

export function keyspaceOf<V>(store: StoreReference<V>, client: RpcClient): Keyspace<V> {
  if (store?.keyspace?.client !== client) throw new TypeError("expected a store of the same client");
  return store.keyspace;
}
