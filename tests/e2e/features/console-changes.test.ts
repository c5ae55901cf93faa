/** The web console's feed of changes, Undo, the history of deleted keys, JSON, and Chinese. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutUpstream } from "@etcd-ts/harness";
import {
  ConsolePage,
  consoleUrl,
  ROOT_USER,
  runScenarios,
  startCluster,
  withoutChromium,
} from "./console-browser.ts";

type Scene = Pick<Awaited<ReturnType<typeof startCluster>>, "etcd"> & { ui: ConsolePage };

const changesOf = (ui: ConsolePage) => ui.card("Recent changes").locator(".change");

const SCENARIOS: Record<string, (scene: Scene) => Promise<void>> = {
  async "the feed has past and live changes, compares them, and undoes a rename"({ ui, etcd }) {
    await etcd.put("/feed/a", '{"port":1}');
    await etcd.put("/other", "");
    await ui.go("keys", { prefix: "/feed/", tab: "changes" });
    await ui.lists(changesOf(ui), ['Created /feed/a {"port":1}']);
    const { revision } = await etcd.put("/feed/a", '{"port":2}');
    const feed = ui.card("Recent changes");
    await ui.lists(feed.locator("del, ins"), ["1", "2", '{"port":1}']);
    assert.equal(await feed.getByText(/^\d\d:\d\d:\d\d$/).count(), 1);
    const link = await ui.link(`Revision ${revision}`).getAttribute("href");
    assert.equal(link, `#keys?prefix=/feed/&revision=${revision}`);

    await feed.getByRole("button", { expanded: false }).first().click();
    await ui.lists(ui.pane(`Revision ${revision}`), ['{ "port": 2 }']);
    await ui.shows("Paused", feed);
    await ui.assertAccessible();
    const rename = await etcd.txn().delete("/feed/a").put("/moved", '{"port":2}').commit();
    await ui.button("Resume").click();
    await ui.button(`Undo revision ${rename.revision}`).click();
    await ui.lists(ui.dialog.locator(".preview"), ["Restore: 1 key /feed/a", "Delete: 1 key /moved"]);
    await ui.confirm("Undo");
    assert.deepEqual(
      [(await etcd.get("/feed/a"))?.value, await etcd.get("/moved")],
      ['{"port":2}', undefined],
    );

    await ui.button(`Undo revision ${revision}`).click();
    await ui.shows("There is nothing to undo.", ui.dialog);
    await ui.lists(ui.dialog.locator(".preview"), ["Skip, changed later: 1 key /feed/a"]);
    await ui.confirm("Cancel");
  },

  async "the feed marks what was compacted during a pause"({ ui, etcd }) {
    await ui.lists(changesOf(ui).locator(".badge"), ["Created", "Deleted", "Changed", "Created"]);
    await ui.button("Pause").click();
    await ui.shows("Paused");
    const lost = (await etcd.put("/feed/lost", "")).revision;
    await etcd.raw.kv.compact({ revision: (await etcd.put("/other", "")).revision });
    await etcd.put("/feed/b", "kept");
    await ui.button("Resume").click();
    await ui.shows(`Changes in revisions ${lost} to ${lost} may be missing. They were compacted.`);
    await ui.lists(changesOf(ui).first(), ["Created /feed/b kept"]);
  },

  async "the history of a deleted key reaches across its deletions"({ ui, etcd }) {
    for (const values of [["first"], ["second", "third"]]) {
      for (const value of values) await etcd.put("gone", value);
      await etcd.delete("gone");
      await etcd.put("/other", "");
    }
    await ui.go("keys", { key: "gone", tab: "history" });
    const versions = ui.page.getByRole("navigation", { name: "Versions" }).getByRole("link");
    await ui.lists(ui.page.locator(".cm-content"), ["second", "third"]);
    assert.deepEqual(
      (await versions.allInnerTexts()).map((text) => /Deleted/.test(text)),
      [true, false, true],
    );
    await versions.last().click();
    await ui.lists(ui.page.locator(".cm-content"), ["first"]);
    await ui.button("Restore").click();
    await ui.confirm("Restore");
    assert.equal((await etcd.get("gone"))?.value, "first");
    await ui.button("Undo").click();
    await ui.confirm("Undo");
    assert.equal(await etcd.get("gone"), undefined);
  },

  async "an undo warns of Kubernetes objects that are being deleted or encrypted"({ ui, etcd }) {
    await etcd.put("/registry/a", '{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}}');
    await etcd.put("/registry/b", "k8s:enc:aescbc:v1:key1:");
    const { revision } = await etcd.deleteRange({ prefix: "/registry/" });
    await ui.go("keys", { prefix: "/registry/", tab: "changes" });
    await ui.button(`Undo revision ${revision}`).first().click();
    await ui.shows("with a deletionTimestamp: 1 key (/registry/a)", ui.dialog);
    await ui.shows("may have a deletionTimestamp: 1 key (/registry/b)", ui.dialog);
    await ui.confirm("Cancel");
  },

  async "JSON is edited indented, saved in its style, and broken only on request"({ ui, etcd }) {
    const stored = '{"id":9007199254740993,"port":1}\n';
    const value = async () => (await etcd.get("json"))?.value;
    await etcd.put("json", stored);
    await ui.go("keys", { key: "json" });
    await ui.button("Edit").click();
    await ui.lists(ui.pane("Your edit"), ['{ "id": 9007199254740993, "port": 1 }']);
    for (const key of ["Control+End", "ArrowUp", "End", "0"]) await ui.pane("Your edit").press(key);
    await ui.shows("10", ui.pane("Your edit"));
    await ui.page.keyboard.press("Control+s");
    await ui.lists(ui.dialog.locator(".cm-changedLine"), ['"port": 1', '"port": 10']);
    await ui.assertAccessible();
    assert.equal(await value(), stored);
    await ui.page.keyboard.press("Control+s");
    await ui.shows(/^Saved/, ui.page.locator(".toast"));
    assert.equal(await value(), stored.replace(":1}", ":10}"));
    await ui.button("Undo").click();
    await ui.confirm("Undo");
    assert.equal(await value(), stored);

    await ui.lists(ui.pane("Value"), ['{ "id": 9007199254740993, "port": 1 }']);
    await ui.button("Edit").click();
    await ui.pane("Your edit").fill('{"port" 1}');
    await ui.shows("Invalid JSON: line 1, column 9");
    await ui.button("Save").click();
    await ui.pane("To be saved").waitFor();
    await ui.page.keyboard.press("Control+s");
    assert.equal(await value(), stored);
    await ui.confirm("Save anyway");
    assert.equal(await value(), '{"port" 1}');
  },

  async "a user follows and undoes only what their roles permit"({ ui, etcd }) {
    await etcd.auth.addUser("ann", "secret");
    await etcd.auth.addRole("team");
    await etcd.auth.grantRole("ann", "team");
    await etcd.auth.grantPermission("team", "readwrite", { prefix: "/team/a/" });
    await etcd.auth.grantPermission("team", "read", { prefix: "/team/c/" });
    for (const name of ["a", "b"]) await etcd.put(`/team/${name}/1`, name);
    await ui.button("Sign out").click();
    await ui.signIn({ user: "ann", password: "secret" });
    await ui.go("keys", { prefix: "/team/", tab: "changes" });
    await ui.lists(changesOf(ui), ["Created /team/a/1 a"]);
    await etcd.put("/team/c/1", "c");
    await ui.lists(changesOf(ui), ["Created /team/c/1 c", "Created /team/a/1 a"]);
    await ui.page.getByRole("button", { name: "Undo revision" }).click();
    await ui.confirm("Undo");
    await ui.lists(changesOf(ui).first(), ["Deleted /team/a/1 a"]);
  },

  async "findings and errors are in Chinese, and an error keeps its original"({ ui, etcd }) {
    const { page } = ui;
    async function signIn(password: string) {
      await page.getByLabel("用户", { exact: true }).fill(ROOT_USER.user);
      await page.getByLabel("密码").fill(password);
      await ui.button("登录").click();
    }
    await etcd.raw.cluster.memberAdd({ peerUrls: ["http://127.0.0.1:1"], isLearner: true });
    await ui.button("中文").click();
    await ui.button("退出").click();
    await signIn("wrong");
    await ui.lists(page.getByRole("alert"), [
      "用户名或密码错误。 etcdserver: authentication failed, invalid user ID or password",
    ]);
    await signIn(ROOT_USER.password);
    await page.getByRole("link", { name: "集群" }).click();

    const card = ui.card("诊断");
    await ui.shows("它已被添加到集群，但从未启动过。", card);
    await ui.shows(/# 在它的主机上运行：\s+systemctl start etcd/, card);
    await card.locator("summary").click();
    await ui.shows("没有成员报告持续备份", card);
    await ui.button("English").click();
    await ui.shows("It was added, but has never started.");
    assert.doesNotMatch(await ui.card("Doctor").innerText(), /\p{Script=Han}/u);
  },
};

for (const server of ["ours", "upstream"] as const) {
  const skip = withoutChromium || (server === "upstream" && withoutUpstream("etcd"));
  test(`changes in the console, with ${server}`, { skip }, async (t) => {
    const { etcd, member } = await startCluster(t, { server, size: 1, hasAuth: true });
    const url = await consoleUrl(t, server, member.clientUrl);
    const ui = await ConsolePage.open(t, url);
    await ui.signIn();
    await runScenarios(t, SCENARIOS, { etcd, ui });
  });
}
