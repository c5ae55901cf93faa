/**
 * Clients of the workload. Each one makes one random request at a time, and records the response.
 */

import type { Random } from "@etcd-ts/base";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { send } from "./endpoint.ts";
import type { History, Operation } from "./history.ts";
import type { OperationResult } from "./requests.ts";
import { Transactor } from "./transactor.ts";
import type { TxnOutcome } from "./txn-request.ts";

const KEYS = 20;
const GROUPS = 3;
export const GROUP_KEYS = 24;

export class Client {
  private readonly operations: OperationGenerator;
  /** How long a client waits for a response. Its member may have crashed or be paused. */
  timeoutMs = 500;

  constructor(
    name: string,
    private readonly scheduler: Scheduler,
    private readonly member: Endpoint,
    private readonly random: Random,
    private readonly history: History,
  ) {
    this.operations = new OperationGenerator(name, random, history);
  }

  start(): void {
    this.scheduler.after(this.random.below(20), () => this.invoke());
  }

  private invoke(): void {
    if (this.history.closed) return;
    const member = this.member.member;
    if (member === undefined) {
      this.scheduler.after(10, () => this.invoke());
      return;
    }
    const operation = this.operations.next();
    const entry = this.history.invoke(operation, this.scheduler.nowMs);
    let waiting = true;
    const proceed = () => {
      if (!waiting) return;
      waiting = false;
      this.scheduler.after(this.random.below(10), () => this.invoke());
    };
    const onResult = (response: OperationResult | undefined) => {
      if (waiting && response !== undefined) {
        this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...response });
        if (response.txn !== undefined) this.operations.onTxnOutcome(response.txn);
      }
      proceed();
    };
    send(this.member, operation, onResult);
    this.scheduler.after(this.timeoutMs, () => {
      if (waiting) this.member.giveUp?.();
      proceed();
    });
  }
}

/** Chooses the operations of one client. It never writes the same value twice. */
export class OperationGenerator {
  private readonly transactor: Transactor;
  private count = 0;

  constructor(
    private readonly name: string,
    private readonly random: Random,
    private readonly history: History,
  ) {
    this.transactor = new Transactor(random, history);
  }

  onTxnOutcome(outcome: TxnOutcome): void {
    this.transactor.onOutcome(outcome);
  }

  next(): Operation {
    const dice = this.random.below(100);
    const value = `${this.name}.${++this.count}.${"x".repeat(this.random.below(400))}`;
    if (dice < 15) return this.transactor.next(`${this.name}.${this.count}`);
    if (dice < 50) return { kind: "put", key: `k/${this.random.below(KEYS)}`, value };
    if (dice < 75)
      return { kind: "get", key: `k/${this.random.below(KEYS)}`, atRevision: this.chooseRevision() };
    const prefix = `g${this.random.below(GROUPS)}/`;
    if (dice < 88) {
      const keys = Array.from({ length: GROUP_KEYS }, (_, i) => `${prefix}${String(i).padStart(3, "0")}`);
      return { kind: "put-group", keys, value };
    }
    if (dice < 99) return { kind: "delete-group", prefix };
    return {
      kind: "compact",
      revision: Math.max(1, this.history.revisionSeen - 300 - this.random.below(600)),
    };
  }

  /** 0 is the current revision. Otherwise it is an older one that is not compacted. */
  private chooseRevision(): number {
    if (this.random.below(2) === 0) return 0;
    return Math.max(1, this.history.revisionSeen - this.random.below(700));
  }
}
