import { keyBytes, type Random } from "@etcd-ts/base";
import {
  type Compare,
  createCompare,
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "@etcd-ts/proto";
import type { StoreModel } from "./store-model.ts";

/** Random requests for tests of the store. Some of them refer to keys that the model has. */
export class RandomRequests {
  constructor(
    private readonly random: Random,
    private readonly model: StoreModel,
  ) {}

  chance(n: number): boolean {
    return this.random.below(n) === 0;
  }

  key(): Uint8Array {
    const names = ["a", "ab", "b", "ba", "bb", "c", "\0", "\xff", "k/1", "k/2", "k/3", "k/10", "k/11"];
    if (this.chance(3)) return keyBytes(`k/${this.random.below(40)}`);
    return keyBytes(names[this.random.below(names.length)] as string);
  }

  rangeEnd(): Uint8Array {
    if (this.chance(4)) return new Uint8Array(0);
    return this.chance(4) ? new Uint8Array([0]) : this.key();
  }

  value(): string {
    const length = [0, 1, 5, 120, 600][this.random.below(5)] as number;
    return String.fromCharCode(97 + this.random.below(3)).repeat(length);
  }

  lease(): bigint {
    return ([0n, 0n, 0n, 1n, 2n, -5n, 99n] as const)[this.random.below(7)] as bigint;
  }

  putRequest(): PutRequest {
    const ignoreValue = this.chance(4);
    const ignoreLease = this.chance(4);
    return createPutRequest({
      key: this.key(),
      value: ignoreValue ? new Uint8Array(0) : keyBytes(this.value()),
      lease: ignoreLease ? 0n : this.lease(),
      prevKv: this.chance(2),
      ignoreValue,
      ignoreLease,
    });
  }

  compareRequest(): Compare {
    const kvs = this.model.kvs(this.model.revision);
    const some = kvs[this.random.below(Math.max(1, kvs.length))];
    const isOf = some !== undefined && this.chance(2);
    const unions = ["version", "createRevision", "modRevision", "value", "lease"] as const;
    const target = this.random.below(5);
    return createCompare({
      key: isOf ? keyBytes(some.key) : this.key(),
      rangeEnd: this.chance(3) ? this.rangeEnd() : new Uint8Array(0),
      target,
      result: this.random.below(4),
      targetUnion: this.chance(8) ? unions[this.random.below(5)] : unions[target],
      version: isOf ? some.version : this.random.below(3),
      createRevision: isOf ? some.create : this.random.below(20),
      modRevision: isOf ? some.mod : this.random.below(20),
      value: keyBytes(isOf ? some.value : this.value()),
      lease: isOf ? some.lease : this.lease(),
    });
  }

  ops(depth: number, readOnly: boolean): RequestOp[] {
    return Array.from({ length: this.random.below(4) }, (): RequestOp => {
      const kind = readOnly ? 0 : this.random.below(depth > 0 ? 4 : 3);
      if (kind === 0) return { case: "requestRange", value: this.rangeRequest() };
      if (kind === 1) return { case: "requestPut", value: this.putRequest() };
      if (kind === 3) return { case: "requestTxn", value: this.txnRequest(depth - 1, false) };
      const rangeEnd = this.chance(2) ? new Uint8Array(0) : this.rangeEnd();
      const value = createDeleteRangeRequest({ key: this.key(), rangeEnd, prevKv: this.chance(2) });
      return { case: "requestDeleteRange", value };
    });
  }

  txnRequest(depth: number, readOnly: boolean): TxnRequest {
    return createTxnRequest({
      compare: Array.from({ length: this.random.below(3) }, () => this.compareRequest()),
      success: this.ops(depth, readOnly),
      failure: this.ops(depth, readOnly),
    });
  }

  readRevision(): number {
    if (this.chance(2)) return 0;
    if (this.chance(20)) return this.model.revision + 1 + this.random.below(3);
    const back = this.random.below(30);
    return Math.max(-2, this.model.revision - back);
  }

  rangeRequest(): RangeRequest {
    const filter = () => (this.chance(10) ? 1 + this.random.below(this.model.revision + 2) : 0);
    return createRangeRequest({
      key: this.key(),
      rangeEnd: this.rangeEnd(),
      limit: this.chance(2) ? 0 : this.random.below(12) - 1,
      revision: this.readRevision(),
      sortOrder: this.chance(2) ? 0 : this.random.below(3),
      sortTarget: this.chance(2) ? 0 : this.random.below(5),
      keysOnly: this.chance(4),
      countOnly: this.chance(6),
      minModRevision: filter(),
      maxModRevision: filter(),
      minCreateRevision: filter(),
      maxCreateRevision: filter(),
    });
  }
}
