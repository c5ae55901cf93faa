/**
 * Users, roles, and whether auth is on. They are kept in memory, and every change is also written
 * to the buckets `auth`, `authUsers` and `authRoles` (`formats.md`,
 * `api-semantics.md`).
 *
 * Only the applier changes them, in the order of the log, so all members have the same. Each
 * change that affects permissions raises the auth revision by one. A request that was checked at an
 * older revision is rejected, and its client logs in again.
 *
 * An operation that is rejected changes nothing. Not responsible for: tokens, passwords in clear
 * text, and who the caller is.
 */

import { compareBytes, concatBytes, EMPTY_BYTES, equalBytes, firstIndex, utf8Bytes } from "@etcd-ts/base";
import {
  type AuthRole,
  AuthRoleCodec,
  type AuthUser,
  AuthUserCodec,
  bytesField,
  createAuthUser,
  decodeReplicated,
  ERRORS,
  encodeAuthRole,
  encodeAuthUser,
  losslessBytes,
  losslessString,
  type Permission,
  PermissionType,
  type Status,
} from "@etcd-ts/proto";
import { type Backend, type BucketName, KEY_BYTES_MAX } from "@etcd-ts/storage";
import { type KeyRange, KeyRangeSet, keyRange, type TieOrder } from "./key-range-set.ts";
import { insertByKey } from "./permission-order.ts";
import { insertionIndex, SortedNames } from "./sorted-names.ts";

/**
 * The name of the user who cannot be deleted while auth is on, and of the role that allows
 * everything.
 */
export const ROOT = "root";

const ENABLED_KEY = utf8Bytes("authEnabled");
const REVISION_KEY = utf8Bytes("authRevision");
const USER_ROLES_FIELD = 3;
const ON = Uint8Array.of(1);
const OFF = Uint8Array.of(0);
/** Revision of an empty store, as in upstream. */
const FIRST_REVISION = 1;
/** How many users the deletion of a role visits at a time. That takes a few milliseconds. */
const SLICE_USERS = 500;
/**
 * Up to this many ranges are merged without slices, which takes microseconds. The limit is low
 * because thousands of users need a merge after a change of a shared role.
 */
const RANGES_MERGED_AT_ONCE = 64;
/** The permission that is shown for the role root, whatever is stored for it. */
const ALL_KEYS: Permission = {
  permType: PermissionType.READWRITE,
  key: EMPTY_BYTES,
  rangeEnd: Uint8Array.of(0),
};

/** Implemented by those who keep tokens, since some changes end tokens. */
export interface AuthListener {
  /** The user was deleted or has a new password. */
  onUserChanged(name: string): void;
  /**
   * All tokens end: auth was turned off, or another database replaced the state, so that changes
   * may have been missed.
   */
  onReset(): void;
}

/** Converting the keys takes longer than merging the ranges, so it is done once, in advance. */
interface Grant extends Permission {
  readonly range: KeyRange;
}

interface Role extends AuthRole {
  readonly keyPermission: Grant[];
}

/** The keys that a user may read and write, from all of the user's roles. */
interface RangePermissions {
  /** The records from which the sets were made. A change of a role replaces its record. */
  readonly roles: readonly (Role | undefined)[];
  /** Each is made when it is first needed. */
  read?: KeyRangeSet;
  write?: KeyRangeSet;
  /** The remaining slices of making them. Undefined if they are made, or are small. */
  preparation?: Generator<void> | undefined;
}

export class AuthStore {
  private users = new Map<string, AuthUser>();
  /** The users as they are after the role deletion that is being applied. */
  private usersWithoutRole: Map<string, AuthUser> | undefined;
  private readonly roles = new Map<string, Role>();
  private readonly sortedUsers = new SortedNames();
  private readonly sortedRoles = new SortedNames();
  /** Caches each user's ranges. Any change of the store clears it. */
  private readonly rangePermissions = new Map<string, RangePermissions>();
  /**
   * By the list of role names. Merging a large role takes milliseconds, so its users share the
   * result, and it outlasts changes to other roles and users.
   */
  private readonly merged = new Map<string, RangePermissions>();
  private isOn = false;
  private revisionNow = 0;

  /** `tieOrder` affects apply, so it must depend on replicated state only. */
  constructor(
    private readonly backend: Backend,
    private readonly listener: AuthListener,
    private readonly tieOrder: () => TieOrder = () => "end",
  ) {}

  // ---- start ------------------------------------------------------------------------------------

  /** Loads a record at start. Records of other buckets are ignored. */
  restore(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    switch (bucket) {
      case "auth":
        if (equalBytes(key, ENABLED_KEY)) this.isOn = equalBytes(value, ON);
        else if (equalBytes(key, REVISION_KEY)) this.revisionNow = decodeRevision(value);
        return;
      case "authUsers":
        this.keepUser(losslessString(key), decodeReplicated(AuthUserCodec, value));
        return;
      case "authRoles":
        this.keepRole(losslessString(key), decodeRole(value));
        return;
      default:
        return;
    }
  }

  // ---- queries --------------------------------------------------------------------------------

  get enabled(): boolean {
    return this.isOn;
  }

  /**
   * A new member reports {@link FIRST_REVISION}, although nothing is stored before the first
   * change.
   */
  get revision(): number {
    return this.revisionNow === 0 ? FIRST_REVISION : this.revisionNow;
  }

  user(name: string): AuthUser | undefined {
    return this.users.get(name);
  }

  /** Returns the names in order. */
  userNames(): readonly string[] {
    return this.sortedUsers.list();
  }

  roleNames(): readonly string[] {
    return this.sortedRoles.list();
  }

  /** Returns the permissions sorted by key, or undefined if the role does not exist. */
  permissionsOf(role: string): readonly Permission[] | undefined {
    const record = this.roles.get(role);
    if (record === undefined) return undefined;
    return role === ROOT ? [ALL_KEYS] : record.keyPermission;
  }

  /**
   * The error if the user may not do what only administrators may. Undefined if the user may, or if
   * auth is off.
   */
  adminError(name: string): Status | undefined {
    if (!this.isOn) return undefined;
    if (name === "") return ERRORS.userEmpty;
    const user = this.users.get(name);
    if (user === undefined) return ERRORS.userNotFound;
    return isRoot(user) ? undefined : ERRORS.permissionDenied;
  }

  readError(name: string, checkedAt: number, range: KeyRange): Status | undefined {
    return this.keyError(name, checkedAt, range, "read");
  }

  writeError(name: string, checkedAt: number, range: KeyRange): Status | undefined {
    return this.keyError(name, checkedAt, range, "write");
  }

  private keyError(
    name: string,
    checkedAt: number,
    range: KeyRange,
    kind: "read" | "write",
  ): Status | undefined {
    const permitted = this.permittedKeys(name, checkedAt, kind);
    if (!(permitted instanceof KeyRangeSet)) return permitted;
    return permitted.covers(range) ? undefined : ERRORS.permissionDenied;
  }

  /**
   * The keys that the user may read or write: undefined if all, or the error that every key gets.
   * The set is the same object at least until the auth revision changes.
   *
   * `checkedAt`: the auth revision at which the caller was authenticated; 0 if the caller was not.
   */
  permittedKeys(name: string, checkedAt: number, kind: "read" | "write"): KeyRangeSet | Status | undefined {
    if (!this.isOn) return undefined;
    if (checkedAt === 0) return ERRORS.userEmpty;
    if (checkedAt < this.revision) return ERRORS.authOldRevision;
    const user = this.users.get(name);
    if (user === undefined) return ERRORS.permissionDenied;
    if (isRoot(user)) return undefined;
    return this.setOf(this.rangePermissionsOf(name, user), kind);
  }

  /**
   * If the next check of the user's permissions would take long, returns that work in slices.
   * All callers share it, and no result depends on it.
   */
  preparationFor(name: string): Generator<void> | undefined {
    const user = this.isOn ? this.users.get(name) : undefined;
    return user === undefined || isRoot(user) ? undefined : this.rangePermissionsOf(name, user).preparation;
  }

  private *prepare(permissions: RangePermissions): Generator<void> {
    yield* this.setOf(permissions, "read").prepare();
    yield* this.setOf(permissions, "write").prepare();
    permissions.preparation = undefined;
  }

  private setOf(permissions: RangePermissions, kind: "read" | "write"): KeyRangeSet {
    permissions[kind] ??= new KeyRangeSet(rangesOf(permissions.roles, kind), this.tieOrder);
    return permissions[kind];
  }

  private rangePermissionsOf(name: string, user: AuthUser): RangePermissions {
    const known = this.rangePermissions.get(name);
    if (known !== undefined) return known;
    const rangePermissions = this.sharedPermissions(user.roles);
    this.rangePermissions.set(name, rangePermissions);
    return rangePermissions;
  }

  private sharedPermissions(names: readonly string[]): RangePermissions {
    const id = JSON.stringify(names);
    const roles = names.map((name) => this.roles.get(name));
    const known = this.merged.get(id);
    if (known?.roles.every((role, i) => role === roles[i])) return known;
    const made: RangePermissions = { roles };
    const count = roles.reduce((sum, role) => sum + (role?.keyPermission.length ?? 0), 0);
    if (count > RANGES_MERGED_AT_ONCE) made.preparation = this.prepare(made);
    // At least half of the lists then belong to no user.
    if (this.merged.size >= 2 * this.users.size) this.merged.clear();
    this.merged.set(id, made);
    return made;
  }

  // ---- on and off -------------------------------------------------------------------------------

  enable(): Status | undefined {
    if (this.isOn) return undefined;
    const root = this.users.get(ROOT);
    if (root === undefined) return ERRORS.rootUserNotExist;
    if (!isRoot(root)) return ERRORS.rootRoleNotExist;
    this.setEnabled(true);
    this.storeRevision();
    return undefined;
  }

  disable(): void {
    if (!this.isOn) return;
    this.setEnabled(false);
    this.countChange();
    this.listener.onReset();
  }

  private setEnabled(on: boolean): void {
    this.isOn = on;
    this.backend.put("auth", ENABLED_KEY, on ? ON : OFF);
  }

  // ---- users ------------------------------------------------------------------------------------

  /**
   * `password`: the bcrypt string, which is kept. Empty for a user without a password.
   */
  addUser(name: string, password: Uint8Array, noPassword: boolean): Status | undefined {
    if (name === "") return ERRORS.userEmpty;
    if (isTooLong(name)) return ERRORS.requestTooLarge;
    if (this.users.has(name)) return ERRORS.userAlreadyExist;
    this.putUser(name, { name: losslessBytes(name), password, roles: [], options: { noPassword } });
    return undefined;
  }

  deleteUser(name: string): Status | undefined {
    if (this.isOn && name === ROOT) return ERRORS.invalidAuthMgmt;
    if (!this.users.has(name)) return ERRORS.userNotFound;
    this.users.delete(name);
    this.sortedUsers.delete(name);
    this.backend.delete("authUsers", losslessBytes(name));
    this.countChange();
    this.listener.onUserChanged(name);
    return undefined;
  }

  /** A user without a password stays without one. `password` is undefined if it cannot be read. */
  changePassword(name: string, password: Uint8Array | undefined): Status | undefined {
    const user = this.users.get(name);
    if (user === undefined) return ERRORS.userNotFound;
    const kept = user.options?.noPassword ? EMPTY_BYTES : password;
    if (kept === undefined) return ERRORS.noPasswordUser;
    this.putUser(name, { ...user, password: kept });
    this.listener.onUserChanged(name);
    return undefined;
  }

  /** The role `root` can be granted before it exists. */
  grantRole(name: string, role: string): Status | undefined {
    const user = this.users.get(name);
    if (user === undefined) return ERRORS.userNotFound;
    if (role !== ROOT && !this.roles.has(role)) return ERRORS.roleNotFound;
    if (hasRole(user, role)) return undefined;
    this.putUser(name, { ...user, roles: user.roles.toSpliced(insertionIndex(user.roles, role), 0, role) });
    return undefined;
  }

  revokeRole(name: string, role: string): Status | undefined {
    if (this.isOn && name === ROOT && role === ROOT) return ERRORS.invalidAuthMgmt;
    const user = this.users.get(name);
    if (user === undefined) return ERRORS.userNotFound;
    if (!hasRole(user, role)) return ERRORS.roleNotGranted;
    this.putUser(name, { ...user, roles: user.roles.filter((held) => held !== role) });
    return undefined;
  }

  private putUser(name: string, user: AuthUser): void {
    this.keepUser(name, user);
    this.backend.put("authUsers", losslessBytes(name), encodeUser(user));
    this.countChange();
  }

  private keepUser(name: string, user: AuthUser): void {
    if (!this.users.has(name)) this.sortedUsers.add(name);
    this.users.set(name, user);
  }

  // ---- roles ------------------------------------------------------------------------------------

  addRole(name: string): Status | undefined {
    if (name === "") return ERRORS.roleEmpty;
    if (isTooLong(name)) return ERRORS.requestTooLarge;
    if (this.roles.has(name)) return ERRORS.roleAlreadyExist;
    this.putRole(name, { name: losslessBytes(name), keyPermission: [] });
    return undefined;
  }

  /** The role is also taken from all users who have it. */
  deleteRole(name: string): Status | undefined {
    const error = this.roleDeletionError(name);
    if (error !== undefined) return error;
    for (const _slice of this.takeRoleFromUsers(name));
    this.users = this.usersWithoutRole!;
    this.usersWithoutRole = undefined;
    this.roles.delete(name);
    this.sortedRoles.delete(name);
    this.backend.delete("authRoles", losslessBytes(name));
    this.countChange();
    return undefined;
  }

  /**
   * If {@link deleteRole} would take too long for one turn, returns most of its work in slices.
   * Queries see none of it. `deleteRole` must be the next change, in the same entry.
   */
  preparationToDeleteRole(name: string): Generator<void> | undefined {
    const isNeeded = this.users.size > SLICE_USERS && this.usersWithoutRole === undefined;
    return isNeeded && this.roleDeletionError(name) === undefined ? this.takeRoleFromUsers(name) : undefined;
  }

  private roleDeletionError(name: string): Status | undefined {
    if (this.isOn && name === ROOT) return ERRORS.invalidAuthMgmt;
    return this.roles.has(name) ? undefined : ERRORS.roleNotFound;
  }

  private *takeRoleFromUsers(role: string): Generator<void> {
    if (this.usersWithoutRole !== undefined) return;
    const users = new Map<string, AuthUser>();
    for (const [name, user] of this.users) {
      const kept = hasRole(user, role) ? { ...user, roles: user.roles.filter((it) => it !== role) } : user;
      if (kept !== user) this.backend.put("authUsers", losslessBytes(name), encodeUser(kept));
      users.set(name, kept);
      if (users.size % SLICE_USERS === 0) yield;
    }
    this.usersWithoutRole = users;
  }

  /**
   * A role's first permission at a key is replaced if its range is the same. Otherwise the new one
   * is added, even if a later one has the same range: members of 3.7.1 do so, and all members must
   * authorize requests identically. Each grant counts as a change.
   */
  grantPermission(name: string, permission: Permission | undefined): Status | undefined {
    if (permission === undefined) return ERRORS.permissionNotGiven;
    if (!isGrantable(permission)) return ERRORS.invalidAuthMgmt;
    const role = this.roles.get(name);
    if (role === undefined) return ERRORS.roleNotFound;
    const held = role.keyPermission;
    const at = firstWithKey(held, permission.key);
    const isSame = at < held.length && isSameRange(held[at]!, permission);
    const grant = grantOf(copyOf(permission));
    const keyPermission = isSame ? held.with(at, grant) : insertByKey(held, grant);
    this.putRole(name, { ...role, keyPermission });
    return undefined;
  }

  /**
   * The error if {@link grantPermission} would leave access to the same range that `permission`
   * does not include, because it does not replace the permission that gives it.
   */
  loweringError(name: string, permission: Permission | undefined): Status | undefined {
    if (permission === undefined || permission.permType === PermissionType.READWRITE) return undefined;
    const held = this.roles.get(name)?.keyPermission ?? [];
    for (let at = firstWithKey(held, permission.key) + 1; at < held.length; at++) {
      const kept = held[at]!;
      if (!equalBytes(kept.key, permission.key)) break;
      if (isSameRange(kept, permission) && kept.permType !== permission.permType)
        return ERRORS.permissionNotReplaced;
    }
    return undefined;
  }

  /** Removes all permissions with this range. */
  revokePermission(name: string, key: Uint8Array, rangeEnd: Uint8Array): Status | undefined {
    const role = this.roles.get(name);
    if (role === undefined) return ERRORS.roleNotFound;
    const others = role.keyPermission.filter((held) => !isSameRange(held, { key, rangeEnd }));
    if (others.length === role.keyPermission.length) return ERRORS.permissionNotGranted;
    this.putRole(name, { ...role, keyPermission: others });
    return undefined;
  }

  private putRole(name: string, role: Role): void {
    this.keepRole(name, role);
    this.backend.put("authRoles", losslessBytes(name), encodeAuthRole(role));
    this.countChange();
  }

  private keepRole(name: string, role: Role): void {
    if (!this.roles.has(name)) this.sortedRoles.add(name);
    this.roles.set(name, role);
  }

  // ---- the revision -----------------------------------------------------------------------------

  private countChange(): void {
    this.rangePermissions.clear();
    this.revisionNow = this.revision + 1;
    this.storeRevision();
  }

  private storeRevision(): void {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(BigInt(this.revision));
    this.backend.put("auth", REVISION_KEY, bytes);
  }
}

/** The generated encoder would alter a role name that is not UTF-8. */
function encodeUser({ name, password, roles, options }: AuthUser): Uint8Array {
  return concatBytes([
    encodeAuthUser(createAuthUser({ name, password })),
    ...roles.map((role) => bytesField(USER_ROLES_FIELD, losslessBytes(role))),
    encodeAuthUser(createAuthUser({ options })),
  ]);
}

function decodeRole(value: Uint8Array): Role {
  const role = decodeReplicated(AuthRoleCodec, value);
  return { ...role, keyPermission: role.keyPermission.map(grantOf) };
}

function grantOf({ permType, key, rangeEnd }: Permission): Grant {
  return { permType, key, rangeEnd, range: keyRange(key, rangeEnd) };
}

function decodeRevision(value: Uint8Array): number {
  return Number(Buffer.from(value).readBigUInt64BE());
}

/** Names are keys of the database, which takes no longer ones. */
function isTooLong(name: string): boolean {
  return losslessBytes(name).length > KEY_BYTES_MAX;
}

/** A list of roles can be the key of this cache, because a change replaces the list. */
const hasRootRole = new WeakMap<readonly string[], boolean>();

/** Asked for each key of a txn, and a user can have any number of roles. */
function isRoot(user: AuthUser): boolean {
  if (!hasRootRole.has(user.roles)) hasRootRole.set(user.roles, hasRole(user, ROOT));
  return hasRootRole.get(user.roles)!;
}

function hasRole(user: AuthUser, role: string): boolean {
  return user.roles.includes(role);
}

function rangesOf(roles: RangePermissions["roles"], kind: "read" | "write"): KeyRange[] {
  const type = kind === "read" ? PermissionType.READ : PermissionType.WRITE;
  const ranges: KeyRange[] = [];
  for (const role of roles) {
    for (const { permType, range } of role?.keyPermission ?? [])
      if (permType === type || permType === PermissionType.READWRITE) ranges.push(range);
  }
  return ranges;
}

/** Whether the permission names a key, or a range that is not empty. */
function isGrantable({ key, rangeEnd }: Permission): boolean {
  if (key.length === 0) return false;
  const isOpen = rangeEnd.length === 0 || (rangeEnd.length === 1 && rangeEnd[0] === 0);
  return isOpen || compareBytes(key, rangeEnd) < 0;
}

/** The position of the first permission with this key, or where it would be. */
function firstWithKey(sorted: readonly Permission[], key: Uint8Array): number {
  return firstIndex(sorted.length, (at) => compareBytes(sorted[at]!.key, key) >= 0);
}

function isSameRange(a: Pick<Permission, "key" | "rangeEnd">, b: Pick<Permission, "key" | "rangeEnd">) {
  return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd);
}

/** The bytes of a request share memory with the log. */
function copyOf({ permType, key, rangeEnd }: Permission): Permission {
  return { permType, key: new Uint8Array(key), rangeEnd: new Uint8Array(rangeEnd) };
}
