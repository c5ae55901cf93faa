/** Builds a transaction, and tracks the types of its results. */

import { utf8Bytes } from "@etcd-ts/base";
import {
  type Compare,
  createDeleteRangeRequest,
  createRangeRequest,
  type DeleteRangeResponse,
  decodeKeyValue,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";
import { parseLeaseId } from "../lease/lease-id.ts";
import {
  check,
  checkOptions,
  INTEGER,
  isObject,
  oneOf,
  POSITIVE,
  type Rule,
  TEXT_OR_BYTES,
} from "../runtime/arguments.ts";
import { comparison, OPERATORS, TARGETS } from "./comparison.ts";
import { commitGuarded, WRITE_RULES, type WriteOptions } from "./guard.ts";
import {
  type Entry,
  type ExplicitRange,
  type Key,
  type KeyInfo,
  type KeyRange,
  type Keyspace,
  keyspaceOf,
  LEASE_RULES,
  type LeaseOption,
  RANGE_RULES,
  type StoreReference,
} from "./keyspace.ts";

/** What a transaction can compare. For an absent key, numbers are 0 and `value` never matches. */
interface Comparable<V> {
  /** Compared by its stored bytes. */
  readonly value: V;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly leaseId: string | undefined;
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

interface TransactionPlan {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

const EMPTY_PLAN: TransactionPlan = { compare: [], success: [], failure: [] };

const ENTRY: Rule = [
  "an entry (for a missing key, use ifAbsent; for a lock, the option guard of commit)",
  (v) => isObject(v) && TEXT_OR_BYTES[1](v.fullKey) && POSITIVE[1](v.modRevision),
];

/**
 * An atomic transaction. If all conditions hold, its operations run; otherwise those of `else` do.
 * It is immutable: each method returns a new transaction. Nothing is sent before `commit`.
 *
 * ```ts
 * const result = await etcd.txn().ifAbsent("a").put("a", "1").else((t) => t.get("a")).commit();
 * if (!result.succeeded) console.log(result.results[0]?.value);
 *
 * let batch: Transaction<string, unknown[]> = etcd.txn();
 * for (const key of keys) batch = batch.delete(key);
 * ```
 */
export class Transaction<V, Success extends unknown[] = [], Failure extends unknown[] = []> {
  private readonly keyspace: Keyspace<V>;
  private readonly plan: TransactionPlan;
  private isExtended = false;

  /** @internal */
  constructor(keyspace: Keyspace<V>, plan = EMPTY_PLAN) {
    this.keyspace = keyspace;
    this.plan = plan;
  }

  /** Requires that entries have not been written since they were read, in any namespace. */
  ifUnchanged(
    ...entries: readonly Pick<KeyInfo, "fullKey" | "modRevision">[]
  ): Transaction<V, Success, Failure> {
    const compare = entries.map((entry) => {
      const { fullKey, modRevision } = check("the argument", entry, ENTRY);
      const key = typeof fullKey === "string" ? utf8Bytes(fullKey) : fullKey;
      return comparison(key, "modRevision", "==", modRevision);
    });
    return this.extend({ compare });
  }

  /**
   * Requires a comparison to hold, such as `if("a", "version", ">", 2)`. The fields are `value`,
   * `version`, `createRevision`, `modRevision` and `leaseId`. An absent key has no value to
   * compare.
   */
  if<Field extends keyof Comparable<V>>(
    key: Key,
    field: Field,
    operator: "==" | "!=" | "<" | ">",
    operand: Comparable<V>[Field],
  ): Transaction<V, Success, Failure> {
    check("the field", field, oneOf(...Object.keys(TARGETS)));
    check("the operator", operator, oneOf(...Object.keys(OPERATORS)));
    let encoded: unknown;
    if (field === "value") encoded = this.keyspace.value(operand as V);
    else if (field === "leaseId") encoded = parseLeaseId((operand ?? "0") as string);
    else encoded = check(field, operand, INTEGER);
    return this.extend({ compare: [comparison(this.keyspace.key(key), field, operator, encoded)] });
  }

  /** Requires that the key does not exist. */
  ifAbsent(key: Key): Transaction<V, Success, Failure> {
    return this.if(key, "createRevision", "==", 0);
  }

  /** Requires that the key exists. */
  ifPresent(key: Key): Transaction<V, Success, Failure> {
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
    return this.extend({ failure: success });
  }

  /** Continues the transaction with the namespace and value type of another store. */
  in<W>(store: StoreReference<W>): Transaction<W, Success, Failure> {
    this.isExtended = true;
    return new Transaction(keyspaceOf(store, this.keyspace.client), this.plan);
  }

  /**
   * Sends the transaction. A condition that does not hold is not an error: check `succeeded`. If
   * the guard is lost, neither branch runs.
   */
  async commit(options: WriteOptions = {}): Promise<TransactionResult<Success, Failure>> {
    checkOptions(options, WRITE_RULES);
    const response = await commitGuarded(this.keyspace.client, requestOf(this.mustBeComplete()), options);
    return resultOf(this.plan, response, response.header!.revision);
  }

  private add<Result>(
    request: RequestOp,
    decode: (response: never, revision: number) => Result,
  ): Transaction<V, [...Success, Result], Failure> {
    return this.extend({ success: [{ request, decode }] });
  }

  private extend<S extends unknown[], F extends unknown[]>(
    more: Partial<TransactionPlan>,
  ): Transaction<V, S, F> {
    const { compare, success, failure } = this.plan;
    this.isExtended = true;
    return new Transaction(this.keyspace, {
      compare: compare.concat(more.compare ?? []),
      success: success.concat(more.success ?? []),
      failure: failure.concat(more.failure ?? []),
    });
  }

  private subplan(build: (branch: Transaction<V>) => { readonly commit: unknown }): TransactionPlan {
    const built = build(new Transaction(this.keyspace));
    if (built instanceof Transaction && built.keyspace.client === this.keyspace.client)
      return built.mustBeComplete();
    throw new TypeError("the callback must return a transaction of the same client");
  }

  /**
   * Throws if the caller has discarded the results of the builder's methods. Code that was written
   * for a mutable builder would otherwise commit nothing, and succeed.
   */
  private mustBeComplete(): TransactionPlan {
    if (this.plan === EMPTY_PLAN && this.isExtended)
      throw new TypeError("the transaction is empty; its methods return a new one, as in txn = txn.put(...)");
    return this.plan;
  }
}

function requestOf({ compare, success, failure }: TransactionPlan): TxnRequest {
  const requests = (operations: readonly Operation[]) => operations.map(({ request }) => request);
  return { compare: [...compare], success: requests(success), failure: requests(failure) };
}

function resultOf<S, F>(
  plan: TransactionPlan,
  response: TxnResponse,
  revision: number,
): TransactionResult<S, F> {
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
