/**
 * Creates random transactions on a few shared keys. They compare keys with the values that this
 * client read last, so about half of the compares succeed. They put, delete and read keys, also at
 * old revisions that a compaction may remove.
 */

import type { Random } from "@etcd-ts/base";
import type { History } from "./history.ts";
import type { TxnCompare, TxnOperation, TxnOutcome, TxnStep } from "./txn-request.ts";

export const TXN_PREFIX = "t/";
const KEYS = Array.from({ length: 5 }, (_, i) => `${TXN_PREFIX}${i}`);

export class Transactor {
  private readonly known = new Map<string, string | undefined>();

  constructor(
    private readonly random: Random,
    private readonly history: History,
  ) {}

  next(value: string): TxnOperation {
    const keys = KEYS.filter(() => this.random.below(2) === 0);
    const compares = keys.slice(0, 2).map((key): TxnCompare => ({ key, value: this.known.get(key) }));
    const reads = KEYS.map((key): TxnStep => ({ kind: "get", key, atRevision: 0 }));
    const success = keys.map((key, i) => this.change(key, `${value}.${i}`));
    // Sometimes the failure branch changes a key too.
    const failure = this.random.below(3) === 0 ? success.slice(0, 1) : [];
    return {
      kind: "txn",
      compares,
      success: [...this.readOfThePast(), ...success, ...reads],
      failure: [...failure, ...reads],
    };
  }

  /** Both branches end with reads of all keys. */
  onOutcome({ results }: TxnOutcome): void {
    const values = results.slice(-KEYS.length);
    for (const [i, key] of KEYS.entries()) this.known.set(key, values[i] as string | undefined);
  }

  private change(key: string, value: string): TxnStep {
    return this.random.below(4) === 0 ? { kind: "delete", key } : { kind: "put", key, value };
  }

  private readOfThePast(): readonly TxnStep[] {
    if (this.random.below(6) > 0) return [];
    const atRevision = Math.max(1, this.history.revisionSeen - this.random.below(700));
    return [{ kind: "get", key: KEYS[this.random.below(KEYS.length)]!, atRevision }];
  }
}
