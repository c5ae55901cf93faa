/**
 * Checks the permissions that a request needs while auth is on (`api-semantics.md`).
 * `required-permissions.ts` has the table of which permissions are checked, and when.
 *
 * A txn needs the permissions for both of its branches, whichever one runs. Otherwise its response
 * would tell a user the result of a comparison.
 */

import {
  type Compare,
  type DeleteRangeRequest,
  ERRORS,
  type LeaseTimeToLiveRequest,
  type PutRequest,
  type RaftCommand,
  RaftRequestField,
  type RangeRequest,
  type RequestOp,
  type Status,
  type TxnRequest,
  withNestedTxns,
} from "@etcd-ts/proto";
import type { Lessor } from "../lease/lessor.ts";
import { NO_END, ONE_KEY } from "../watch/watcher.ts";
import type { AuthStore } from "./auth-store.ts";
import { KeyRangeSet, keyRange } from "./key-range-set.ts";
import { type Need, requiredPermissions } from "./required-permissions.ts";

/** The caller of a request. */
export interface Identity {
  /**
   * Also empty for a certificate without a name. Such a caller has no permissions on keys, but may
   * do what any user may.
   */
  readonly user: string;
  /** The auth revision at which the caller was authenticated; 0 if the caller was not. */
  readonly authRevision: number;
}

export const NOBODY: Identity = { user: "", authRevision: 0 };

export function isAuthenticated({ authRevision }: Identity): boolean {
  return authRevision !== 0;
}

export type LeaseKeys = Pick<Lessor, "attachedTo">;

/** The error if `identity` is not who is needed, or undefined. */
export function authorizationError(auth: AuthStore, identity: Identity, need: Need): Status | undefined {
  if (!auth.enabled || need === "nothing") return undefined;
  if (need === "admin") return auth.adminError(identity.user);
  return isAuthenticated(identity) ? undefined : ERRORS.userEmpty;
}

/** The error with which all members reject the request when they apply it, or undefined. */
export function checkPermissions(
  auth: AuthStore,
  leases: LeaseKeys,
  identity: Identity,
  { field, request }: RaftCommand,
): Status | undefined {
  const { atApply } = requiredPermissions(field);
  if (!auth.enabled || atApply === "nothing") return undefined;
  if (atApply === "admin") return auth.adminError(identity.user);
  const check = new PermissionCheck(auth, leases, identity);
  switch (field) {
    case RaftRequestField.range:
      return check.range(request);
    case RaftRequestField.put:
      return check.put(request);
    case RaftRequestField.deleteRange:
      return check.deleteRange(request);
    case RaftRequestField.txn:
      return check.txn(request);
    case RaftRequestField.leaseRevoke:
      return check.leaseKeys(request.id);
    default:
      return ERRORS.permissionDenied;
  }
}

/** Checks one request against the current state. */
export class PermissionCheck {
  private readonly auth: AuthStore;
  private readonly leaseKeeper: LeaseKeys;
  private readonly identity: Identity;

  constructor(auth: AuthStore, leases: LeaseKeys, identity: Identity) {
    this.auth = auth;
    this.leaseKeeper = leases;
    this.identity = identity;
  }

  range({ key, rangeEnd }: RangeRequest): Status | undefined {
    return this.read(key, rangeEnd);
  }

  /** Takes the range in the form that watches use. */
  watch({ key, end }: { readonly key: string; readonly end: string }): Status | undefined {
    const hi = end === ONE_KEY ? `${key}\0` : end === NO_END ? undefined : end;
    return this.auth.readError(this.identity.user, this.identity.authRevision, { lo: key, hi });
  }

  put({ key, lease, prevKv }: PutRequest): Status | undefined {
    return (
      (lease === 0n ? undefined : this.leaseKeys(lease)) ??
      this.write(key, JUST_THE_KEY) ??
      (prevKv ? this.read(key, JUST_THE_KEY) : undefined)
    );
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): Status | undefined {
    return this.write(key, rangeEnd) ?? (prevKv ? this.read(key, rangeEnd) : undefined);
  }

  /** The order of the checks does not matter: a caller gets the same error for every denied key. */
  txn(request: TxnRequest): Status | undefined {
    return firstError(
      withNestedTxns(request),
      ({ compare, success, failure }) =>
        firstError(compare, (one: Compare) => this.read(one.key, one.rangeEnd)) ??
        firstError(success, (op) => this.operation(op)) ??
        firstError(failure, (op) => this.operation(op)),
    );
  }

  /**
   * A put with a lease affects how long the lease's other keys live, so it needs permissions on
   * them too. An administrator has them even if auth has changed since the request was proposed, as
   * the leader's own request to end a lease.
   */
  leaseKeys(id: bigint): Status | undefined {
    if (this.auth.adminError(this.identity.user) === undefined) return undefined;
    return this.attachedKeys(id, "write");
  }

  /** Renewing a lease needs the same permissions as ending it. */
  endOfLease(id: bigint): Status | undefined {
    return this.anyUser() ?? this.leaseKeys(id);
  }

  timeToLive({ id, keys }: LeaseTimeToLiveRequest): Status | undefined {
    return this.anyUser() ?? (keys ? this.attachedKeys(id, "read") : undefined);
  }

  /** A list of leases reveals their keys, so it needs the permission to read all of them. */
  leases(ids: readonly bigint[]): Status | undefined {
    const rejected = this.anyUser();
    if (rejected !== undefined || this.read(EVERYTHING, EVERYTHING) === undefined) return rejected;
    return firstError(ids, (id) => this.attachedKeys(id, "read"));
  }

  private anyUser(): Status | undefined {
    return this.auth.enabled && !isAuthenticated(this.identity) ? ERRORS.userEmpty : undefined;
  }

  /** A lease without keys needs no permission, not even a login. */
  private attachedKeys(id: bigint, kind: "read" | "write"): Status | undefined {
    const keys = this.leaseKeeper.attachedTo(id);
    if (keys === undefined || keys.size === 0 || this[kind](EVERYTHING, EVERYTHING) === undefined)
      return undefined;
    const permitted = this.auth.permittedKeys(this.identity.user, this.identity.authRevision, kind);
    if (!(permitted instanceof KeyRangeSet)) return permitted;
    return keys.areWithin(permitted) ? undefined : ERRORS.permissionDenied;
  }

  /** Checks a lease's keys as the leader reports them. This member may not know all of them yet. */
  showKeys(keys: readonly Uint8Array[]): Status | undefined {
    if (this.read(EVERYTHING, EVERYTHING) === undefined) return undefined;
    return firstError(keys, (key) => this.read(key, JUST_THE_KEY));
  }

  private operation(op: RequestOp): Status | undefined {
    switch (op.case) {
      case "requestRange":
        return this.range(op.value);
      case "requestPut":
        return this.put(op.value);
      case "requestDeleteRange":
        return this.deleteRange(op.value);
      case "requestTxn":
        return undefined; // `txn` visits it.
      default:
        return ERRORS.keyNotFound;
    }
  }

  private read(key: Uint8Array, rangeEnd: Uint8Array): Status | undefined {
    return this.auth.readError(this.identity.user, this.identity.authRevision, keyRange(key, rangeEnd));
  }

  private write(key: Uint8Array, rangeEnd: Uint8Array): Status | undefined {
    return this.auth.writeError(this.identity.user, this.identity.authRevision, keyRange(key, rangeEnd));
  }
}

const JUST_THE_KEY = new Uint8Array(0);
/**
 * As key and as range end, this means all keys. A user with permissions on all keys needs no check
 * of each key of a lease.
 */
const EVERYTHING = Uint8Array.of(0);

function firstError<T>(items: Iterable<T>, check: (item: T) => Status | undefined): Status | undefined {
  for (const item of items) {
    const rejected = check(item);
    if (rejected !== undefined) return rejected;
  }
  return undefined;
}
