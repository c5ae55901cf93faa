/** Leader election: a lock whose key has a value that others can observe. */

import { decodeKeyValue, KVService, type RangeResponse } from "@etcd-ts/proto";
import { type Entry, type Key, Keyspace } from "../kv/keyspace.ts";
import { Transaction } from "../kv/transaction.ts";
import { LeaseLostError } from "../lease/keep-alive.ts";
import type { SessionRegistry } from "../lease/session.ts";
import { isRecoverable, repeatUntilAborted } from "../rpc/recovery.ts";
import type { RequestOptions } from "../rpc/rpc-client.ts";
import { check, checkOptions, FUNCTION, POSITIVE, REQUEST_RULES, SIGNAL } from "../runtime/arguments.ts";
import { childController, onAbort } from "../runtime/timers.ts";
import { type Subscription, subscribe } from "../watch/subscription.ts";
import {
  type Acquisition,
  acquire,
  type Claim,
  type LockOptions,
  mustBeContender,
  Ownership,
  whileHolding,
} from "./lock.ts";
import { WaitQueue } from "./wait-queue.ts";

/** The options of an election's `run`. */
export interface RunOptions {
  /** How long others wait if this process dies. Default: 30. */
  readonly ttlSeconds?: number | undefined;
  /** Stops campaigning, and asks a running callback to end. */
  readonly signal?: AbortSignal | undefined;
}

/** A won election. */
export class Leadership<V> extends Ownership {
  private readonly root: Keyspace<V>;

  /** @internal */
  constructor(acquisition: Acquisition, { client, codec }: Keyspace<V>) {
    super(acquisition);
    this.root = new Keyspace(client, "", codec);
  }

  /** Publishes a new value. Rejects with a `LeaseLostError` if the leadership has ended. */
  async setValue(value: V, options: RequestOptions = {}): Promise<void> {
    const txn = new Transaction(this.root).put(this.fullKey, value, { lease: this.leaseId });
    await txn.commit({ ...checkOptions(options, REQUEST_RULES), guard: this });
  }

  /**
   * Lets the next candidate lead. Never rejects: after 5 seconds, it continues in the background.
   */
  resign(): Promise<void> {
    return this[Symbol.asyncDispose]();
  }
}

/** An election, shared with Go's `concurrency.Election` and `etcdctl elect` of the same name. */
export class Election<V> {
  private readonly keyspace: Keyspace<V>;
  private readonly sessions: SessionRegistry;
  private readonly name: Key;
  private readonly queue: WaitQueue;

  /** @internal */
  constructor(keyspace: Keyspace<V>, sessions: SessionRegistry, name: Key) {
    this.keyspace = keyspace;
    this.sessions = sessions;
    this.name = name;
    this.queue = new WaitQueue(keyspace.client, keyspace.key(name));
  }

  /**
   * Waits until this candidate leads. Candidates win in order of arrival. Rejects with a
   * `LeaseLostError` if the candidate's lease ends while it waits.
   */
  async campaign(value: V, options: LockOptions = {}): Promise<Leadership<V>> {
    return await this.win(value, "handle", options);
  }

  /**
   * Leads whenever possible, through any outage. Runs `body` for each leadership, and campaigns
   * again once it has ended, so `body` should work until `leadership.signal` aborts.
   *
   * `options.signal` and closing the client abort that signal too. This then resolves when `body`
   * has ended, or rejects if `body` throws anything but the abort.
   *
   * A lost leadership, and a temporary `RequestError` from `body`, go to the client's `onError`.
   * Any other error, such as a missing permission, ends the campaign, and this rejects with it.
   */
  async run(value: V, body: (leadership: Leadership<V>) => unknown, options: RunOptions = {}): Promise<void> {
    check("the callback", body, FUNCTION);
    const { ttlSeconds } = checkOptions(options, { ttlSeconds: POSITIVE, signal: SIGNAL });
    const { client } = this.keyspace;
    const running = childController(client.draining, options.signal);
    const { signal } = running;
    const isLoss = (error: unknown) => error instanceof LeaseLostError;
    let failure: { readonly error: unknown } | undefined;

    const lead = async (leadership: Leadership<V>) => {
      // The lease is renewed until `body` has ended, so that no successor overlaps with it.
      const detach = onAbort(signal, () => leadership.askToStop(signal.reason));
      onAbort(leadership.signal, detach);
      try {
        if (!leadership.signal.aborted) await body(leadership);
      } catch (error) {
        if (isAbortOf(leadership.signal, error)) return;
        if (!signal.aborted) throw error;
        failure = { error };
      }
    };
    const attempt = async () => {
      const leadership = await this.win(value, "callback", { ttlSeconds, signal });
      await whileHolding(leadership, lead).catch((error: unknown) => {
        if (isLoss(error) || isRecoverable(client, error)) client.report(error);
        else if (!isAbortOf(signal, error)) failure ??= { error };
      });
      if (failure !== undefined) running.abort();
    };
    await repeatUntilAborted(client, signal, attempt, isLoss).finally(() => running.abort());
    if (failure !== undefined) throw failure.error;
  }

  /** The entry of the current leader, or undefined if there is none. */
  async leader(options: RequestOptions = {}): Promise<Entry<V> | undefined> {
    checkOptions(options, REQUEST_RULES);
    const { kvs } = await this.keyspace.client.unary(
      KVService.methods.range,
      this.queue.ownerRequest,
      options,
    );
    return leaderOf(this.keyspace, kvs);
  }

  /**
   * Yields the current leader, then each new leader or value, and undefined while there is none.
   * A leader that resigns before it is read can be skipped.
   */
  observe(options: { readonly signal?: AbortSignal | undefined } = {}): Subscription<Entry<V> | undefined> {
    const { keyspace, queue } = this;
    checkOptions(options, { signal: SIGNAL });
    return subscribe(keyspace.client.draining, options.signal, async function* (signal) {
      for await (const { kvs } of queue.owners(signal)) yield [leaderOf(keyspace, kvs)];
    });
  }

  private async win(value: V, holder: Claim["holder"], options: LockOptions): Promise<Leadership<V>> {
    const claim = { name: this.name, value: this.keyspace.value(value), holder };
    return new Leadership(await acquire(this.keyspace, this.sessions, claim, options), this.keyspace);
  }
}

function leaderOf<V>(keyspace: Keyspace<V>, [encoded]: RangeResponse["kvs"]): Entry<V> | undefined {
  if (encoded === undefined) return undefined;
  const pair = decodeKeyValue(encoded);
  mustBeContender(pair);
  return keyspace.entry(pair);
}

/** `fetch` rejects with the reason of a signal. Others wrap it, or throw a bare `AbortError`. */
function isAbortOf({ aborted, reason }: AbortSignal, error: unknown): boolean {
  const { name, cause } = Object(error) as Partial<Error>;
  return aborted && (error === reason || cause === reason || (name === "AbortError" && cause === undefined));
}
