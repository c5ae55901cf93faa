/** Leader election: a lock whose key has a value that others can observe. */

import { KVService } from "@etcd-ts/proto";
import { type Entry, type Key, Keyspace } from "../kv/keyspace.ts";
import { Transaction } from "../kv/transaction.ts";
import { LeaseLostError } from "../lease/keep-alive.ts";
import type { RunOptions } from "../lease/registration.ts";
import type { SessionRegistry } from "../lease/session.ts";
import { repeatUntilAborted } from "../rpc/recovery.ts";
import type { RequestOptions } from "../rpc/rpc-client.ts";
import { check, checkOptions, FUNCTION, REQUEST_RULES, RUN_RULES, SIGNAL } from "../runtime/arguments.ts";
import { childController, onAbort } from "../runtime/timers.ts";
import { type Subscription, subscribe } from "../watch/subscription.ts";
import { acquire, type Claim, Lock, type LockOptions, type Ownership, whileHolding } from "./lock.ts";
import { WaitQueue } from "./wait-queue.ts";

/** A won election. `release` resigns. */
export class Leadership<V> extends Lock {
  private readonly root: Keyspace<V>;

  /** @internal */
  constructor(ownership: Ownership, { client, codec }: Keyspace<V>) {
    super(ownership);
    this.root = new Keyspace(client, "", codec);
  }

  /** Publishes a new value. Rejects with a `LeaseLostError` if the leadership has ended. */
  async proclaim(value: V, options: RequestOptions = {}): Promise<void> {
    const txn = new Transaction(this.root).check(this).put(this.fullKey, value, { lease: this.lease });
    if (!(await txn.commit(options)).succeeded) throw new LeaseLostError(this.lease, "no longer leads");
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

  private async win(value: V, holder: Claim["holder"], options: LockOptions): Promise<Leadership<V>> {
    const claim = { name: this.name, value: this.keyspace.value(value), waits: true, holder };
    return new Leadership((await acquire(this.keyspace, this.sessions, claim, options))!, this.keyspace);
  }

  /** Campaigns, runs `body`, and resigns. Rejects if the leadership was lost meanwhile. */
  async withLeadership<Result>(
    value: V,
    body: (leadership: Leadership<V>) => Result | Promise<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    check("the callback", body, FUNCTION);
    return await whileHolding(await this.win(value, "callback", options), body);
  }

  /**
   * Leads whenever possible, through any outage. Runs `body` for each leadership, and campaigns
   * again once it has ended, so `body` should work until `leadership.signal` aborts.
   *
   * `options.signal` and closing the client abort that signal too, and this resolves when `body`
   * has ended. Rejects after a permanent error, such as a missing permission, or if `body` throws
   * anything but a temporary `RequestError` or a `LeaseLostError` while its signal is live.
   */
  async run(value: V, body: (leadership: Leadership<V>) => unknown, options: RunOptions = {}): Promise<void> {
    check("the callback", body, FUNCTION);
    const { ttlSeconds } = checkOptions(options, RUN_RULES);
    const running = childController(this.keyspace.client.draining, options.signal);
    const { signal } = running;
    const lead = (leadership: Leadership<V>) => {
      // The lease is renewed until `body` has ended, so that no successor overlaps with it.
      const detach = onAbort(signal, () => leadership.askToStop(signal.reason));
      onAbort(leadership.signal, detach);
      return leadership.signal.aborted ? undefined : body(leadership);
    };
    const attempt = async () => void (await this.withLeadership(value, lead, { ttlSeconds, signal }));
    try {
      await repeatUntilAborted(
        this.keyspace.client,
        signal,
        attempt,
        (error) => error instanceof LeaseLostError,
      );
    } finally {
      running.abort();
    }
  }

  /** The entry of the current leader, or undefined if there is none. */
  async leader(options: RequestOptions = {}): Promise<Entry<V> | undefined> {
    checkOptions(options, REQUEST_RULES);
    const { kvs } = await this.keyspace.client.unary(
      KVService.methods.range,
      this.queue.ownerRequest,
      options,
    );
    return this.keyspace.maybeEntry(kvs[0]);
  }

  /**
   * Yields the current leader, then each new leader or value, and undefined while there is none.
   * A leader that resigns before it is read can be skipped.
   */
  observe(options: { readonly signal?: AbortSignal | undefined } = {}): Subscription<Entry<V> | undefined> {
    const { keyspace, queue } = this;
    checkOptions(options, { signal: SIGNAL });
    return subscribe(keyspace.client.draining, options.signal, async function* (signal) {
      for await (const { kvs } of queue.owners(signal)) yield [keyspace.maybeEntry(kvs[0])];
    });
  }
}
