/**
 * What clients sent and received, in the order of their requests. The checkers use it. Times are
 * those of the scheduler.
 */

import type { TxnOperation, TxnOutcome } from "./txn-request.ts";

export type AuthOperation =
  | { readonly kind: "add-user"; readonly user: string }
  | { readonly kind: "add-role"; readonly role: string }
  | { readonly kind: "grant-role"; readonly user: string; readonly role: string }
  /** Grants the role the permission to read and write a key. */
  | { readonly kind: "permit"; readonly role: string; readonly key: string }
  | { readonly kind: "forbid"; readonly role: string; readonly key: string }
  | { readonly kind: "enable-auth" };

export type Operation =
  | AuthOperation
  | TxnOperation
  | { readonly kind: "put"; readonly key: string; readonly value: string; readonly lease?: bigint }
  /** Writes several keys of a group in one txn. */
  | { readonly kind: "put-group"; readonly keys: readonly string[]; readonly value: string }
  /** Deletes all keys with the prefix. */
  | { readonly kind: "delete-group"; readonly prefix: string }
  /** `atRevision` 0 is the current one. */
  | {
      readonly kind: "get";
      readonly key: string;
      readonly atRevision: number;
      readonly serializable?: boolean;
    }
  | { readonly kind: "compact"; readonly revision: number }
  | { readonly kind: "grant"; readonly id: bigint; readonly ttlSeconds: number }
  | { readonly kind: "revoke"; readonly id: bigint };

/** Prefix of keys with a lease: `leased/<id>/<n>`. */
export const LEASED_PREFIX = "leased/";

/** What the owner of a lease knows about it. */
export interface LeaseHistory {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The times at which the grant and each renewal were acknowledged. */
  readonly renewedAtMs: number[];
  revokeInvokedAtMs: number | undefined;
  /** When the owner was notified that the lease is gone. */
  lostAtMs: number | undefined;
}

/** The permission of a user to read and write a key. It is granted once and revoked once. */
export interface PermissionHistory {
  readonly user: string;
  readonly key: string;
  /** When the grant was acknowledged. */
  givenAtMs: number | undefined;
  revokeInvokedAtMs: number | undefined;
  takenAtMs: number | undefined;
}

/** The outcome of a request for a key that needs a permission. */
export interface PermissionUse {
  readonly permission: PermissionHistory;
  readonly kind: "read" | "write" | "watch";
  readonly invokedAtMs: number;
  readonly endedAtMs: number;
  readonly isAllowed: boolean;
}

/** A lock that a client has held. */
export interface LockHistory {
  /** The revision at which the holder joined the line. Later holders have higher ones. */
  readonly fence: number;
  /** The lease of the key in the line. */
  readonly lease: LeaseHistory;
  readonly givenAtMs: number;
  releaseInvokedAtMs: number | undefined;
}

export interface WatchedEvent {
  readonly revision: number;
  readonly key: string;
  /** Undefined if the key was deleted. */
  readonly value: string | undefined;
}

/** A watch with all its connections. */
export interface WatchHistory {
  readonly name: string;
  /** The range in the hub's form. */
  readonly low: string;
  readonly high: string;
  /** The revision at which it began. 0 if it has not begun. */
  firstRevision: number;
  /** The first revision that it has not received. 0: it starts with the next one. */
  nextRevision: number;
  /** Events below this revision were compacted before the watch could get them. */
  missedBelow: number;
  /** Why members ended it, except when events that it waits for were compacted. */
  readonly endings: string[];
  /** A response without events reports progress. */
  readonly responses: {
    readonly atMs: number;
    /** The revision in the header. */
    readonly revision: number;
    readonly events: readonly WatchedEvent[];
  }[];
}

export interface Acknowledgement {
  readonly atMs: number;
  /** The revision in the header. */
  readonly revision: number;
  /** For a get: the value. Undefined if the key does not exist. */
  readonly value?: string | undefined;
  /** For a delete: the number of keys. */
  readonly deleted?: number | undefined;
  readonly txn?: TxnOutcome | undefined;
}

export interface HistoryEntry {
  readonly operation: Operation;
  readonly invokedAtMs: number;
  acknowledged: Acknowledgement | undefined;
}

export class History {
  readonly entries: HistoryEntry[] = [];
  readonly leases: LeaseHistory[] = [];
  readonly watches: WatchHistory[] = [];
  readonly locks: LockHistory[] = [];
  readonly permissions: PermissionHistory[] = [];
  readonly permissionUses: PermissionUse[] = [];
  /** How far the clock of a member may have jumped ahead. Leases may then end earlier. */
  clockJumpMs = 0;
  /** The highest revision that any client received. */
  revisionSeen = 0;
  /** Whether clients have stopped making requests. */
  closed = false;

  invoke(operation: Operation, atMs: number): HistoryEntry {
    const entry: HistoryEntry = { operation, invokedAtMs: atMs, acknowledged: undefined };
    this.entries.push(entry);
    return entry;
  }

  /** Adds a lease. `renewedAtMs` has the time of its grant, if that counts before the response. */
  lease(id: bigint, ttlSeconds: number, renewedAtMs: number[] = []): LeaseHistory {
    const timeline = { id, ttlSeconds, renewedAtMs, revokeInvokedAtMs: undefined, lostAtMs: undefined };
    this.leases.push(timeline);
    return timeline;
  }

  watch(name: string, low: string, high: string): WatchHistory {
    const timeline = {
      name,
      low,
      high,
      firstRevision: 0,
      nextRevision: 0,
      missedBelow: 0,
      endings: [],
      responses: [],
    };
    this.watches.push(timeline);
    return timeline;
  }

  acknowledge(entry: HistoryEntry, acknowledgement: Acknowledgement): void {
    entry.acknowledged = acknowledgement;
    this.revisionSeen = Math.max(this.revisionSeen, acknowledgement.revision);
  }
}
