/**
 * A client that uses leases. It gets a lease, attaches keys to it, and keeps it alive for a while.
 * Then it revokes or abandons the lease, and starts again. It records all responses with their
 * times.
 */

import type { Random } from "@etcd-ts/base";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { renew, send } from "./endpoint.ts";
import { type History, LEASED_PREFIX, type LeaseHistory, type Operation } from "./history.ts";
import type { OperationResult } from "./requests.ts";

/** The shortest TTL, and the random part that is added. */
const TTL_SECONDS_MIN = 2;
const TTL_SECONDS_SPREAD = 3;
const KEYS_MAX = 3;
const RENEWALS_MAX = 8;
/** Like real clients: three renewals in each TTL. */
const RENEWALS_PER_TTL = 3;
const TIMEOUT_MS = 500;

export class LeaseHolder {
  private readonly name: string;
  private readonly firstId: bigint;
  private granted = 0n;

  /** `number` must be unique among the holders. */
  constructor(
    number: number,
    private readonly scheduler: Scheduler,
    private readonly member: Endpoint,
    private readonly random: Random,
    private readonly history: History,
  ) {
    this.name = `holder${number}`;
    this.firstId = BigInt(number) * 1_000_000n;
  }

  start(): void {
    this.scheduler.after(this.random.below(50), () => this.begin());
  }

  private begin(): void {
    if (this.history.closed) return;
    const id = this.firstId + ++this.granted;
    const ttlSeconds = TTL_SECONDS_MIN + this.random.below(TTL_SECONDS_SPREAD);
    const timeline = this.history.lease(id, ttlSeconds);
    const invokedAtMs = this.scheduler.nowMs;
    this.invoke({ kind: "grant", id, ttlSeconds }, (response) => {
      if (response === undefined) return this.beginSoon();
      timeline.renewedAtMs.push(invokedAtMs);
      this.attach(timeline, 1 + this.random.below(KEYS_MAX));
    });
  }

  private attach(timeline: LeaseHistory, keys: number): void {
    if (keys === 0) return this.keepAlive(timeline, this.random.below(RENEWALS_MAX));
    const key = `${LEASED_PREFIX}${timeline.id}/${keys}`;
    this.invoke({ kind: "put", key, value: this.name, lease: timeline.id }, () =>
      this.attach(timeline, keys - 1),
    );
  }

  private keepAlive(timeline: LeaseHistory, renewals: number): void {
    if (this.history.closed) return;
    if (renewals === 0) return this.end(timeline);
    this.scheduler.after((timeline.ttlSeconds * 1000) / RENEWALS_PER_TTL, () => {
      renew(timeline, this.member, this.scheduler);
      if (timeline.lostAtMs === undefined) this.keepAlive(timeline, renewals - 1);
      else this.beginSoon();
    });
  }

  private end(timeline: LeaseHistory): void {
    if (this.random.below(4) > 0) return this.beginSoon();
    timeline.revokeInvokedAtMs = this.scheduler.nowMs;
    this.invoke({ kind: "revoke", id: timeline.id }, () => this.beginSoon());
  }

  private beginSoon(): void {
    this.scheduler.after(this.random.below(300), () => this.begin());
  }

  private invoke(
    operation: Exclude<Operation, { kind: "get" }>,
    then: (response: OperationResult | undefined) => void,
  ): void {
    if (this.history.closed) return;
    const entry = this.history.invoke(operation, this.scheduler.nowMs);
    let waiting = true;
    const onResult = (response: OperationResult | undefined) => {
      if (!waiting) return;
      waiting = false;
      if (response !== undefined)
        this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...response });
      // Responds in a later task, because the member is in the middle of a step.
      this.scheduler.after(0, () => then(response));
    };
    send(this.member, operation, onResult);
    this.scheduler.after(TIMEOUT_MS, () => {
      if (waiting) this.member.giveUp?.();
      onResult(undefined);
    });
  }
}
