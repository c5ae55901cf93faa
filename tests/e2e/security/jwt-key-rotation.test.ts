import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { etcdctl, Member, ours, scratch } from "@etcd-ts/harness";
import { post } from "../../fixtures/retrying-calls.ts";

test("a new JWT key is used without a restart, and an empty key file is not", async (t) => {
  const path = join(scratch(), "key");
  writeFileSync(path, "first secret");
  const flags = ["--bcrypt-cost=4", `--auth-token=jwt,sign-method=HS256,priv-key=${path},ttl=1h`];
  const member = await Member.startIn(t, { program: ours("etcd"), flags });
  await etcdctl(member, "user", "add", "root:r");
  await etcdctl(member, "auth", "enable");
  const logIn = async () =>
    JSON.parse(await (await post(member, "auth/authenticate", { name: "root", password: "r" })).text()).token;
  const isValid = async (authorization: string) => {
    const request = { method: "POST", headers: { authorization }, body: '{"key":"YQ=="}' };
    return (await fetch(`${member.clientUrl}/v3/kv/range`, request)).ok;
  };
  const old = await logIn();
  writeFileSync(path, "");
  await member.logged("failed to reload the JWT keys");
  assert.equal(await isValid(old), true);
  writeFileSync(path, "second secret");
  await member.logged("reloaded the JWT keys");
  assert.deepEqual([await isValid(old), await isValid(await logIn())], [false, true]);
});
