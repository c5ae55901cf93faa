/** Auth through the gateway: every management path, then tokens in headers. */
import type { CaseRun } from "../../case-run.ts";
import type { Body, Headers, SendOptions } from "../http.ts";
import { base64, Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "bcrypt-cost": 4 })).start();
  const web = Web.of(t, member);
  const auth = (title: string, rpc: string, body?: Body, options?: SendOptions) =>
    web.post(title, `/v3/auth/${rpc}`, body, options);

  await auth("status", "status", {});
  await auth("enable without root", "enable", {});
  await auth("authenticate while off", "authenticate", { name: "root", password: "p" });
  await auth("add root", "user/add", { name: "root", password: "p" });
  await auth("add root again", "user/add", { name: "root", password: "p" });
  await auth("add no name", "user/add", {});
  await auth("add a user", "user/add", { name: "u", password: "p" });
  await auth("add a user without a password", "user/add", { name: "cert", options: { no_password: true } });
  await auth("options in camel case", "user/add", { name: "cert2", options: { noPassword: true } });
  await auth("a name with an escape", "user/add", { name: "ü/\u0000", password: "p" });
  await auth("list", "user/list", {});
  await auth("get", "user/get", { name: "u" });
  await auth("get nobody", "user/get", { name: "nobody" });
  await auth("change the password", "user/changepw", { name: "u", password: "q" });
  await auth("add a role", "role/add", { name: "r" });
  await auth("add the role root", "role/add", { name: "root" });
  await auth("grant a permission", "role/grant", {
    name: "r",
    perm: { permType: "READWRITE", key: base64("a"), range_end: base64("b") },
  });
  await auth("grant a permission by number", "role/grant", {
    name: "r",
    perm: { permType: 0, key: base64("c") },
  });
  await auth("grant a permission in other spelling", "role/grant", {
    name: "r",
    perm: { perm_type: "WRITE", key: base64("d") },
  });
  await auth("grant no permission", "role/grant", { name: "r" });
  await auth("get a role", "role/get", { role: "r" });
  await auth("get the role root", "role/get", { role: "root" });
  await auth("get an unknown role", "role/get", { role: "none" });
  await auth("revoke a permission", "role/revoke", { role: "r", key: base64("d") });
  await auth("revoke it again", "role/revoke", { role: "r", key: base64("d") });
  await auth("list roles", "role/list", {});
  await auth("grant a role", "user/grant", { user: "u", role: "r" });
  await auth("grant an unknown role", "user/grant", { user: "u", role: "none" });
  await auth("grant root", "user/grant", { user: "root", role: "root" });
  await auth("revoke a role", "user/revoke", { name: "cert", role: "r" });
  await auth("delete a user", "user/delete", { name: "cert2" });
  await auth("delete it again", "user/delete", { name: "cert2" });
  await auth("enable", "enable", {});
  await auth("enable again", "enable", {});

  const token = async (title: string, name: string, password: string) =>
    (await auth(title, "authenticate", { name, password }))?.token ?? "none";
  const root = await token("authenticate root", "root", "p");
  const user = await token("authenticate u", "u", "q");
  await token("authenticate with a wrong password", "root", "x");
  await token("authenticate a user without a password", "cert", "");
  const range = (title: string, headers?: Headers, body = { key: base64("a") }) =>
    web.post(title, "/v3/kv/range", body, { headers });
  await range("no token", {});
  await range("a token", { Authorization: user });
  await range("a Bearer token", { Authorization: `Bearer ${user}` });
  await range("a bearer token in small letters", { Authorization: `bearer ${user}` });
  await range("a token as metadata", { "Grpc-Metadata-Token": user });
  await range("an authorization as metadata", { "Grpc-Metadata-Authorization": user });
  await range("a Token header", { Token: user });
  await range("a wrong token", { Authorization: "nonsense" });
  await range("an empty token", { Authorization: "" });
  await range("basic authorization", { Authorization: `Basic ${base64("root:p")}` });
  await range("a forbidden key", { Authorization: user }, { key: base64("z") });
  await web.post("a forbidden put", "/v3/kv/put", { key: base64("c") }, { headers: { Authorization: user } });
  await web.post(
    "an allowed put",
    "/v3/kv/put",
    { key: base64("a"), value: base64("1") },
    { headers: { Authorization: user } },
  );
  await web.stream(
    "a watch",
    "/v3/watch",
    { create_request: { key: base64("a") } },
    { headers: { Authorization: user } },
  );
  await web.stream(
    "a forbidden watch",
    "/v3/watch",
    { create_request: { key: base64("z") } },
    { headers: { Authorization: user } },
  );
  await web.stream("a watch without a token", "/v3/watch", { create_request: { key: base64("a") } });
  await web.stream(
    "a keep-alive without a token",
    "/v3/lease/keepalive",
    { ID: 1 },
    { end: true, timeoutMs: 3000 },
  );
  await web.stream(
    "a snapshot without a token",
    "/v3/maintenance/snapshot",
    {},
    { end: true, timeoutMs: 3000 },
  );
  await web.stream(
    "a snapshot as u",
    "/v3/maintenance/snapshot",
    {},
    { end: true, timeoutMs: 3000, headers: { Authorization: user } },
  );
  await web.post("member list without a token", "/v3/cluster/member/list", {});
  await web.post(
    "status of the member as u",
    "/v3/maintenance/status",
    {},
    { headers: { Authorization: user } },
  );
  await web.post("lock as u", "/v3/lock/lock", { name: base64("a") }, { headers: { Authorization: user } });
  await web.post("lock without a token", "/v3/lock/lock", { name: base64("a") });
  await web.get("health needs no token", "/health");
  await web.get("readyz needs no token", "/readyz");
  await auth("users as u", "user/list", {}, { headers: { Authorization: user } });
  await auth("users as root", "user/list", {}, { headers: { Authorization: root } });
  await auth("delete root", "user/delete", { name: "root" }, { headers: { Authorization: root } });
  await auth("delete a role", "role/delete", { role: "r" }, { headers: { Authorization: root } });
  await range("the token of u after a change", { Authorization: user });
  await auth("status as root", "status", {}, { headers: { Authorization: root } });
  await auth("disable", "disable", {}, { headers: { Authorization: root } });
  await range("no token while off", {});
}
