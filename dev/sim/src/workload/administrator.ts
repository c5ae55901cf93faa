/**
 * Adds users and enables auth while clients work. Then it repeatedly grants a user the permission
 * to a new key and revokes it. It repeats each request until it succeeds.
 */

import type { Random } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { send } from "./endpoint.ts";
import type { AuthOperation, History, PermissionHistory } from "./history.ts";
import type { OperationResult } from "./requests.ts";

const TIMEOUT_MS = 1000;
const BEGINS_MS_MAX = 4000;
/** The longest pause between granting and revoking a permission. */
const REST_MS_MAX = 800;

/** These errors mean that an earlier attempt succeeded but its response was lost. */
const ALREADY_SO: ReadonlySet<Status | undefined> = new Set([
  ERRORS.userAlreadyExist,
  ERRORS.roleAlreadyExist,
  ERRORS.permissionNotGranted,
]);

export class Administrator {
  constructor(
    private readonly users: readonly string[],
    private readonly scheduler: Scheduler,
    private readonly endpoint: Endpoint,
    private readonly random: Random,
    private readonly history: History,
  ) {}

  start(): void {
    const steps: AuthOperation[] = [
      { kind: "add-user", user: "root" },
      { kind: "grant-role", user: "root", role: "root" },
      ...this.users.flatMap((user): AuthOperation[] => [
        { kind: "add-user", user },
        { kind: "add-role", role: roleOf(user) },
        { kind: "grant-role", user, role: roleOf(user) },
      ]),
      { kind: "enable-auth" },
    ];
    this.rest(BEGINS_MS_MAX, () => this.doAll(steps));
  }

  private doAll([step, ...others]: readonly AuthOperation[]): void {
    if (step === undefined) this.changePermissions();
    else this.retryUntilDone(step, () => this.doAll(others));
  }

  private changePermissions(): void {
    const { history, scheduler, random } = this;
    const user = this.users[random.below(this.users.length)]!;
    const key = `private/${user}/${history.permissions.length}`;
    const permission: PermissionHistory = {
      user,
      key,
      givenAtMs: undefined,
      revokeInvokedAtMs: undefined,
      takenAtMs: undefined,
    };
    history.permissions.push(permission);
    this.retryUntilDone({ kind: "permit", role: roleOf(user), key }, () => {
      permission.givenAtMs = scheduler.nowMs;
      this.rest(REST_MS_MAX, () => {
        permission.revokeInvokedAtMs = scheduler.nowMs;
        this.retryUntilDone({ kind: "forbid", role: roleOf(user), key }, () => {
          permission.takenAtMs = scheduler.nowMs;
          this.rest(REST_MS_MAX, () => this.changePermissions());
        });
      });
    });
  }

  private rest(timeMsMax: number, then: () => void): void {
    this.scheduler.after(this.random.below(timeMsMax), then);
  }

  /** Calls `then` once, in a later turn. */
  private retryUntilDone(operation: AuthOperation, then: () => void): void {
    const { history, scheduler, endpoint } = this;
    if (history.closed) return;
    const entry = history.invoke(operation, scheduler.nowMs);
    let waiting = true;
    const end = (next: () => void) => {
      if (!waiting) return;
      waiting = false;
      scheduler.after(1 + this.random.below(20), next);
    };
    const again = () => this.retryUntilDone(operation, then);
    const onResult = (response: OperationResult | undefined, rejection?: Status) => {
      if (waiting && response !== undefined)
        history.acknowledge(entry, { atMs: scheduler.nowMs, ...response });
      end(response !== undefined || ALREADY_SO.has(rejection) ? then : again);
    };
    send(endpoint, operation, onResult);
    scheduler.after(TIMEOUT_MS, () => {
      if (waiting) endpoint.giveUp?.();
      end(again);
    });
  }
}

function roleOf(user: string): string {
  return `role of ${user}`;
}
