/** Security bugs of upstream in users and permissions, by their names. */

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { keyString, SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { FakeBackend } from "@etcd-ts/mvcc/testing";
import {
  AuthUserAddRequestCodec,
  createAuthUserAddRequest,
  ERRORS,
  PermissionType,
  type RaftBodies,
  type RaftCommand,
  type RaftField,
  RaftRequestField,
} from "@etcd-ts/proto";
import { AttachedKeys } from "../lease/attached-keys.ts";
import { requestText } from "../log/request-text.ts";

import { NO_END } from "../watch/watcher.ts";
import { AuthStore } from "./auth-store.ts";
import { defaultLogins, type Logins } from "./logins.ts";
import { authorizationError, checkPermissions, type Identity, PermissionCheck } from "./permission-check.ts";
import { requiredPermissions } from "./required-permissions.ts";

const HASH = utf8Bytes("$2a$04$hash");
const LEASE = 7n;
/** The keys of the lease: one that ann may use, and one that she may not. */
const attached = new AttachedKeys();
for (const key of ["a", "secret"]) attached.add(key);
const leases = { attachedTo: (id: bigint) => (id === LEASE ? attached : undefined) };

let logins: Logins;
let auth: AuthStore;
let ann: Identity;

/** Auth is on, and ann may read and write the key `a` only. */
beforeEach(() => {
  logins = defaultLogins(new SeededRandom(1));
  auth = new AuthStore(new FakeBackend(), logins);
  auth.addUser("root", HASH, false);
  auth.grantRole("root", "root");
  auth.addUser("ann", HASH, false);
  auth.addRole("one key");
  const permission = { permType: PermissionType.READWRITE, key: utf8Bytes("a"), rangeEnd: new Uint8Array(0) };
  auth.grantPermission("one key", permission);
  auth.grantRole("ann", "one key");
  assert.equal(auth.enable(), undefined);
  ann = { user: "ann", authRevision: auth.revision };
});

function apply<F extends RaftField>(field: F, request: RaftBodies[F]) {
  return checkPermissions(auth, leases, ann, { field, request } as RaftCommand);
}

test("GHSA-xg4h-6gfc-h4m8: the permission to read one key does not allow a user to watch all keys from it on", () => {
  const permissions = new PermissionCheck(auth, leases, ann);
  assert.equal(permissions.watch({ key: keyString(utf8Bytes("a")), end: "" }), undefined);
  assert.equal(permissions.watch({ key: keyString(utf8Bytes("a")), end: NO_END }), ERRORS.permissionDenied);
});

test("3.5.28: compaction requires an administrator", () => {
  const need = requiredPermissions(RaftRequestField.compaction).beforeProposing;
  assert.equal(authorizationError(auth, ann, need), ERRORS.permissionDenied);
});

test("older: listing a lease's keys needs read permission on them, and revoking it write permission", () => {
  const permissions = new PermissionCheck(auth, leases, ann);
  assert.equal(permissions.timeToLive({ id: LEASE, keys: true }), ERRORS.permissionDenied);
  assert.equal(permissions.timeToLive({ id: LEASE, keys: false }), undefined);
  assert.equal(permissions.showKeys([utf8Bytes("a")]), undefined);
  assert.equal(permissions.showKeys([utf8Bytes("a"), utf8Bytes("unheard of")]), ERRORS.permissionDenied);
  assert.equal(permissions.endOfLease(LEASE), ERRORS.permissionDenied);
  assert.equal(apply(RaftRequestField.leaseRevoke, { id: LEASE }), ERRORS.permissionDenied);
});

test("older: a token is invalid after auth is disabled and enabled again", () => {
  const token = logins.add("ann", "abcdefghijklmnop", 5, auth.revision, 0)!;
  const find = () => logins.find(token, 5, auth.revision, 0);
  assert.deepEqual(find(), ann);
  auth.disable();
  auth.enable();
  assert.equal(find(), undefined);
});

test("older: no log line shows a password or its hash", () => {
  const request = createAuthUserAddRequest({ name: "bob", password: "secret", hashedPassword: "secret" });
  const bytes = AuthUserAddRequestCodec.encode(request);
  assert.equal(requestText(AuthUserAddRequestCodec.typeName, bytes), 'name:"bob"');
});
