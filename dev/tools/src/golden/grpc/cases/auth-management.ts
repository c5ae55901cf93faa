/** Auth: all management RPCs with auth off and on, enabling, disabling, revisions. */
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "bcrypt-cost": 4 })).start();
  const grpc = new Grpc(t, member);
  const auth = (title: string, rpc: string, request: object = {}, options: CallOptions = {}) =>
    grpc.call(title, `/etcdserverpb.Auth/${rpc}`, request, options);
  const status = (title: string) => auth(`status: ${title}`, "AuthStatus");

  await status("at first");
  await auth("disable while off", "AuthDisable");
  await auth("enable without root", "AuthEnable");
  await auth("authenticate while off", "Authenticate", { name: "root", password: "r" });
  await auth("list of no users", "UserList");
  await auth("list of no roles", "RoleList");

  // Users.
  await auth("add a user", "UserAdd", { name: "u", password: "p" });
  await auth("add it again", "UserAdd", { name: "u", password: "p" });
  await auth("add no name", "UserAdd", { password: "p" });
  await auth("add without a password", "UserAdd", { name: "empty" });
  await auth("add with no_password", "UserAdd", { name: "cert", options: { no_password: true } });
  await auth("add with no_password and a password", "UserAdd", {
    name: "cert2",
    password: "p",
    options: { no_password: true },
  });
  await auth("add with a hash", "UserAdd", { name: "hashed", hashedPassword: "JDJhJDA0JHh4" });
  await auth("add with a password of 72 bytes", "UserAdd", { name: "p72", password: "x".repeat(72) });
  await auth("add with a password of 73 bytes", "UserAdd", { name: "p73", password: "x".repeat(73) });
  await auth("add with options only", "UserAdd", { name: "opt", options: {} });
  await auth("add a name with a slash and a space", "UserAdd", { name: "a/b c", password: "p" });
  await auth("add a name that is not UTF-8", "UserAdd", Buffer.from("0a02fffe", "hex"));
  await auth("get", "UserGet", { name: "u" });
  await auth("get an unknown user", "UserGet", { name: "nobody" });
  await auth("get no name", "UserGet", {});
  await auth("list", "UserList");
  await auth("change the password", "UserChangePassword", { name: "u", password: "q" });
  await auth("change the password of nobody", "UserChangePassword", { name: "nobody", password: "q" });
  await auth("change to an empty password", "UserChangePassword", { name: "opt" });
  await auth("change the password of a no_password user", "UserChangePassword", {
    name: "cert",
    password: "q",
  });
  await auth("change to a password of 73 bytes", "UserChangePassword", {
    name: "u",
    password: "x".repeat(73),
  });
  await auth("delete", "UserDelete", { name: "opt" });
  await auth("delete again", "UserDelete", { name: "opt" });
  await auth("delete no name", "UserDelete", {});
  await status("after users");

  // Roles and grants.
  await auth("add a role", "RoleAdd", { name: "r" });
  await auth("add the role again", "RoleAdd", { name: "r" });
  await auth("add a role without a name", "RoleAdd", {});
  await auth("get an empty role", "RoleGet", { role: "r" });
  await auth("get an unknown role", "RoleGet", { role: "none" });
  await auth("get the role root, which was never added", "RoleGet", { role: "root" });
  const grant = (title: string, name: string, perm?: object) =>
    auth(`grant permission: ${title}`, "RoleGrantPermission", { name, ...(perm ? { perm } : {}) });
  await grant("read a key", "r", { permType: "READ", key: "k" });
  await grant("the same again", "r", { permType: "READ", key: "k" });
  await grant("another type for the key", "r", { permType: "WRITE", key: "k" });
  await grant("a range", "r", { permType: "READWRITE", key: "a", range_end: "c" });
  await grant("all from a key", "r", { permType: "READ", key: "x", range_end: Buffer.from([0]) });
  await grant("nothing", "r");
  await grant("an empty permission", "r", {});
  await grant("no key", "r", { permType: "READ", range_end: "z" });
  await grant("no key, open range", "r", { permType: "READ", range_end: Buffer.from([0]) });
  await grant("range end equal to the key", "r", { permType: "READ", key: "m", range_end: "m" });
  await grant("range end before the key", "r", { permType: "READ", key: "m", range_end: "a" });
  await grant("an unknown type", "r", { permType: 9, key: "odd" });
  await grant("an unknown role", "none", { permType: "READ", key: "k" });
  await grant("an unknown role and a bad range", "none", { permType: "READ", key: "m", range_end: "a" });
  await grant("no role", "", { permType: "READ", key: "k" });
  await auth("get the role", "RoleGet", { role: "r" });
  const revoke = (title: string, request?: object) =>
    auth(`revoke permission: ${title}`, "RoleRevokePermission", request);
  await revoke("a key", { role: "r", key: "k" });
  await revoke("it again", { role: "r", key: "k" });
  await revoke("a key inside a range", { role: "r", key: "b" });
  await revoke("a range with another end", { role: "r", key: "a", range_end: "b" });
  await revoke("the range", { role: "r", key: "a", range_end: "c" });
  await revoke("of an unknown role", { role: "none", key: "k" });
  await auth("list roles", "RoleList");
  await auth("grant a role", "UserGrantRole", { user: "u", role: "r" });
  await auth("grant it again", "UserGrantRole", { user: "u", role: "r" });
  await auth("grant an unknown role", "UserGrantRole", { user: "u", role: "none" });
  await auth("grant to an unknown user", "UserGrantRole", { user: "nobody", role: "r" });
  await auth("grant nothing", "UserGrantRole", {});
  await auth("grant root, which was never added", "UserGrantRole", { user: "u", role: "root" });
  await auth("get the user with roles", "UserGet", { name: "u" });
  await auth("revoke a role", "UserRevokeRole", { name: "u", role: "root" });
  await auth("revoke it again", "UserRevokeRole", { name: "u", role: "root" });
  await auth("revoke from an unknown user", "UserRevokeRole", { name: "nobody", role: "r" });
  await auth("revoke an unknown role", "UserRevokeRole", { name: "u", role: "none" });
  await status("after roles");

  await auth("add the role root", "RoleAdd", { name: "root" });
  await auth("get the role root", "RoleGet", { role: "root" });
  await grant("to root, which needs none", "root", { permType: "READ", key: "k" });
  await auth("get the role root with a permission", "RoleGet", { role: "root" });
  await auth("delete the role root while off", "RoleDelete", { role: "root" });

  // Enabling.
  await auth("add root", "UserAdd", { name: "root", password: "r" });
  await auth("enable while root has no role", "AuthEnable");
  await auth("grant root to root", "UserGrantRole", { user: "root", role: "root" });
  await auth("enable", "AuthEnable");
  await status("without a token");
  await auth("enable again, without a token", "AuthEnable");
  const login = async (title: string, name: string, password: string) =>
    (await auth(`authenticate: ${title}`, "Authenticate", { name, password }))?.token;
  const root = await login("root", "root", "r");
  await login("wrong password", "root", "x");
  await login("unknown user", "nobody", "x");
  await login("no name", "", "");
  await login("no_password user", "cert", "q");
  await login("no_password user without a password", "cert", "");
  await login("user with an empty password", "empty", "");
  await login("user with a hash that is none", "hashed", "x");
  const u = await login("u", "u", "q");
  const asRoot = { metadata: { token: root ?? "" } };
  const asU = { metadata: { token: u ?? "" } };
  await auth("enable again, as root", "AuthEnable", {}, asRoot);
  await auth("status as root", "AuthStatus", {}, asRoot);
  await auth("status as u", "AuthStatus", {}, asU);
  await auth("u gets itself", "UserGet", { name: "u" }, asU);
  await auth("u gets root", "UserGet", { name: "root" }, asU);
  await auth("u gets nobody", "UserGet", { name: "nobody" }, asU);
  await auth("u gets its role", "RoleGet", { role: "r" }, asU);
  await auth("u gets another role", "RoleGet", { role: "root" }, asU);
  for (const [rpc, request] of [
    ["UserAdd", { name: "new", password: "p" }],
    ["UserDelete", { name: "u" }],
    ["UserChangePassword", { name: "u", password: "z" }],
    ["UserGrantRole", { user: "u", role: "root" }],
    ["UserRevokeRole", { name: "u", role: "r" }],
    ["UserList", {}],
    ["RoleAdd", { name: "new" }],
    ["RoleDelete", { role: "r" }],
    ["RoleList", {}],
    ["RoleGrantPermission", { name: "r", perm: { permType: "READ", key: "k" } }],
    ["RoleRevokePermission", { role: "r", key: "x", range_end: Buffer.from([0]) }],
    ["AuthDisable", {}],
    ["AuthEnable", {}],
  ] as const) {
    await auth(`${rpc} as u`, rpc, request, asU);
    await auth(`${rpc} without a token`, rpc, request);
  }
  await auth("delete root", "UserDelete", { name: "root" }, asRoot);
  await auth("revoke root from root", "UserRevokeRole", { name: "root", role: "root" }, asRoot);
  await auth("delete the role root", "RoleDelete", { role: "root" }, asRoot);
  await auth("delete a role that is held", "RoleDelete", { role: "r" }, asRoot);
  await auth("its holder has lost it", "UserGet", { name: "u" }, asRoot);
  await auth("the old token of u", "UserGet", { name: "u" }, asU);
  await grpc.call("the old token of u on a key", "/etcdserverpb.KV/Range", { key: "a" }, asU);
  await auth("change the password of u", "UserChangePassword", { name: "u", password: "new" }, asRoot);
  await auth("the token of u is dead", "UserGet", { name: "u" }, asU);
  await auth("delete u", "UserDelete", { name: "u" }, asRoot);
  await auth("disable", "AuthDisable", {}, asRoot);
  await status("after disabling");
  await auth("a dead token while off", "UserList", {}, asRoot);
  await auth("delete root while off", "UserDelete", { name: "root" });
  await auth("enable without root again", "AuthEnable");
  grpc.close();
}
