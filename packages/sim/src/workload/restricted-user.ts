/**
 * A user who reads, writes and watches keys that the administrator grants, and who continues after
 * the administrator revokes the right. Records whether each request was allowed.
 */

import { keyBytes, type Random } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { WatchReader } from "@etcd-ts/server";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { LoggedInClient, send } from "./endpoint.ts";
import type { History, Operation, RightStory, RightUse } from "./history.ts";
import type { OperationResult } from "./requests.ts";

const PAUSE_MS_MAX = 60;
const PATIENCE_MS = 800;
/** Requests use one of this many newest rights. */
const RIGHTS_TRIED = 3;

export class RestrictedUser {
  private readonly name: string;
  private readonly scheduler: Scheduler;
  private readonly endpoint: Endpoint;
  private readonly random: Random;
  private readonly history: History;
  private readonly client: LoggedInClient;
  private written = 0;
  /** Revisions of writes, by key. */
  private readonly writtenAt = new Map<string, number>();

  constructor(name: string, scheduler: Scheduler, endpoint: Endpoint, random: Random, history: History) {
    this.name = name;
    this.scheduler = scheduler;
    this.endpoint = endpoint;
    this.random = random;
    this.history = history;
    this.client = new LoggedInClient(name, endpoint);
  }

  start(): void {
    this.scheduler.after(this.random.below(PAUSE_MS_MAX), () => this.act());
  }

  private act(): void {
    const { history, random, client, endpoint } = this;
    if (history.closed) return;
    const own = history.rights.filter(({ user }) => user === this.name).slice(-RIGHTS_TRIED);
    if (own.length === 0 || endpoint.member === undefined) return this.start();
    const goOn = this.once();
    if (!client.isReady) return client.logIn(goOn);
    const right = own[random.below(own.length)]!;
    const writtenAt = this.writtenAt.get(right.key);
    if (random.below(2) === 0) this.write(right, goOn);
    else if (writtenAt === undefined || random.below(2) === 0) this.read(right, goOn);
    else this.watch(right, writtenAt, goOn);
  }

  /** Returns a function that starts the next request. A time limit calls it too. */
  private once(): () => void {
    let waiting = true;
    const goOn = () => {
      if (waiting) this.start();
      waiting = false;
    };
    this.scheduler.after(PATIENCE_MS, () => {
      if (waiting) this.endpoint.giveUp?.();
      goOn();
    });
    return goOn;
  }

  private write(right: RightStory, then: () => void): void {
    const value = `${this.name}.${++this.written}`;
    this.send(right, { kind: "put", key: right.key, value }, then);
  }

  private read(right: RightStory, then: () => void): void {
    this.send(right, { kind: "get", key: right.key, atRevision: 0 }, then);
  }

  /** Watches from a revision at which there is an event, and ends the watch after that event. */
  private watch(right: RightStory, startRevision: number, then: () => void): void {
    const askedAtMs = this.scheduler.nowMs;
    this.endpoint.handOver((_, router) => {
      const watch = new WatchReader(router, this.client.origin, { key: keyBytes(right.key), startRevision });
      watch.next()((outcome) => {
        watch.close();
        this.noteUse(right, "watch", askedAtMs, outcome.ok ? undefined : outcome.error);
        then();
      });
    });
  }

  private send(right: RightStory, operation: Operation, then: () => void): void {
    const { history, scheduler } = this;
    const askedAtMs = scheduler.nowMs;
    const entry = history.ask(operation, askedAtMs);
    const kind = operation.kind === "get" ? "read" : "write";
    const onResult = (result: OperationResult | undefined, error?: Status): void => {
      if (result !== undefined) {
        history.acknowledge(entry, { atMs: scheduler.nowMs, ...result });
        if (kind === "write") this.writtenAt.set(right.key, result.revision);
      }
      this.noteUse(right, kind, askedAtMs, error);
      then();
    };
    send(this.endpoint, operation, onResult, this.client.origin);
  }

  private noteUse(
    right: RightStory,
    kind: RightUse["kind"],
    askedAtMs: number,
    error: Status | undefined,
  ): void {
    const { history, scheduler, client } = this;
    if (error !== undefined && error !== ERRORS.permissionDenied) return client.onError(error);
    history.rightUses.push({
      right,
      kind,
      askedAtMs,
      endedAtMs: scheduler.nowMs,
      isAllowed: error === undefined,
    });
  }
}
