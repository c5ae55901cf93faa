/**
 * A user who reads, writes and watches keys that the administrator grants, and who continues after
 * the administrator revokes the permission. Records whether each request was allowed.
 */

import { keyBytes, type Random } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { WatchReader } from "@etcd-ts/server";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { LoggedInClient, send } from "./endpoint.ts";
import type { History, Operation, PermissionHistory, PermissionUse } from "./history.ts";
import type { OperationResult } from "./requests.ts";

const PAUSE_MS_MAX = 60;
const TIMEOUT_MS = 800;
/** Requests use one of this many newest permissions. */
const PERMISSIONS_TRIED = 3;

export class RestrictedUser {
  private readonly client: LoggedInClient;
  private written = 0;
  /** Revisions of writes, by key. */
  private readonly writtenAt = new Map<string, number>();

  constructor(
    private readonly name: string,
    private readonly scheduler: Scheduler,
    private readonly endpoint: Endpoint,
    private readonly random: Random,
    private readonly history: History,
  ) {
    this.client = new LoggedInClient(name, endpoint);
  }

  start(): void {
    this.scheduler.after(this.random.below(PAUSE_MS_MAX), () => this.act());
  }

  private act(): void {
    const { history, random, client, endpoint } = this;
    if (history.closed) return;
    const own = history.permissions.filter(({ user }) => user === this.name).slice(-PERMISSIONS_TRIED);
    if (own.length === 0 || endpoint.member === undefined) return this.start();
    const proceed = this.once();
    if (!client.isReady) return client.logIn(proceed);
    const permission = own[random.below(own.length)]!;
    const writtenAt = this.writtenAt.get(permission.key);
    if (random.below(2) === 0) this.write(permission, proceed);
    else if (writtenAt === undefined || random.below(2) === 0) this.read(permission, proceed);
    else this.watch(permission, writtenAt, proceed);
  }

  /** Returns a function that starts the next request. A time limit calls it too. */
  private once(): () => void {
    let waiting = true;
    const proceed = () => {
      if (waiting) this.start();
      waiting = false;
    };
    this.scheduler.after(TIMEOUT_MS, () => {
      if (waiting) this.endpoint.giveUp?.();
      proceed();
    });
    return proceed;
  }

  private write(permission: PermissionHistory, then: () => void): void {
    const value = `${this.name}.${++this.written}`;
    this.send(permission, { kind: "put", key: permission.key, value }, then);
  }

  private read(permission: PermissionHistory, then: () => void): void {
    this.send(permission, { kind: "get", key: permission.key, atRevision: 0 }, then);
  }

  /** Watches from a revision at which there is an event, and ends the watch after that event. */
  private watch(permission: PermissionHistory, startRevision: number, then: () => void): void {
    const invokedAtMs = this.scheduler.nowMs;
    this.endpoint.dispatch((_, router) => {
      const watch = new WatchReader(router, this.client.origin, {
        key: keyBytes(permission.key),
        startRevision,
      });
      watch.next()((outcome) => {
        watch.close();
        this.noteUse(permission, "watch", invokedAtMs, outcome.ok ? undefined : outcome.error);
        then();
      });
    });
  }

  private send(permission: PermissionHistory, operation: Operation, then: () => void): void {
    const { history, scheduler } = this;
    const invokedAtMs = scheduler.nowMs;
    const entry = history.invoke(operation, invokedAtMs);
    const kind = operation.kind === "get" ? "read" : "write";
    const onResult = (result: OperationResult | undefined, error?: Status): void => {
      if (result !== undefined) {
        history.acknowledge(entry, { atMs: scheduler.nowMs, ...result });
        if (kind === "write") this.writtenAt.set(permission.key, result.revision);
      }
      this.noteUse(permission, kind, invokedAtMs, error);
      then();
    };
    send(this.endpoint, operation, onResult, this.client.origin);
  }

  private noteUse(
    permission: PermissionHistory,
    kind: PermissionUse["kind"],
    invokedAtMs: number,
    error: Status | undefined,
  ): void {
    const { history, scheduler, client } = this;
    if (error !== undefined && error !== ERRORS.permissionDenied) return client.onError(error);
    history.permissionUses.push({
      permission,
      kind,
      invokedAtMs,
      endedAtMs: scheduler.nowMs,
      isAllowed: error === undefined,
    });
  }
}
