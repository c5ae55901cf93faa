/** What the console keeps from a user who only wants to look: changes, and Kubernetes Secrets. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { PUT, send } from "../../fixtures/console-requests.ts";
import { ConsolePage, startCluster, startLoopback, withoutChromium } from "../features/console-browser.ts";

const skip = withoutChromium;

test("the read-only console shows every view, and neither offers nor relays a change", {
  skip,
}, async (t) => {
  const { member, etcd } = await startCluster(t, { server: "ours", size: 1, hasAuth: true });
  await etcd.put("/a/key", "visible", { lease: await etcd.leases.grant(3000) });
  const { link } = await startLoopback(t, [`--endpoints=${member.clientUrl}`], ["--read-only"]);
  const ui = await ConsolePage.open(t, link);
  const rejected: string[] = [];
  ui.page.on("response", (response) => response.status() === 403 && rejected.push(response.url()));
  await ui.signIn();
  await ui.link("Cluster").waitFor();
  await ui.shows("Read-only");
  for (const [view, parameters, text, buttons] of [
    ["keys", { prefix: "/a/" }, "visible", ["Import", "New key"]],
    ["keys", { key: "/a/key" }, "visible", ["Edit", "Delete", "Rename"]],
    ["keys", { prefix: "/a/", tab: "changes" }, "Created", []],
    ["space", {}, "Largest prefixes", []],
    ["leases", {}, "Expires in", ["Revoke"]],
    ["access", {}, "All keys, and administration", []],
    ["cluster", {}, /^etcd-ts \d+\.\d+\.\d+\+\w+/, ["Compact", "Defragment", "Download snapshot"]],
  ] as const) {
    await ui.go(view, parameters);
    await ui.shows(text);
    for (const name of buttons) assert.ok(await ui.button(name).first().isDisabled(), name);
  }
  assert.deepEqual(rejected, []);
  await ui.assertNoFaults();
  const headers = {
    "console-secret": await ui.page.evaluate<string>("localStorage.secret"),
    authorization: await ui.page.evaluate<string>("sessionStorage.token"),
  };
  assert.equal((await send(new URL(link).origin, "/console/api/v3/kv/put", headers, PUT)).status, 403);
  assert.equal(await etcd.get("forged"), undefined);
});

test("no view shows the value of a Secret until the user asks for it", { skip }, async (t) => {
  const { member, etcd } = await startCluster(t, { server: "ours", size: 1, hasAuth: false });
  const prefix = "/registry/secrets/";
  const [key, deleted] = [`${prefix}kept`, `${prefix}deleted`];
  for (const name of [key, deleted]) for (const n of [1, 2]) await etcd.put(name, `hunter${n}`);
  const { revision } = await etcd.deleteRange({ prefix: deleted });
  const ui = await ConsolePage.open(t, `${member.clientUrl}/console`);
  const assertMasked = async (text: string) => {
    await ui.shows(text);
    assert.doesNotMatch(await ui.page.content(), /hunter/, ui.page.url());
  };
  const reveal = async () => {
    await assertMasked("This is a Kubernetes Secret");
    await ui.button("Show the value").click();
    await ui.shows("hunter2");
  };
  for (const [parameters, text] of [
    [{ prefix }, "v1 Secret"],
    [{ prefix, search: "nter" }, "Kubernetes Secret"],
    [{ prefix, tab: "deleted" }, "v1 Secret"],
    [{ prefix, tab: "changes" }, "Deleted"],
  ] as const) {
    await ui.go("keys", parameters);
    await assertMasked(text);
  }
  await ui.button(`Undo revision ${revision}`).click();
  await assertMasked("The keys return to their earlier values");
  await ui.confirm("Cancel");
  await ui.page.getByTitle("Show the whole difference").first().click();
  await reveal();
  await ui.go("keys", { key: deleted, tab: "history" });
  await reveal();
  await ui.go("keys", { key });
  await assertMasked("This is a Kubernetes Secret");
  assert.ok(await ui.button("Edit").isDisabled());
  await reveal();
  assert.ok(await ui.button("Edit").isEnabled());
  await ui.assertNoFaults();
});
