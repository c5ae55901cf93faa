/** The web console's list of keys: its orders, the writes of many keys, and earlier revisions. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Transaction } from "@etcd-ts/client";
import { withoutUpstream } from "@etcd-ts/harness";
import { ConsolePage, consoleUrl, runScenarios, startCluster, withoutChromium } from "./console-browser.ts";

type Etcd = Awaited<ReturnType<typeof startCluster>>["etcd"];
type Scene = { etcd: Etcd; ui: ConsolePage; server: "ours" | "upstream" };

const OPS_MAX = 32;
const FLAGS = [`--max-txn-ops=${OPS_MAX}`, "--max-request-bytes=100000"];

const listOf = (ui: ConsolePage) => ui.card("List of keys");
const column = (ui: ConsolePage, n: number) => listOf(ui).locator(`td:nth-child(${n})`);
const groupsOf = (ui: ConsolePage) => ui.dialog.locator(".preview strong");
const select = (ui: ConsolePage, name: string) =>
  ui.page.getByLabel(`Select ${name}`, { exact: true }).check();
const numbered = (stem: string, count: number) => Array.from({ length: count }, (_, i) => stem + (1000 + i));

async function putAll(etcd: Etcd, keys: readonly string[]): Promise<void> {
  const commits = [];
  for (let i = 0; i < keys.length; i += OPS_MAX) {
    let txn: Transaction<string, unknown[]> = etcd.txn();
    for (const key of keys.slice(i, i + OPS_MAX)) txn = txn.put(key, "v");
    commits.push(txn.commit());
  }
  await Promise.all(commits);
}

/** Runs `action` before the page's transaction number `n` reaches the server. */
async function beforeTxn(ui: ConsolePage, n: number, action: () => Promise<unknown>): Promise<void> {
  await ui.page.unrouteAll();
  await ui.page.route("**/kv/txn", async (route) => {
    const { compare } = route.request().postDataJSON();
    if (compare.length <= OPS_MAX && --n === 0) await action();
    await route.continue();
  });
}

const SCENARIOS: Record<string, (scene: Scene) => Promise<void>> = {
  async "the list has values, sizes and TTLs, marks changes, and copies a name"({ ui, etcd }) {
    const lease = await etcd.leases.grant(3000);
    await etcd.bytes().put("/a/bytes", Uint8Array.of(0xff, 0));
    await etcd.put("/a/leased", "thirty", { lease });
    await etcd.put("/a/map", "k8s\0\n\x0f\n\x02v1\x12\tConfigMap");
    await ui.go("keys", { prefix: "/a/" });
    await ui.lists(column(ui, 3), ["Binaryff 00", "thirty", "Kubernetesv1 ConfigMap"]);
    await ui.lists(column(ui, 4), ["2 B", "6 B", "21 B"]);
    await ui.shows(/^(49:\d\d|50:00)$/, listOf(ui).getByRole("row", { name: "leased" }));
    await etcd.txn().put("/a/bytes", "text").put("/a/new", "").commit();
    await ui.lists(column(ui, 2), ["/a/bytesChanged", "/a/leased", "/a/map", "/a/newNew"]);
    await ui.assertAccessible();

    // As over plain HTTP to another host.
    await ui.page.evaluate(`Object.defineProperty(window, "isSecureContext", { value: false })`);
    await ui.button("Copy the name", column(ui, 2).nth(1)).click();
    const jump = ui.page.getByLabel("Jump to a key or prefix");
    await jump.press("ControlOrMeta+v");
    assert.equal(await jump.inputValue(), "/a/leased");
    await jump.fill("thirty");
    await ui.page.getByRole("treeitem", { name: "Search for “thirty”" }).click();
    await ui.shows("Matches: 1");
    await jump.clear();
  },

  async "a selection spans pages, and is deleted only in the versions shown"({ ui, etcd }) {
    await putAll(etcd, numbered("/p/", 60));
    await ui.go("keys", { prefix: "/p/" });
    await select(ui, "/p/1003");
    await ui.button("Next").click();
    await ui.shows("51–60 of 60");
    await select(ui, "/p/1055");
    await ui.button("Export selected").click();
    assert.equal(
      String(await ui.download(() => ui.confirm("Export"))),
      '{"key":"/p/1003","value":"v"}\n{"key":"/p/1055","value":"v"}\n',
    );
    await etcd.put("/p/1003", "unseen");
    await ui.button("Delete selected").click();
    await ui.button("Delete", ui.dialog).click();
    await ui.shows("Nothing was written");
    await ui.confirm("Cancel");
    await ui.button("Previous").click();
    await ui.shows("unseen");
    await ui.button("Delete selected").click();
    await ui.confirm("Delete");
    await ui.shows("1–50 of 58");
    await ui.button("Undo").click();
    await ui.confirm("Undo");
    await ui.shows("1–50 of 60");
    await ui.button("Delete").click();
    await ui.shows("Type 60 to confirm");
    assert.ok(await ui.button("Delete", ui.dialog).isDisabled());
    await ui.confirm("Cancel");
  },

  async "the largest and the latest keys are found, in small and large prefixes"({ ui, etcd, server }) {
    const first = column(ui, 2).first().getByRole("link");
    await putAll(etcd, numbered("/many/", 2010));
    for (const prefix of ["/p/", "/many/"]) {
      await etcd.put(`${prefix}1040`, "large".repeat(1000));
      await etcd.put(`${prefix}1020`, "latest");
      await ui.go("space", { prefix });
      await ui.link("Largest keys").click();
      await ui.lists(first, [`${prefix}1040`]);
      if (prefix === "/many/" && server === "ours") await ui.button("Read every key").click();
      await ui.button("Refresh").waitFor();
      await ui.lists(column(ui, 4).first(), ["5 kB"]);
      await ui.link("Recently changed").click();
      await ui.lists(first, [`${prefix}1020`]);
    }
    // Upstream is not asked to sort a large range.
    await ui.lists(ui.button("Refresh"), server === "upstream" ? ["Refresh"] : []);
  },

  async "an import keeps to the server's limits and to later changes"({ ui, etcd }) {
    const lease = await etcd.leases.grant(3000);
    await etcd.txn().put("/i/same", "v").put("/i/leased", "old", { lease }).put("/i/raced", "old").commit();
    const lines = [
      ...[...numbered("/i/", 40), "/i/same", "/i/leased", "/i/raced"].map((key) => ({ key, value: "v" })),
      ...numbered("/i/big", 3).map((key, i) => ({ key, value: "x".repeat(i === 0 ? 150_000 : 60_000) })),
      { key: { base64: btoa("/i/\xff") }, value: { base64: "/w==" } },
    ].map((line) => JSON.stringify(line));
    const choose = (text: string) =>
      ui.dialog
        .getByLabel("File exported by the console")
        .setInputFiles({ name: "keys.jsonl", mimeType: "text/plain", buffer: Buffer.from(text) });
    await ui.go("keys", { prefix: "/i/" });
    await ui.button("Import").click();
    await choose(`${lines[0]}\n{"key":"a"}\n`);
    await ui.shows("Line 2 is not like");
    await choose(lines.join("\n"));
    await ui.lists(groupsOf(ui), ["New: 44 keys", "Changed: 2 keys", "Unchanged: 1 key"]);
    await ui.assertAccessible();
    await etcd.put("/i/raced", "theirs");
    await ui.confirm("Import");
    await ui.shows(/Imported 44 of 46 keys.*preview: 1 key \(\/i\/raced\).*server: 1 key \(\/i\/big1000\)/);
    const [leased, raced] = [await etcd.get("/i/leased"), await etcd.get("/i/raced")];
    assert.deepEqual([leased?.value, leased?.leaseId, raced?.value], ["v", lease.leaseId, "theirs"]);
    assert.deepEqual([...(await etcd.bytes().get(Buffer.from("/i/\xff", "latin1")))!.value], [0xff]);
    await ui.button("Undo").click();
    await ui.confirm("Undo");
    assert.equal(await etcd.count({ prefix: "/i/" }), 3);

    await ui.button("Import").click();
    await choose(lines.slice(0, 2).join("\n"));
    await ui.dialog.getByLabel("Import into the prefix").fill("/j");
    await ui.shows("Without a final slash");
    await ui.confirm("Import", { "Import into the prefix": "/j/" });
    await ui.shows("Imported 2 keys");
    assert.deepEqual([await etcd.count({ prefix: "/i/" }), await etcd.count({ prefix: "/j/" })], [3, 2]);
    await etcd.deleteRange({ prefix: "/j/" });
    await ui.go("keys", { key: "/j", tab: "history" });
    await ui.link("Look for deleted keys with this prefix").click();
    await ui.button("Restore all").click();
    await ui.confirm("Undo");
    assert.equal(await etcd.count({ prefix: "/j/" }), 2);
  },

  async "a key is copied and renamed with its lease, and overwrites only on request"({ ui, etcd }) {
    const lease = (await etcd.get("/a/leased"))!.leaseId;
    await ui.go("keys", { key: "/a/leased" });
    await ui.button("Copy to…").click();
    await ui.confirm("Copy", { "New name": "/a/copy" });
    await ui.lists(ui.page.getByRole("heading", { level: 1 }), ["/a/copy"]);
    await ui.button("Rename").click();
    await ui.dialog.getByLabel("New name").fill("/a/new");
    await ui.lists(groupsOf(ui), ["Changed: 1 key"]);
    assert.ok(await ui.button("Rename", ui.dialog).isDisabled());
    await ui.dialog.getByLabel("Overwrite 1 key").check();
    await ui.confirm("Rename");
    const renamed = await etcd.get("/a/new");
    assert.deepEqual(
      [renamed?.value, renamed?.leaseId, await etcd.get("/a/copy")],
      ["thirty", lease, undefined],
    );
  },

  async "the rename of a prefix stops at a changed key, loses none, and continues"({ ui, etcd }) {
    const counts = async () => [await etcd.count({ prefix: "/p/" }), await etcd.count({ prefix: "/q/" })];
    await ui.go("keys", { prefix: "/p/" });
    await ui.button("Rename").click();
    await ui.dialog.getByLabel("New name").fill("/p/sub/");
    await ui.shows("One of the two prefixes contains the other.");
    assert.ok(await ui.button("Rename", ui.dialog).isDisabled());
    await ui.dialog.getByLabel("New name").fill("/q/");
    await beforeTxn(ui, 2, () => etcd.put("/p/1020", "theirs"));
    await ui.button("Rename", ui.dialog).click();
    await ui.shows("Renamed 16 of 60 keys. Stopped before /q/1016", ui.dialog);
    assert.deepEqual(await counts(), [44, 16]);
    await ui.lists(groupsOf(ui), ["New: 44 keys"]);
    await beforeTxn(ui, 1, () => etcd.put("/p/late", ""));
    await ui.confirm("Rename");
    await ui.shows("Renamed 44 keys in 3 transactions. Created under the old name meanwhile: 1 key");
    await ui.page.unrouteAll();
    assert.deepEqual([await counts(), (await etcd.get("/q/1020"))?.value], [[1, 60], "theirs"]);
    await ui.button("Undo").click();
    await ui.confirm("Undo");
    assert.deepEqual(await counts(), [45, 16]);
  },

  async "a past revision shows what has been deleted, and restores it"({ ui, etcd }) {
    const { revision } = await etcd
      .txn()
      .put("/t/a", "1")
      .put("/t/b", "2")
      .put("/t/c", "3")
      .put("/t/d", "4")
      .commit();
    await etcd.txn().put("/t/a", "changed").delete("/t/b").delete("/t/c").put("/t/e", "5").commit();
    await ui.go("keys", { prefix: "/t/" });
    await ui.button("Go back in time").click();
    await ui.shows(`As it was at revision ${revision}.`);
    await ui.lists(column(ui, 2), ["/t/aChanged since", "/t/bDeleted since", "/t/cDeleted since", "/t/d"]);
    await ui.lists(column(ui, 3), ["1", "2", "3", "4"]);
    await ui.page.getByRole("treeitem", { name: "b", exact: true }).waitFor();
    assert.equal(await ui.button("New key").or(ui.button("Delete")).count(), 0);
    await ui.assertAccessible();
    await ui.button("Earlier").click();
    await ui.shows("No keys at this revision");
    await ui.button("Later").click();
    for (const name of ["a", "c"]) await select(ui, `/t/${name}`);
    await ui.button("Restore selected").click();
    await ui.lists(groupsOf(ui), ["Restore: 1 key", "Skip, changed later: 1 key"]);
    await ui.confirm("Restore");
    await ui.button("Return to the present").click();
    await ui.lists(column(ui, 3), ["changed", "3", "4", "5"]);
  },

  async "deleted keys are listed, and reached by their names"({ ui, etcd }) {
    await ui.link("Deleted").click();
    const rows = ui.card("Deleted keys").locator("td:nth-child(-n+2)");
    await ui.lists(rows, ["/t/b", "2"]);
    await etcd.delete("/t/d");
    await ui.lists(rows, ["/t/d", "4", "/t/b", "2"]);
    await ui.assertAccessible();
    await ui.button("Restore").first().click();
    await ui.confirm("Restore");
    await ui.lists(rows, ["/t/b", "2"]);
    const jump = ui.page.getByLabel("Jump to a key or prefix");
    await jump.fill("/t/b");
    await jump.press("Enter");
    await ui.page.waitForURL(/key=\/t\/b&tab=history$/);
    await jump.clear();
  },

  async "a compacted revision is explained"({ ui, etcd }) {
    const { revision } = await etcd.put("/t/f", "6");
    await etcd.raw.kv.compact({ revision });
    await etcd.delete("/t/f");
    await ui.go("keys", { prefix: "/t/", revision: "2" });
    await ui.shows("This revision has been compacted");
    await ui.button("Show the oldest revision").click();
    await ui.shows(`As it was at revision ${revision}.`);
    await ui.shows("Deleted since");
    await ui.go("keys", { prefix: "/t/", tab: "deleted" });
    await ui.lists(ui.card("Deleted keys").locator("td:first-child"), ["/t/f"]);
  },

  async "a restricted user lists and writes only what is permitted"({ ui, etcd }) {
    await etcd.auth.addUser("ann", "secret");
    await etcd.auth.addRole("team");
    await etcd.auth.grantRole("ann", "team");
    await etcd.auth.grantPermission("team", "readwrite", { prefix: "/many/" });
    await etcd.auth.grantPermission("team", "read", { key: "/t/a" });
    await ui.button("Sign out").click();
    await ui.signIn({ user: "ann", password: "secret" });
    for (const [order, first] of [
      ["recent", "/t/a"],
      ["largest", "/many/1040"],
    ] as const) {
      await ui.go("keys", { order });
      await ui.shows("1–50 of 2,011");
      await ui.lists(column(ui, 2).first(), [first]);
    }
    await ui.go("keys", { prefix: "/t/" });
    await ui.lists(column(ui, 3), ["changed"]);
    assert.ok(await ui.button("Rename").isDisabled());
    await ui.button("Copy to…").click();
    await ui.dialog.getByLabel("New name").fill("/u/");
    await ui.shows("You may not write all of these keys.");
    await ui.confirm("Copy", { "New name": "/many/t/" });
    assert.equal((await etcd.get("/many/t/a"))?.value, "changed");
  },

  async "an undo covers all of a user's permissions"({ ui, etcd }) {
    for (const prefix of ["/x/", "/y/"]) await etcd.auth.grantPermission("team", "readwrite", { prefix });
    await etcd.put("/y/moved", "v");
    await etcd.txn().delete("/y/moved").put("/x/moved", "v").commit();
    await ui.button("Sign out").click();
    await ui.signIn({ user: "ann", password: "secret" });
    await ui.button("Sign out").waitFor();
    await ui.go("keys", { prefix: "/x/", tab: "changes" });
    await ui.page.getByRole("button", { name: "Undo revision" }).click();
    await ui.lists(groupsOf(ui), ["Restore: 1 key", "Delete: 1 key"]);
    await ui.confirm("Undo");
    assert.deepEqual([await etcd.count({ prefix: "/x/" }), await etcd.count({ prefix: "/y/" })], [0, 1]);
  },
};

for (const server of ["ours", "upstream"] as const) {
  const skip = withoutChromium || (server === "upstream" && withoutUpstream("etcd"));
  test(`the list of keys in the console, with ${server}`, { skip }, async (t) => {
    const { etcd, member } = await startCluster(t, { server, size: 1, hasAuth: true }, FLAGS);
    const url = await consoleUrl(t, server, member.clientUrl);
    const ui = await ConsolePage.open(t, url);
    await ui.signIn();
    await runScenarios(t, SCENARIOS, { etcd, ui, server });
  });
}
