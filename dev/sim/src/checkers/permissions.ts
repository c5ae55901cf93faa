/**
 * A user who has the permission to a key is not rejected before somebody asks to revoke it. After
 * the revocation is acknowledged, no request that begins later succeeds, on any member. All members
 * store the same users, roles and permissions.
 */

import { keyString } from "@etcd-ts/base";
import {
  decodeAuthRoleGrantPermissionRequest,
  decodeAuthRoleRevokePermissionRequest,
  decodeInternalRaftRequest,
  type Entry,
  EntryType,
  RaftRequestField,
} from "@etcd-ts/proto";
import { InlineStorage } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import type { History, PermissionUse } from "../workload/history.ts";

/** `log`: the committed entries. */
export function checkPermissions({ permissionUses }: History, log: Iterable<Entry | undefined>): string[] {
  const givenAgain = keysGivenAgain(log);
  return permissionUses.flatMap((use) => (givenAgain.has(use.permission.key) ? [] : (faultOf(use) ?? [])));
}

function faultOf({ permission, kind, invokedAtMs, endedAtMs, isAllowed }: PermissionUse): string | undefined {
  const { user, key, givenAtMs = Infinity, revokeInvokedAtMs = Infinity, takenAtMs = Infinity } = permission;
  if (isAllowed && invokedAtMs > takenAtMs)
    return `a ${kind} of ${key} by ${user} succeeded, which began ${invokedAtMs - takenAtMs} ms after the right to it was taken away`;
  if (!isAllowed && invokedAtMs > givenAtMs && endedAtMs < revokeInvokedAtMs)
    return `a ${kind} of ${key} by ${user} was denied despite a permission`;
  return undefined;
}

/**
 * A duplicated or late request can grant a permission again after its revocation. The checks skip
 * these keys.
 */
function keysGivenAgain(log: Iterable<Entry | undefined>): ReadonlySet<string> {
  const taken = new Set<string>();
  const again = new Set<string>();
  for (const entry of log) {
    if (entry === undefined || entry.type !== EntryType.Normal || entry.data === undefined) continue;
    const { field, body } = decodeInternalRaftRequest(entry.data);
    if (field === RaftRequestField.authRoleRevokePermission)
      taken.add(keyString(decodeAuthRoleRevokePermissionRequest(body).key));
    if (field !== RaftRequestField.authRoleGrantPermission) continue;
    const key = keyString(decodeAuthRoleGrantPermissionRequest(body).perm!.key);
    if (taken.has(key)) again.add(key);
  }
  return again;
}

/** The stored users, roles and permissions of a stopped member, one line for each record. */
export function readUsers(disk: FaultyDisk, path: string): readonly string[] {
  const storage = InlineStorage.open(disk, path, { sync: true })!;
  const lines = storage.opened.small
    .filter(({ bucket }) => bucket.startsWith("auth"))
    .map(({ bucket, key, value }) => `${bucket} ${keyString(key)} ${Buffer.from(value).toString("hex")}`);
  storage.close();
  return lines;
}

export interface MemberUsers {
  readonly member: string;
  readonly users: readonly string[];
}

export function checkSameUsers(members: readonly MemberUsers[]): string[] {
  const [first, ...others] = members;
  return others.flatMap(({ member, users }) => {
    const at = users.findIndex((line, i) => line !== first!.users[i]);
    if (at === -1 && users.length === first!.users.length) return [];
    return [`users and permissions differ: ${first!.member} has ${first!.users[at]}, ${member} ${users[at]}`];
  });
}
