/** Auth: simple tokens and JWT, in every place where a token may stand. */

import { createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { Flags } from "../../sandbox.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const simple = await setUp(t, { "auth-token-ttl": 2 }, "m1");
  await tokens(simple);
  await simple.quietly("/etcdserverpb.KV/Put", { key: "a", value: "1" });
  const { token } =
    (await simple.quietly("/etcdserverpb.Auth/Authenticate", { name: "root", password: "p" })).message ?? {};
  t.mask.name(token ?? "-", "token");
  await simple.call("a token", "/etcdserverpb.KV/Range", { key: "a" }, { metadata: { token } });
  await sleep(4500);
  await simple.call(
    "it expires when unused",
    "/etcdserverpb.KV/Range",
    { key: "a" },
    { metadata: { token } },
  );
  simple.close();

  const secret = "a secret for this test alone";
  writeFileSync(join(t.sandbox.dir, "secret"), secret);
  const jwt = await setUp(
    t,
    {
      "auth-token": `jwt,pub-key=${join(t.sandbox.dir, "secret")},priv-key=${join(t.sandbox.dir, "secret")},sign-method=HS256,ttl=1h`,
    },
    "m2",
    "jwt",
  );
  await tokens(jwt);
  const claims = (token_: string) => JSON.parse(Buffer.from(token_.split(".")[1]!, "base64url").toString());
  const login = await jwt.quietly("/etcdserverpb.Auth/Authenticate", { name: "root", password: "p" });
  if (login.message) {
    jwt.out.title("header and claims of a JWT");
    jwt.out.line(Buffer.from(login.message.token.split(".")[0], "base64url").toString());
    const { exp, ...rest } = claims(login.message.token);
    jwt.out.line(`${JSON.stringify(rest)}, exp in ${Math.round((exp - Date.now() / 1000) / 60)} minutes`);
  }
  const sign = (header: object, payload: object, key = secret) => {
    const text = [header, payload]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    return `${text}.${createHmac("sha256", key).update(text).digest("base64url")}`;
  };
  const now = Math.floor(Date.now() / 1000);
  const good = {
    username: "root",
    revision: login.message ? claims(login.message.token).revision : 0,
    exp: now + 600,
  };
  const header = { alg: "HS256", typ: "JWT" };
  const withToken = (title: string, token_: string) => {
    t.mask.literal(token_, "<own token>");
    return jwt.call(title, "/etcdserverpb.KV/Range", { key: "a" }, { metadata: { token: token_ } });
  };
  await withToken("made by hand", sign(header, good));
  await withToken("another key", sign(header, good, "wrong"));
  await withToken("expired", sign(header, { ...good, exp: now - 10 }));
  await withToken("without exp", sign(header, { username: good.username, revision: good.revision }));
  await withToken("without a user", sign(header, { revision: good.revision, exp: good.exp }));
  await withToken("without a revision", sign(header, { username: "root", exp: good.exp }));
  await withToken("an unknown user", sign(header, { ...good, username: "nobody" }));
  await withToken("a revision of the past", sign(header, { ...good, revision: good.revision - 1 }));
  await withToken("a revision of the future", sign(header, { ...good, revision: good.revision + 1 }));
  await withToken(
    "algorithm none",
    `${Buffer.from('{"alg":"none"}').toString("base64url")}.${Buffer.from(JSON.stringify(good)).toString("base64url")}.`,
  );
  await withToken("algorithm HS384 in the header", sign({ ...header, alg: "HS384" }, good));
  await jwt.quietly(
    "/etcdserverpb.Auth/RoleAdd",
    { name: "changes the revision" },
    { metadata: { token: login.message?.token } },
  );
  await withToken("after a change of the auth store", sign(header, good));
  jwt.close();

  const none = await setUp(t, { "auth-token": "" }, "m3", "none");
  await none.call("authenticate with tokens switched off", "/etcdserverpb.Auth/Authenticate", {
    name: "root",
    password: "p",
  });
  await none.call("any token", "/etcdserverpb.KV/Range", { key: "a" }, { metadata: { token: "x" } });
  none.close();
}

async function setUp(t: CaseRun, flags: Flags, name: string, file?: string) {
  const grpc = new Grpc(t, await (await t.sandbox.member({ "bcrypt-cost": 4, ...flags }, name)).start(), {
    file,
  });
  await grpc.quietly("/etcdserverpb.Auth/UserAdd", { name: "root", password: "p" });
  await grpc.quietly("/etcdserverpb.Auth/UserGrantRole", { user: "root", role: "root" });
  await grpc.quietly("/etcdserverpb.Auth/AuthEnable", {});
  return grpc;
}

async function tokens(grpc: Grpc) {
  const { token } =
    (await grpc.call("authenticate", "/etcdserverpb.Auth/Authenticate", { name: "root", password: "p" })) ??
    {};
  const range = (title: string, metadata: CallOptions["metadata"]) =>
    grpc.call(title, "/etcdserverpb.KV/Range", { key: "a" }, { metadata });
  await range("token", { token });
  await range("authorization", { authorization: token });
  await range("authorization with Bearer", { authorization: `Bearer ${token}` });
  await range("token with Bearer", { token: `Bearer ${token}` });
  await range("authorization with bearer in small letters", { authorization: `bearer ${token}` });
  await range("authorization with Basic", { authorization: `Basic ${token}` });
  await range("token wins over authorization", { token, authorization: "nonsense" });
  await range("a bad token is not helped by authorization", { token: "nonsense", authorization: token });
  await range("no token", {});
  await range("an empty token", { token: "" });
  await range("an empty authorization", { authorization: "" });
  await range("nonsense", { token: "nonsense" });
  await range("nonsense with a dot", { token: "nonsense.1" });
  await range("nonsense with a word after the dot", { token: "nonsense.word" });
  await range("nonsense with three parts", { token: "a.b.c" });
  for (const [method, request] of [
    ["Maintenance/Status", {}],
    ["Cluster/MemberList", {}],
    ["Lease/LeaseGrant", { TTL: 10, ID: 1 }],
    ["KV/Put", { key: "a" }],
    ["KV/Txn", {}],
    ["Auth/AuthStatus", {}],
    ["Auth/Authenticate", { name: "root", password: "p" }],
    ["Maintenance/Alarm", {}],
    ["Lease/LeaseTimeToLive", { ID: 1 }],
    ["Lease/LeaseLeases", {}],
  ] as const) {
    await grpc.call(`a bad token for ${method}`, `/etcdserverpb.${method}`, request, {
      metadata: { token: "nonsense" },
    });
  }
  const watch = grpc.open("a bad token for a watch", "/etcdserverpb.Watch/Watch", {
    metadata: { token: "nonsense" },
  });
  watch.send({ create_request: { key: "a" } });
  await watch.receive(1);
  watch.cancel();
  await grpc.call(
    "a bad token for a lock",
    "/v3lockpb.Lock/Lock",
    { name: "l" },
    { metadata: { token: "nonsense" } },
  );
}
