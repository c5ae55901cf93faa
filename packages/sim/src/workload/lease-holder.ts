/**
 * A client that uses leases. It gets a lease, attaches keys to it, and keeps it alive for a while.
 * Then it revokes or abandons the lease, and starts again. It records all answers with their times.
 */

import type { Random } from "@etcd-ts/base";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { renew, send } from "./endpoint.ts";
import { type History, LEASED_PREFIX, type LeaseStory, type Operation } from "./history.ts";
import type { OperationResult } from "./requests.ts";

/** The shortest TTL, and the random part that is added. */
const TTL_SECONDS_MIN = 2;
const TTL_SECONDS_SPREAD = 3;
const KEYS_MAX = 3;
const RENEWALS_MAX = 8;
/** Like real clients: three renewals in each TTL. */
const RENEWALS_PER_TTL = 3;
const PATIENCE_MS = 500;

export class LeaseHolder {
  private readonly scheduler: Scheduler;
  private readonly member: Endpoint;
  private readonly random: Random;
  private readonly history: History;
  private readonly name: string;
  private readonly firstId: bigint;
  private granted = 0n;

  /** `number` must be unique among the holders. */
  constructor(number: number, scheduler: Scheduler, member: Endpoint, random: Random, history: History) {
    this.name = `holder${number}`;
    this.firstId = BigInt(number) * 1_000_000n;
    this.scheduler = scheduler;
    this.member = member;
    this.random = random;
    this.history = history;
  }

  start(): void {
    this.scheduler.after(this.random.below(50), () => this.begin());
  }

  private begin(): void {
    if (this.history.closed) return;
    const id = this.firstId + ++this.granted;
    const ttlSeconds = TTL_SECONDS_MIN + this.random.below(TTL_SECONDS_SPREAD);
    const story: LeaseStory = {
      id,
      ttlSeconds,
      renewedAtMs: [],
      revokeAskedAtMs: undefined,
      lostAtMs: undefined,
    };
    this.history.leases.push(story);
    const askedAtMs = this.scheduler.nowMs;
    this.ask({ kind: "grant", id, ttlSeconds }, (answer) => {
      if (answer === undefined) return this.beginSoon();
      story.renewedAtMs.push(askedAtMs);
      this.attach(story, 1 + this.random.below(KEYS_MAX));
    });
  }

  private attach(story: LeaseStory, keys: number): void {
    if (keys === 0) return this.keepAlive(story, this.random.below(RENEWALS_MAX));
    const key = `${LEASED_PREFIX}${story.id}/${keys}`;
    this.ask({ kind: "put", key, value: this.name, lease: story.id }, () => this.attach(story, keys - 1));
  }

  private keepAlive(story: LeaseStory, renewals: number): void {
    if (this.history.closed) return;
    if (renewals === 0) return this.end(story);
    this.scheduler.after((story.ttlSeconds * 1000) / RENEWALS_PER_TTL, () => {
      renew(story, this.member, this.scheduler);
      if (story.lostAtMs === undefined) this.keepAlive(story, renewals - 1);
      else this.beginSoon();
    });
  }

  private end(story: LeaseStory): void {
    if (this.random.below(4) > 0) return this.beginSoon();
    story.revokeAskedAtMs = this.scheduler.nowMs;
    this.ask({ kind: "revoke", id: story.id }, () => this.beginSoon());
  }

  private beginSoon(): void {
    this.scheduler.after(this.random.below(300), () => this.begin());
  }

  private ask(
    operation: Exclude<Operation, { kind: "get" }>,
    then: (answer: OperationResult | undefined) => void,
  ): void {
    if (this.history.closed) return;
    const entry = this.history.ask(operation, this.scheduler.nowMs);
    let waiting = true;
    const onResult = (answer: OperationResult | undefined) => {
      if (!waiting) return;
      waiting = false;
      if (answer !== undefined) this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...answer });
      // Answers in a later task, because the member is in the middle of a step.
      this.scheduler.after(0, () => then(answer));
    };
    send(this.member, operation, onResult);
    this.scheduler.after(PATIENCE_MS, () => {
      if (waiting) this.member.giveUp?.();
      onResult(undefined);
    });
  }
}
