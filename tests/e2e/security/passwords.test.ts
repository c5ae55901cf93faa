import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdctl, Member, ours } from "@etcd-ts/harness";

const PASSWORD = "secret";
const HASH = "$2a$04$M4bEB8Ljp3o7j7UJbft31em4AZiHi3Id4oNFTkqFwIQTAUKCHy3BG";

async function post(member: Member, path: string, body: object): Promise<number> {
  const options = { method: "POST", body: JSON.stringify(body) };
  return (await fetch(`${member.clientUrl}/v3/auth/${path}`, options)).status;
}

test("a new password can be given as its hash, and an empty change lets nobody in", async () => {
  const member = await Member.create({ program: ours("etcd"), flags: ["--bcrypt-cost=4"] });
  try {
    await member.start();
    for (const name of ["root", "ann"]) await etcdctl(member, "user", "add", `${name}:old`);
    await etcdctl(member, "user", "grant-role", "root", "root");
    const hashedPassword = Buffer.from(HASH).toString("base64");
    assert.equal(await post(member, "user/changepw", { name: "root", hashedPassword }), 200);
    assert.equal(await post(member, "user/changepw", { name: "ann" }), 200);
    await etcdctl(member, "auth", "enable");
    const isLetIn = async (name: string, password: string) =>
      (await post(member, "authenticate", { name, password })) === 200;
    assert.equal(await isLetIn("root", PASSWORD), true);
    for (const name of ["root", "ann"])
      for (const password of ["", "old"]) assert.equal(await isLetIn(name, password), false, name + password);
  } finally {
    await member.dispose();
  }
});

test("the log holds no token, and only the beginning of a long user name", async (t) => {
  const flags = ["--bcrypt-cost=4", "--log-level=debug", "--warning-apply-duration=1ns"];
  const member = await Member.startIn(t, { program: ours("etcd"), flags });
  await post(member, "user/add", { name: "root", password: PASSWORD });
  await post(member, "user/grant", { user: "root", role: "root" });
  await post(member, "enable", {});
  const body = JSON.stringify({ name: "root", password: PASSWORD });
  const response = await fetch(`${member.clientUrl}/v3/auth/authenticate`, { method: "POST", body });
  const { token } = (await response.json()) as { token: string };
  assert.equal(await post(member, "authenticate", { name: "x".repeat(1_000_000) }), 400);
  await member.stop();
  assert.match(member.log, /authenticate:\{name/);
  assert.match(member.log, /"user":"x{256}\.\.\."/);
  assert.ok(member.log.length < 500_000);
  assert.ok(!member.log.includes(token.split(".")[0]!));
});

test("configured secrets are neither logged nor served", async (t) => {
  const hidden = "not-for-you";
  const flags = ["--log-level=debug", "--discovery-user=ann"];
  const url = `--advertise-client-urls=http://ann:${hidden}@127.0.0.1:1`;
  for (const options of [
    { flags: [...flags, url, "--discovery-password", hidden] },
    { flags, env: { ETCD_DISCOVERY_PASSWORD: hidden, ETCD_ROOT_PASSWORD: hidden } },
  ]) {
    const member = await Member.startIn(t, { program: ours("etcd"), ...options });
    for (const path of ["/debug/vars", "/debug/pprof/cmdline"]) {
      const text = await (await fetch(member.clientUrl + path)).text();
      assert.match(text, /--discovery-user=ann/);
      assert.ok(!text.includes(hidden), path);
    }
    await member.stop();
    assert.match(member.log, /xxxxx/);
    assert.ok(!member.log.includes(hidden));
  }
});
