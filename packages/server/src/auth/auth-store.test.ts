import assert from "node:assert/strict";
import { test } from "node:test";
import { EMPTY_BYTES, equalBytes, keyBytes, SeededRandom, utf8Bytes, utf8String } from "@etcd-ts/base";
import { FakeBackend } from "@etcd-ts/mvcc/testing";
import { ERRORS, encodeAuthUser, PermissionType } from "@etcd-ts/proto";
import type { BucketName } from "@etcd-ts/storage";
import { AuthStore } from "./auth-store.ts";
import { keyRange } from "./key-range-set.ts";

const PASSWORD = utf8Bytes("$2a$10$hash");

/** A store, and the events of its listener. */
function newStore(backend = new FakeBackend()) {
  const received: string[] = [];
  const store = new AuthStore(backend, {
    onUserChanged: (name) => received.push(name),
    onReset: () => received.push("(off)"),
  });
  return { store, backend, received };
}

/** A store with auth on. The user `ann` has the role `reader`, which reads [a, c) and writes b. */
function newStoreWithUsers() {
  const parts = newStore();
  const { store } = parts;
  store.addUser("root", PASSWORD, false);
  store.grantRole("root", "root");
  store.addUser("ann", PASSWORD, false);
  store.addRole("reader");
  store.grantPermission("reader", permission(PermissionType.READ, "a", "c"));
  store.grantPermission("reader", permission(PermissionType.WRITE, "b", ""));
  store.grantRole("ann", "reader");
  assert.equal(store.enable(), undefined);
  return parts;
}

function permission(permType: PermissionType, key: string, end: string) {
  return { permType, key: utf8Bytes(key), rangeEnd: utf8Bytes(end) };
}

function range(key: string, end = "") {
  return keyRange(utf8Bytes(key), utf8Bytes(end));
}

test("the roles of a user are searched once for many keys, and again when they change", () => {
  const { store } = newStoreWithUsers();
  const { includes } = Array.prototype;
  let searches = 0;
  Array.prototype.includes = function (item) {
    searches++;
    return includes.call(this, item);
  };
  try {
    for (let i = 0; i < 100; i++) store.writeError("ann", store.revision, range("x"));
  } finally {
    Array.prototype.includes = includes;
  }
  assert.equal(searches, 1);
  store.grantRole("ann", "root");
  assert.equal(store.adminError("ann"), undefined);
  store.revokeRole("ann", "root");
  assert.equal(store.adminError("ann"), ERRORS.permissionDenied);
});

test("enabling auth requires a root user with the root role", () => {
  const { store } = newStore();
  assert.equal(store.enable(), ERRORS.rootUserNotExist);
  store.addUser("root", PASSWORD, false);
  assert.equal(store.enable(), ERRORS.rootRoleNotExist);
  assert.equal(store.grantRole("root", "root"), undefined, "it can be granted before it is added");
  assert.equal(store.enable(), undefined);
  assert.equal(store.enabled, true);
});

test("the auth revision counts changes of permissions, and nothing else", () => {
  const { store } = newStore();
  const seen = [store.revision];
  const after = (change: unknown) => {
    assert.equal(change, undefined);
    seen.push(store.revision);
  };
  after(store.addUser("root", PASSWORD, false));
  after(store.grantRole("root", "root"));
  after(store.grantRole("root", "root"));
  after(store.enable());
  after(store.addRole("a"));
  after(store.grantPermission("a", permission(PermissionType.READ, "k", "")));
  after(store.grantPermission("a", permission(PermissionType.READ, "k", "")));
  after(store.disable());
  after(store.disable());
  assert.deepEqual(seen, [1, 2, 3, 3, 3, 4, 5, 6, 7, 7]);
});

test("a user may do what one of the roles allows", () => {
  const { store } = newStoreWithUsers();
  const now = store.revision;
  assert.equal(store.readError("ann", now, range("a", "c")), undefined);
  assert.equal(store.readError("ann", now, range("a", "d")), ERRORS.permissionDenied);
  assert.equal(store.writeError("ann", now, range("b")), undefined);
  assert.equal(store.writeError("ann", now, range("a")), ERRORS.permissionDenied);
  assert.equal(store.writeError("root", now, range("a", "\0")), undefined);
  assert.equal(store.readError("", 0, range("a")), ERRORS.userEmpty);
  assert.equal(store.readError("", now, range("a")), ERRORS.permissionDenied, "a nameless certificate");
  assert.equal(store.readError("bob", now, range("a")), ERRORS.permissionDenied);
});

test("a request with an outdated auth revision must retry", () => {
  const { store } = newStoreWithUsers();
  const before = store.revision;
  store.revokePermission("reader", utf8Bytes("a"), utf8Bytes("c"));
  assert.equal(store.readError("ann", before, range("a")), ERRORS.authOldRevision);
  assert.equal(store.readError("ann", store.revision, range("a")), ERRORS.permissionDenied);
});

test("an administrator holds the role root", () => {
  const { store } = newStoreWithUsers();
  assert.equal(store.adminError("root"), undefined);
  assert.equal(store.adminError("ann"), ERRORS.permissionDenied);
  assert.equal(store.adminError(""), ERRORS.userEmpty);
  assert.equal(store.adminError("bob"), ERRORS.userNotFound);
  store.disable();
  assert.equal(store.adminError(""), undefined);
});

test("the root user and role cannot be removed while auth is enabled", () => {
  const { store } = newStoreWithUsers();
  store.addRole("root");
  assert.equal(store.deleteUser("root"), ERRORS.invalidAuthMgmt);
  assert.equal(store.revokeRole("root", "root"), ERRORS.invalidAuthMgmt);
  assert.equal(store.deleteRole("root"), ERRORS.invalidAuthMgmt);
  store.disable();
  assert.equal(store.deleteUser("root"), undefined);
});

test("a deleted role is revoked from its users, who stay logged in", () => {
  const { store, received } = newStoreWithUsers();
  assert.equal(store.deleteRole("reader"), undefined);
  assert.deepEqual(store.user("ann")?.roles, []);
  assert.deepEqual(received, []);
});

test("a password change, a user deletion and disabling auth invalidate tokens", () => {
  const { store, received } = newStoreWithUsers();
  store.changePassword("ann", PASSWORD);
  store.deleteUser("ann");
  store.disable();
  assert.deepEqual(received, ["ann", "ann", "(off)"]);
});

test("a password change does not give a password to a no-password user", () => {
  const { store } = newStore();
  store.addUser("cert", EMPTY_BYTES, true);
  store.changePassword("cert", PASSWORD);
  assert.equal(store.user("cert")?.password.length, 0);
});

test("a permission needs a key, and a range end after it", () => {
  const { store } = newStore();
  store.addRole("a");
  assert.equal(store.grantPermission("a", undefined), ERRORS.permissionNotGiven);
  assert.equal(store.grantPermission("a", permission(0, "", "b")), ERRORS.invalidAuthMgmt);
  assert.equal(store.grantPermission("a", permission(0, "b", "a")), ERRORS.invalidAuthMgmt);
  assert.equal(store.grantPermission("a", permission(0, "b", "b")), ERRORS.invalidAuthMgmt);
  assert.equal(store.grantPermission("a", permission(0, "b", "\0")), undefined);
  assert.equal(store.grantPermission("none", permission(0, "b", "c")), ERRORS.roleNotFound);
});

test("a second permission for a range replaces the first", () => {
  const { store } = newStore();
  store.addRole("a");
  store.grantPermission("a", permission(PermissionType.READ, "k", ""));
  store.grantPermission("a", permission(PermissionType.READWRITE, "k", ""));
  assert.deepEqual(
    store.permissionsOf("a")?.map(({ permType }) => permType),
    [PermissionType.READWRITE],
  );
});

test("only a role's first permission at a key is replaced, as in 3.7.1", () => {
  const { store } = newStore();
  store.addRole("a");
  const { READ, WRITE } = PermissionType;
  for (const [type, end] of [
    [WRITE, "m"],
    [READ, "z"],
    [WRITE, "z"],
    [READ, "m"],
  ] as const)
    store.grantPermission("a", permission(type, "k", end));
  const held = () =>
    store.permissionsOf("a")?.map(({ permType, rangeEnd }) => [permType, utf8String(rangeEnd)]);
  assert.deepEqual(held(), [
    [READ, "m"],
    [READ, "z"],
    [WRITE, "z"],
  ]);
  store.revokePermission("a", utf8Bytes("k"), utf8Bytes("z"));
  assert.deepEqual(held(), [[READ, "m"]]);
});

test("a grant has an error exactly if it would leave other access to its range", () => {
  const { store } = newStore();
  const random = new SeededRandom(1);
  let errors = 0;
  for (let i = 0; i < 3000; i++) {
    const role = `role ${Math.floor(i / 30)}`;
    store.addRole(role);
    const granted = permission(random.below(3), "abcd"[random.below(4)]!, ["", "y", "z"][random.below(3)]!);
    const error = store.loweringError(role, granted);
    store.grantPermission(role, granted);
    const isWider = store
      .permissionsOf(role)!
      .some(
        ({ key, rangeEnd, permType }) =>
          equalBytes(key, granted.key) &&
          equalBytes(rangeEnd, granted.rangeEnd) &&
          permType !== granted.permType,
      );
    assert.equal(error !== undefined, isWider && granted.permType !== PermissionType.READWRITE);
    if (error !== undefined) errors++;
  }
  assert.ok(errors > 100);
});

test("a role of some hundred permissions is merged in slices, since thousands of users may need that at once", () => {
  const { store } = newStore();
  for (const name of ["root", "ann"]) {
    store.addUser(name, new Uint8Array(0), true);
    store.addRole(name);
    store.grantRole(name, name);
  }
  store.enable();
  assert.equal(store.preparationFor("ann"), undefined);
  for (let i = 0; i < 200; i++) store.grantPermission("ann", permission(PermissionType.READ, `k${i}`, ""));
  assert.notEqual(store.preparationFor("ann"), undefined);
});

test("an auth store restores what another one has persisted", () => {
  const { backend, store } = newStoreWithUsers();
  const { store: restored } = newStore();
  for (const [path, value] of backend.small) {
    const slash = path.indexOf("/");
    restored.restore(path.slice(0, slash) as BucketName, keyBytes(path.slice(slash + 1)), value);
  }
  assert.equal(restored.enabled, true);
  assert.equal(restored.revision, store.revision);
  assert.deepEqual(restored.userNames(), ["ann", "root"]);
  assert.deepEqual(encodeAuthUser(restored.user("ann")!), encodeAuthUser(store.user("ann")!));
  assert.equal(restored.readError("ann", restored.revision, range("a", "c")), undefined);
});

test("users with the same roles share their permitted keys until one of these roles changes", () => {
  const { store } = newStoreWithUsers();
  const keysOf = (name: string) => store.permittedKeys(name, store.revision, "read");
  const keys = keysOf("ann");
  store.addUser("bob", PASSWORD, false);
  store.grantRole("bob", "reader");
  store.addRole("other");
  assert.ok(keysOf("ann") === keys && keysOf("bob") === keys);
  store.revokePermission("reader", utf8Bytes("a"), utf8Bytes("c"));
  for (const name of ["ann", "bob"])
    assert.equal(store.readError(name, store.revision, range("a")), ERRORS.permissionDenied);
});

test("the first check of a user's permissions does not convert their keys", (t) => {
  const { store } = newStoreWithUsers();
  for (let i = 0; i < 100; i++) store.grantPermission("reader", permission(PermissionType.READ, `k${i}`, ""));
  const wanted = range("k7");
  const conversions = t.mock.method(Buffer.prototype, "latin1Slice");
  assert.equal(store.readError("ann", store.revision, wanted), undefined);
  assert.equal(conversions.mock.callCount(), 0);
});
