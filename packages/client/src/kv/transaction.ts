/** Builds a transaction, and tracks the types of its results. */

import { utf8Bytes } from "@etcd-ts/base";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  createCompare,
  createDeleteRangeRequest,
  createRangeRequest,
  type DeleteRangeResponse,
  decodeKeyValue,
  KVService,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";
import type { RequestOptions } from "../rpc/rpc-client.ts";
import {
  check,
  checkOptions,
  ID,
  INTEGER,
  isObject,
  oneOf,
  POSITIVE,
  REQUEST_RULES,
  type Rule,
  TEXT_OR_BYTES,
} from "../runtime/arguments.ts";
import {
  type Entry,
  type ExplicitRange,
  type Key,
  type KeyRange,
  type Keyspace,
  keyspaceOf,
  LEASE_RULES,
  type LeaseOption,
  RANGE_RULES,
  type StoreReference,
} from "./keyspace.ts";

/** An entry that must be unchanged, or a lock or leadership that must still be held. */
export type Guard =
  | { readonly fullKey: Key; readonly modRevision: number }
  | { readonly fullKey: Key; readonly createRevision: number; readonly fencingToken: number };

/** What a transaction can compare. For an absent key, numbers are 0 and `value` never matches. */
export interface Comparable<V> {
  /** Compared by its stored bytes. */
  readonly value: V;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly lease: bigint;
}

/**
 * `results` has one item for each operation of the branch that ran. Values are decoded when it is
 * first accessed, so an invalid value cannot hide the fact that the transaction committed.
 */
export type TransactionResult<Success, Failure> =
  | { readonly succeeded: true; readonly revision: number; readonly results: Success }
  | { readonly succeeded: false; readonly revision: number; readonly results: Failure };

interface Operation {
  readonly request: RequestOp;
  /** Takes the response that belongs to the request. */
  readonly decode: (response: never, revision: number) => unknown;
}

interface Plan {
  readonly compare: Compare[];
  readonly success: Operation[];
  readonly failure: Operation[];
}

const TARGETS = {
  value: CompareTarget.VALUE,
  version: CompareTarget.VERSION,
  createRevision: CompareTarget.CREATE,
  modRevision: CompareTarget.MOD,
  lease: CompareTarget.LEASE,
} as const;

const OPERATORS = {
  "==": CompareResult.EQUAL,
  "!=": CompareResult.NOT_EQUAL,
  "<": CompareResult.LESS,
  ">": CompareResult.GREATER,
} as const;

const GUARD: Rule = [
  "an entry, a lock or a leadership (for a missing key, use ifAbsent)",
  (v) =>
    isObject(v) &&
    TEXT_OR_BYTES[1](v.fullKey) &&
    POSITIVE[1]("fencingToken" in v ? v.createRevision : v.modRevision),
];

/**
 * An atomic transaction. If all conditions hold, its operations run; otherwise those of `else` do.
 * Each method adds to the same transaction, and nothing is sent before `commit`.
 *
 * ```ts
 * const result = await etcd.txn().ifAbsent("a").put("a", "1").else((t) => t.get("a")).commit();
 * if (!result.succeeded) console.log(result.results[0]?.value);
 * ```
 */
export class Transaction<V, Success extends unknown[] = [], Failure extends unknown[] = []> {
  private readonly keyspace: Keyspace<V>;
  private readonly plan: Plan;

  /** @internal */
  constructor(keyspace: Keyspace<V>, plan: Plan = { compare: [], success: [], failure: [] }) {
    this.keyspace = keyspace;
    this.plan = plan;
  }

  /** Requires that entries are unchanged and locks are held. They can be from any namespace. */
  check(...guards: readonly Guard[]): this {
    for (const guard of guards) {
      const { fullKey } = check("the guard", guard, GUARD);
      const key = typeof fullKey === "string" ? utf8Bytes(fullKey) : fullKey;
      this.plan.compare.push(
        "fencingToken" in guard
          ? comparison(key, "createRevision", "==", guard.createRevision)
          : comparison(key, "modRevision", "==", guard.modRevision),
      );
    }
    return this;
  }

  /** Requires a comparison to hold, such as `if("a", "version", ">", 2)`. */
  if<Field extends keyof Comparable<V>>(
    key: Key,
    field: Field,
    operator: "==" | "!=" | "<" | ">",
    operand: Comparable<V>[Field],
  ): this {
    check("the field", field, oneOf(...Object.keys(TARGETS)));
    check("the operator", operator, oneOf(...Object.keys(OPERATORS)));
    const encoded =
      field === "value"
        ? this.keyspace.value(operand as V)
        : check(field, operand, field === "lease" ? ID : INTEGER);
    this.plan.compare.push(comparison(this.keyspace.key(key), field, operator, encoded));
    return this;
  }

  /** Requires that the key does not exist. */
  ifAbsent(key: Key): this {
    return this.if(key, "createRevision", "==", 0);
  }

  /** Requires that the key exists. */
  ifPresent(key: Key): this {
    return this.if(key, "createRevision", ">", 0);
  }

  /** Reads a key. Before a `put` or `delete` of the same key, this yields the previous entry. */
  get(key: Key): Transaction<V, [...Success, Entry<V> | undefined], Failure> {
    const value = createRangeRequest({ key: this.keyspace.key(key) });
    const decode = ({ kvs }: RangeResponse) => this.keyspace.maybeEntry(kvs[0]);
    return this.add({ case: "requestRange", value }, decode);
  }

  /** Reads a range, without paging. */
  list(range: KeyRange = {}): Transaction<V, [...Success, Entry<V>[]], Failure> {
    const value = createRangeRequest(this.keyspace.range(checkOptions(range, RANGE_RULES)));
    const decode = ({ kvs }: RangeResponse) =>
      kvs.flatMap((pair) => this.keyspace.validEntry(decodeKeyValue(pair)) ?? []);
    return this.add({ case: "requestRange", value }, decode);
  }

  /** Writes a key. A branch can write each key only once. */
  put(key: Key, value: V, options: LeaseOption = {}): Transaction<V, [...Success, undefined], Failure> {
    const request = this.keyspace.putRequest(key, value, checkOptions(options, LEASE_RULES));
    return this.add({ case: "requestPut", value: request }, () => undefined);
  }

  /** Deletes a key. The result is the number of deleted keys. */
  delete(key: Key): Transaction<V, [...Success, number], Failure> {
    const value = createDeleteRangeRequest({ key: this.keyspace.key(key) });
    return this.add({ case: "requestDeleteRange", value }, ({ deleted }: DeleteRangeResponse) => deleted);
  }

  /** Deletes a range. The result is the number of deleted keys. */
  deleteRange(range: ExplicitRange): Transaction<V, [...Success, number], Failure> {
    const value = createDeleteRangeRequest(this.keyspace.explicitRange(range));
    return this.add({ case: "requestDeleteRange", value }, ({ deleted }: DeleteRangeResponse) => deleted);
  }

  /** Adds a nested transaction with its own conditions. */
  txn<Result extends TransactionResult<unknown[], unknown[]>>(
    // Inferring the two lists separately would fail when two copies of this class are compared.
    build: (nested: Transaction<V>) => { commit(): Promise<Result> },
  ): Transaction<V, [...Success, Result], Failure> {
    const plan = this.subplan(build);
    const decode = (response: TxnResponse, revision: number) => resultOf(plan, response, revision) as Result;
    return this.add({ case: "requestTxn", value: requestOf(plan) }, decode);
  }

  /** Adds operations that run if a condition does not hold. */
  else<W, F extends unknown[]>(
    build: (branch: Transaction<V>) => Transaction<W, F>,
  ): Transaction<V, Success, [...Failure, ...F]> {
    const { compare, success, failure } = this.subplan(build);
    if (compare.length + failure.length > 0) throw new TypeError("a condition inside else() needs txn()");
    this.plan.failure.push(...success);
    return new Transaction(this.keyspace, this.plan);
  }

  /** Continues the transaction with the namespace and value type of another store. */
  in<W>(store: StoreReference<W>): Transaction<W, Success, Failure> {
    return new Transaction(keyspaceOf(store, this.keyspace.client), this.plan);
  }

  /** Sends the transaction. A condition that does not hold is not an error: check `succeeded`. */
  async commit(options: RequestOptions = {}): Promise<TransactionResult<Success, Failure>> {
    checkOptions(options, REQUEST_RULES);
    const response = await this.keyspace.client.invoke(KVService.methods.txn, requestOf(this.plan), options);
    return resultOf(this.plan, response, response.header!.revision);
  }

  private add<Result>(
    request: RequestOp,
    decode: (response: never, revision: number) => Result,
  ): Transaction<V, [...Success, Result], Failure> {
    this.plan.success.push({ request, decode });
    return new Transaction(this.keyspace, this.plan);
  }

  private subplan(build: (branch: Transaction<V>) => { readonly commit: unknown }): Plan {
    const branch = new Transaction(this.keyspace);
    const built = build(branch);
    if (built instanceof Transaction && built.plan === branch.plan) return branch.plan;
    throw new TypeError("the callback must return the transaction that it was given");
  }
}

export function comparison(
  key: Uint8Array,
  field: keyof typeof TARGETS,
  operator: keyof typeof OPERATORS,
  operand: unknown,
): Compare {
  const result = OPERATORS[operator];
  return createCompare({ key, result, target: TARGETS[field], targetUnion: field, [field]: operand });
}

function requestOf({ compare, success, failure }: Plan): TxnRequest {
  return { compare, success: success.map((op) => op.request), failure: failure.map((op) => op.request) };
}

function resultOf<S, F>(plan: Plan, response: TxnResponse, revision: number): TransactionResult<S, F> {
  const { succeeded, responses } = response;
  const operations = succeeded ? plan.success : plan.failure;
  let results: unknown;
  // The server responds to the operations in order, which is how the builder derived S and F.
  return {
    succeeded,
    revision,
    get results() {
      results ??= responses.map(({ value }, i) => operations[i]!.decode(value as never, revision));
      return results;
    },
  } as TransactionResult<S, F>;
}
