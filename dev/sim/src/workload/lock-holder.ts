/**
 * A client that repeatedly takes the lock. It joins the line with a lease and keeps the lease
 * alive. While it holds the lock it writes the guarded key, on the condition that its own key in
 * the line still exists. Then it unlocks.
 *
 * If it gets no response for too long, it lets its lease expire.
 */

import { type Random, utf8Bytes } from "@etcd-ts/base";
import {
  CompareResult,
  CompareTarget,
  createCompare,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeKeyValue,
  KVService,
  LockService,
  type Method,
  type TxnRequest,
} from "@etcd-ts/proto";
import { type Procedure, Running, result } from "@etcd-ts/server";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { call, LoggedInClient, renew, send } from "./endpoint.ts";
import type { History, LeaseHistory, LockHistory } from "./history.ts";

const NAME = utf8Bytes("lock");
/** Only the lock holder writes this key. The value is the revision at which it joined the line. */
export const GUARDED_KEY = "under the lock";
const TTL_SECONDS = 2;
const RENEWALS_PER_TTL = 4;
const PAUSE_MS_MAX = 300;
const TIMEOUT_MS = 6000;
const WRITES_MAX = 4;

export class LockHolder {
  private readonly firstId: bigint;
  private readonly client: LoggedInClient;
  private granted = 0n;

  /** `number` must be unique among all holders of locks and leases. */
  constructor(
    number: number,
    private readonly scheduler: Scheduler,
    private readonly endpoint: Endpoint,
    private readonly random: Random,
    private readonly history: History,
  ) {
    this.firstId = BigInt(number) * 1_000_000n;
    this.client = new LoggedInClient("root", endpoint);
  }

  start(): void {
    this.scheduler.after(this.random.below(PAUSE_MS_MAX), () => this.begin());
  }

  private begin(): void {
    const { history, scheduler, endpoint, client } = this;
    if (history.closed) return;
    if (endpoint.member === undefined) return this.start();
    const attempt = new Attempt(scheduler, () => this.start());
    scheduler.after(TIMEOUT_MS, () => {
      if (!attempt.isOver) endpoint.giveUp?.();
      attempt.end();
    });
    if (client.isReady) this.grant(attempt);
    else client.logIn(() => attempt.end());
  }

  private grant(attempt: Attempt): void {
    const { history, scheduler } = this;
    const id = this.firstId + ++this.granted;
    const sentAtMs = scheduler.nowMs;
    const onResult = (response: unknown) => {
      if (response === undefined || attempt.isOver) return attempt.end();
      const lease = history.lease(id, TTL_SECONDS, [sentAtMs]);
      scheduler.after(0, () => this.use(lease, attempt));
    };
    send(this.endpoint, { kind: "grant", id, ttlSeconds: TTL_SECONDS }, onResult);
  }

  private use(lease: LeaseHistory, attempt: Attempt): void {
    this.keepAlive(lease, attempt);
    const turns = { atTurnEnd: (then: () => void) => this.scheduler.after(0, then) };
    new Running(this.workUnderLock(lease), turns, (outcome) => {
      if (!outcome.ok) this.client.onError(outcome.error);
      attempt.end();
    });
  }

  private keepAlive(lease: LeaseHistory, attempt: Attempt): void {
    if (attempt.isOver || lease.lostAtMs !== undefined) return;
    renew(lease, this.endpoint, this.scheduler);
    this.scheduler.after((TTL_SECONDS * 1000) / RENEWALS_PER_TTL, () => this.keepAlive(lease, attempt));
  }

  private *workUnderLock(lease: LeaseHistory): Procedure<void> {
    const { scheduler, history, random } = this;
    const { key } = yield* this.call(LockService.methods.lock, { name: NAME, lease: lease.id });
    const givenAtMs = scheduler.nowMs;
    const { kvs } = yield* this.call(KVService.methods.range, createRangeRequest({ key }));
    if (kvs[0] === undefined) return;
    const fence = decodeKeyValue(kvs[0]).createRevision;
    const timeline: LockHistory = { fence, lease, givenAtMs, releaseInvokedAtMs: undefined };
    history.locks.push(timeline);
    for (let writes = random.below(WRITES_MAX); writes > 0; writes--) {
      yield* this.call(KVService.methods.txn, guardedWrite(key, fence));
      yield* this.pause();
    }
    timeline.releaseInvokedAtMs = scheduler.nowMs;
    yield* this.call(LockService.methods.unlock, { key });
  }

  private call<Request, Response>(method: Method<Request, Response>, request: Request): Procedure<Response> {
    return result((settle) => {
      call(this.endpoint, this.client.origin, method, request, settle);
      return () => {};
    });
  }

  private pause(): Procedure<void> {
    return result((settle) => {
      this.scheduler.after(this.random.below(PAUSE_MS_MAX), () => settle({ ok: true, value: undefined }));
      return () => {};
    });
  }
}

/** One attempt to take the lock. It ends once: after a response, or after a time limit. */
class Attempt {
  isOver = false;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly proceed: () => void,
  ) {}

  end(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.scheduler.after(0, this.proceed);
  }
}

function guardedWrite(place: Uint8Array, fence: number): TxnRequest {
  const isStillThere = createCompare({
    key: place,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    targetUnion: "createRevision",
    createRevision: fence,
  });
  const put = createPutRequest({ key: utf8Bytes(GUARDED_KEY), value: utf8Bytes(`${fence}`) });
  return createTxnRequest({ compare: [isStillThere], success: [{ case: "requestPut", value: put }] });
}
