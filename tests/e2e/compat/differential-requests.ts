/**
 * Random requests to the KV, Lease and Maintenance services, with all options, valid or not. There
 * are few keys, so that requests affect each other. Revisions are current, compacted and future
 * ones. Everything random comes from the seed.
 */
import { SeededRandom } from "@etcd-ts/base";
import {
  type Compare,
  createCompactionRequest,
  createCompare,
  createDeleteRangeRequest,
  createHashKVRequest,
  createLeaseGrantRequest,
  createLeaseRevokeRequest,
  createLeaseTimeToLiveRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  type DeleteRangeRequest,
  encodeCompactionRequest,
  encodeDeleteRangeRequest,
  encodeHashKVRequest,
  encodeLeaseGrantRequest,
  encodeLeaseRevokeRequest,
  encodeLeaseTimeToLiveRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "@etcd-ts/proto";

export interface UnaryRequest {
  readonly path: string;
  readonly request: unknown;
  readonly bytes: Uint8Array;
}

const KEYS = ["a", "ab", "b", "ba", "c", "c\0", "d/1", "d/2", "\0", "\xff", ""];
const VALUES = ["", "x", "y", "10", "9", "z".repeat(300)];
const TARGETS = ["version", "createRevision", "modRevision", "value", "lease", undefined] as const;
const DEPTH_MAX = 3;

export class RequestSource {
  /** The revision in the servers' last responses. */
  revision = 1;
  readonly random: SeededRandom;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  next(): UnaryRequest {
    switch (this.random.below(20)) {
      case 0:
        return unary("KV/Compact", this.compaction(), encodeCompactionRequest);
      case 1:
        return unary("Lease/LeaseGrant", this.grant(), encodeLeaseGrantRequest);
      case 2:
        return unary(
          "Lease/LeaseRevoke",
          createLeaseRevokeRequest({ id: this.lease() }),
          encodeLeaseRevokeRequest,
        );
      case 3: {
        const request = createLeaseTimeToLiveRequest({ id: this.lease(), keys: true });
        return unary("Lease/LeaseTimeToLive", request, encodeLeaseTimeToLiveRequest);
      }
      case 4:
        return unary(
          "Maintenance/HashKV",
          createHashKVRequest({ revision: this.anyRevision() }),
          encodeHashKVRequest,
        );
      case 5:
      case 6:
      case 7:
        return unary("KV/DeleteRange", this.deletion(), encodeDeleteRangeRequest);
      case 8:
      case 9:
      case 10:
        return unary("KV/Range", this.range(), encodeRangeRequest);
      case 11:
      case 12:
      case 13:
      case 14:
        return unary("KV/Txn", this.txn(0), encodeTxnRequest);
      default:
        return unary("KV/Put", this.put(), encodePutRequest);
    }
  }

  /** A put that always succeeds. */
  marker(): UnaryRequest {
    return unary("KV/Put", createPutRequest({ key: latin1("d/0") }), encodePutRequest);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)]!;
  }

  /** Returns true with a probability of 1 in `times`. */
  once(times: number): boolean {
    return this.random.below(times) === 0;
  }

  /** Rarely the empty key, which is rejected. */
  key(): Uint8Array {
    return latin1(KEYS[this.random.below(this.once(8) ? KEYS.length : KEYS.length - 1)]!);
  }

  rangeEnd(): Uint8Array {
    return this.once(2) ? new Uint8Array(0) : this.once(4) ? new Uint8Array(1) : this.key();
  }

  /** An older, the current or a future revision. Also 0 and negative ones. */
  anyRevision(): number {
    return this.pick([0, 0, 0, this.revision, this.revision + 1, -1, 1 + this.random.below(this.revision)]);
  }

  private lease(): bigint {
    return this.pick([1n, 2n, 3n, 4n]);
  }

  /** No lease may expire during the test, because the time of that is not exact. */
  private grant() {
    return createLeaseGrantRequest({ id: this.lease(), ttl: this.pick([1000, 2000, 3000, 10 ** 10]) });
  }

  /** Usually a slightly older revision, so that some history remains. */
  private compaction() {
    const revision = this.once(5)
      ? this.anyRevision()
      : Math.max(1, this.revision - 5 - this.random.below(40));
    return createCompactionRequest({ revision, physical: true });
  }

  private put(): PutRequest {
    const [ignoreValue, ignoreLease] = [this.once(8), this.once(8)];
    return createPutRequest({
      key: this.key(),
      value: latin1(ignoreValue && !this.once(4) ? "" : this.pick(VALUES)),
      lease: ignoreLease || !this.once(4) ? 0n : this.lease(),
      prevKv: this.once(3),
      ignoreValue,
      ignoreLease,
    });
  }

  private deletion(): DeleteRangeRequest {
    return createDeleteRangeRequest({ key: this.key(), rangeEnd: this.rangeEnd(), prevKv: this.once(2) });
  }

  private range(): RangeRequest {
    const bound = () => (this.once(6) ? this.anyRevision() : 0);
    return createRangeRequest({
      key: this.key(),
      rangeEnd: this.once(3) ? this.rangeEnd() : new Uint8Array(1),
      limit: this.pick([0, 0, 1, 2, 3, -1]),
      revision: this.anyRevision(),
      sortOrder: this.pick([0, 0, 1, 2, 2, this.once(5) ? 3 : 1]),
      sortTarget: this.pick([0, 0, 1, 2, 3, 4, this.once(5) ? 5 : 1]),
      serializable: this.once(3),
      keysOnly: this.once(5),
      countOnly: this.once(6),
      minModRevision: bound(),
      maxModRevision: bound(),
      minCreateRevision: bound(),
      maxCreateRevision: bound(),
    });
  }

  private txn(depth: number): TxnRequest {
    const some = <T>(most: number, make: () => T) =>
      Array.from({ length: this.random.below(most + 1) }, make);
    return createTxnRequest({
      compare: some(2, () => this.compare()),
      success: some(3, () => this.operation(depth)),
      failure: some(3, () => this.operation(depth)),
    });
  }

  private operation(depth: number): RequestOp {
    if (this.once(200)) return { case: undefined, value: undefined };
    if (depth < DEPTH_MAX && this.once(4)) return { case: "requestTxn", value: this.txn(depth + 1) };
    if (this.once(2)) return { case: "requestPut", value: this.put() };
    if (this.once(2)) return { case: "requestRange", value: this.range() };
    return { case: "requestDeleteRange", value: withEnd(this.deletion()) };
  }

  private compare(): Compare {
    const target = this.random.below(5);
    return createCompare({
      key: this.key(),
      rangeEnd: this.once(3) ? this.rangeEnd() : new Uint8Array(0),
      result: this.random.below(4),
      target,
      version: this.random.below(3),
      createRevision: this.anyRevision(),
      modRevision: this.anyRevision(),
      value: latin1(this.pick(VALUES)),
      lease: this.once(2) ? 0n : this.lease(),
      targetUnion: this.once(20) ? this.pick(TARGETS) : TARGETS[target],
    });
  }
}

/**
 * Avoids a bug in upstream. If a txn deletes a range without an end and puts one of its keys
 * again, and the store is then compacted at that revision, upstream loses the key and crashes
 * at the next get (known bugs).
 */
function withEnd(request: DeleteRangeRequest): DeleteRangeRequest {
  const hasNoEnd = request.rangeEnd.length === 1 && request.rangeEnd[0] === 0;
  return hasNoEnd ? { ...request, rangeEnd: latin1("c") } : request;
}

export function latin1(text: string): Uint8Array {
  return Buffer.from(text, "latin1");
}

function unary<T>(method: string, request: T, encode: (request: T) => Uint8Array): UnaryRequest {
  return { path: `/etcdserverpb.${method}`, request, bytes: encode(request) };
}
