/** The Auth service. Logging in is not here: the client does that by itself. */

import { equalBytes, strictUtf8String } from "@etcd-ts/base";
import type { PermissionType } from "@etcd-ts/proto";
import {
  type ByteRange,
  type ExplicitRange,
  type Key,
  type Keyspace,
  prefixEnd,
  ZERO,
} from "../kv/keyspace.ts";
import type { RawApi } from "../rpc/raw-api.ts";
import type { RequestOptions } from "../rpc/rpc-client.ts";
import { check, checkOptions, OBJECT, oneOf, STRING, TEXT_OR_BYTES } from "../runtime/arguments.ts";

/** What a permission allows. */
export type Access = "read" | "write" | "readwrite";

/** The keys of a permission. `{ all: true, from }` covers all keys from `from` on. */
export type PermissionRange =
  | ExplicitRange
  | { readonly key: Key }
  | { readonly all: true; readonly from: Key };

/** A permission of a role. */
export interface RolePermission {
  readonly access: Access;
  readonly range: PermissionRange;
}

/** Indexed by `PermissionType`. */
const ACCESS: readonly Access[] = ["read", "write", "readwrite"];

const text = (name: string, value: string) => check(name, value, STRING);

/** Users, roles and permissions: `etcd.auth`. */
export class Auth {
  private readonly rpc: RawApi["auth"];
  private readonly root: Keyspace<string>;

  /** @internal */
  constructor(raw: RawApi, root: Keyspace<string>) {
    this.rpc = raw.auth;
    this.root = root;
  }

  /** Turns authentication on. The user `root` must exist and have the role `root`. */
  async enable(options?: RequestOptions): Promise<void> {
    await this.rpc.authEnable({}, options);
  }

  /** Turns authentication off. */
  async disable(options?: RequestOptions): Promise<void> {
    await this.rpc.authDisable({}, options);
  }

  /** Whether authentication is on, and the revision of the users and roles. */
  async status(options?: RequestOptions): Promise<{ enabled: boolean; authRevision: number }> {
    const { enabled, authRevision } = await this.rpc.authStatus({}, options);
    return { enabled, authRevision };
  }

  /** The names of all users. */
  async users(options?: RequestOptions): Promise<string[]> {
    return (await this.rpc.userList({}, options)).users;
  }

  /** Creates a user. With `null` as the password, only a client certificate authenticates it. */
  async addUser(user: string, password: string | null, options?: RequestOptions): Promise<void> {
    const login =
      password === null ? { options: { noPassword: true } } : { password: text("password", password) };
    await this.rpc.userAdd({ name: text("user", user), ...login }, options);
  }

  /** Deletes a user. */
  async deleteUser(user: string, options?: RequestOptions): Promise<void> {
    await this.rpc.userDelete({ name: text("user", user) }, options);
  }

  /** Sets a user's password. Clients with the old one cannot log in again. */
  async changePassword(user: string, password: string, options?: RequestOptions): Promise<void> {
    await this.rpc.userChangePassword(
      { name: text("user", user), password: text("password", password) },
      options,
    );
  }

  /** The roles of a user. */
  async rolesOf(user: string, options?: RequestOptions): Promise<string[]> {
    return (await this.rpc.userGet({ name: text("user", user) }, options)).roles;
  }

  /** Gives a user a role. */
  async grantRole(user: string, role: string, options?: RequestOptions): Promise<void> {
    await this.rpc.userGrantRole({ user: text("user", user), role: text("role", role) }, options);
  }

  /** Takes a role from a user. */
  async revokeRole(user: string, role: string, options?: RequestOptions): Promise<void> {
    await this.rpc.userRevokeRole({ name: text("user", user), role: text("role", role) }, options);
  }

  /** The names of all roles. */
  async roles(options?: RequestOptions): Promise<string[]> {
    return (await this.rpc.roleList({}, options)).roles;
  }

  /** Creates a role without permissions. */
  async addRole(role: string, options?: RequestOptions): Promise<void> {
    await this.rpc.roleAdd({ name: text("role", role) }, options);
  }

  /** Deletes a role, and takes it from all users. */
  async deleteRole(role: string, options?: RequestOptions): Promise<void> {
    await this.rpc.roleDelete({ role: text("role", role) }, options);
  }

  /** The permissions of a role. */
  async permissionsOf(role: string, options?: RequestOptions): Promise<RolePermission[]> {
    const { perm } = await this.rpc.roleGet({ role: text("role", role) }, options);
    return perm.map((permission) => ({
      access: ACCESS[permission.permType]!,
      range: decodeRange(permission),
    }));
  }

  /** Gives a role access to keys, as in `grantPermission("app", "read", { prefix: "config/" })`. */
  async grantPermission(
    role: string,
    access: Access,
    range: PermissionRange,
    options?: RequestOptions,
  ): Promise<void> {
    const permType = ACCESS.indexOf(check("access", access, oneOf(...ACCESS))) as PermissionType;
    const perm = { permType, ...this.encodeRange(range) };
    await this.rpc.roleGrantPermission({ name: text("role", role), perm }, options);
  }

  /** Removes the permission that was granted for exactly this range. */
  async revokePermission(role: string, range: PermissionRange, options?: RequestOptions): Promise<void> {
    await this.rpc.roleRevokePermission({ role: text("role", role), ...this.encodeRange(range) }, options);
  }

  private encodeRange(range: PermissionRange): Partial<ByteRange> {
    check("the range", range, OBJECT);
    if (!("key" in range)) return this.root.explicitRange(range);
    return { key: this.root.key(checkOptions(range, { key: TEXT_OR_BYTES }).key) };
  }
}

function decodeRange({ key, rangeEnd }: ByteRange): PermissionRange {
  const decode = (bytes: Uint8Array) => strictUtf8String(bytes) ?? new Uint8Array(bytes);
  if (rangeEnd.length === 0) return { key: decode(key) };
  if (equalBytes(rangeEnd, ZERO))
    return key.length === 0 || equalBytes(key, ZERO) ? { all: true } : { all: true, from: decode(key) };
  if (equalBytes(rangeEnd, prefixEnd(key))) return { prefix: decode(key) };
  return { from: decode(key), to: decode(rangeEnd) };
}
