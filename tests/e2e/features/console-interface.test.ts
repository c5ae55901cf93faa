/** The web console's accessibility, themes, languages and layouts, and outages of its member. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { AlarmAction, AlarmType } from "@etcd-ts/proto";
import { put } from "../../fixtures/retrying-calls.ts";
import { ConsolePage, startCluster, withoutChromium } from "./console-browser.ts";

const skip = withoutChromium;

test("every view passes axe: wide and light, and narrow and dark", { skip }, async (t) => {
  const { etcd, member } = await startCluster(t, { server: "ours", size: 1, hasAuth: true });
  const lease = await etcd.leases.grant(3000, { leaseId: "7" });
  for (const replicas of [1, 2]) await etcd.put("/app/a", JSON.stringify({ replicas, on: true }), { lease });
  await etcd.put("lock/7", "holder", { lease });
  await etcd.auth.addRole("app");
  await etcd.auth.grantPermission("app", "read", { prefix: "/app/" });
  await etcd.raw.maintenance.alarm({
    action: AlarmAction.ACTIVATE,
    memberId: (await etcd.members.list())[0]!.id,
    alarm: AlarmType.NOSPACE,
  });

  for (const [colorScheme, width] of [
    ["light", 1280],
    ["dark", 360],
  ] as const) {
    const ui = await ConsolePage.open(t, `${member.clientUrl}/console/`, {
      colorScheme,
      viewport: { width, height: 800 },
    });
    const check = async (text: string) => {
      await ui.shows(text);
      await ui.assertAccessible();
      const overflow = `[...document.querySelectorAll("html, main")].some((e) => e.scrollWidth > e.clientWidth)`;
      assert.equal(await ui.page.evaluate(overflow), false, ui.page.url());
    };
    await check("requires an etcd user");
    await ui.signIn();
    for (const [view, parameters, text] of [
      ["keys", { prefix: "none/" }, "No keys here"],
      ["keys", { search: "repl" }, "Complete"],
      ["keys", { key: "/app/a", tab: "history" }, "replicas"],
      ["cluster", {}, "Critical"],
      ["space", {}, "Largest prefixes"],
      ["leases", {}, "Locks and elections"],
      ["access", { user: "root", key: "k" }, "Write: allowed"],
      ["keys", { key: "/app/a" }, "replicas"],
    ] as const) {
      await ui.go(view, parameters);
      await check(text);
    }
    await ui.button("Edit").click();
    await ui.pane("Your edit").waitFor();
    await ui.button("Save").click();
    await ui.button("Save", ui.dialog).click();
    await check("database space exceeded");
    await ui.confirm("Cancel");
    await ui.go("keys");
    await ui.button("Delete").click();
    await check("Watchers see the deletion");
    await ui.assertNoFaults();
  }
});

test("the keyboard reaches keys and dialogs, and language and theme persist", { skip }, async (t) => {
  const { etcd, member } = await startCluster(t, { server: "ours", size: 1, hasAuth: false });
  await etcd.txn().put("a/1", "first").put("a/2", "second").put("b", "").commit();
  const ui = await ConsolePage.open(t, `${member.clientUrl}/console/`, { locale: "zh-CN" });
  const { page } = ui;
  const rows = page.getByRole("treeitem");
  const press = async (...keys: string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await ui.lists(rows, ["a/ 2", "b"]);
  await press("/", "ArrowDown", "ArrowRight");
  await ui.lists(rows, ["a/ 2", "1", "2", "b"]);
  await press("ArrowDown", "ArrowDown", "Enter");
  await ui.lists(ui.pane("值"), ["second"]);
  await ui.button("删除").press("Enter");
  await ui.shows("1 个键", ui.dialog);
  await press("Escape");
  await ui.lists(page.locator(":focus"), ["删除"]);
  assert.equal(await page.locator("html").getAttribute("lang"), "zh-CN");

  const background = () => page.evaluate("getComputedStyle(document.body).backgroundColor");
  const light = await background();
  await ui.button("English").click();
  await ui.button("Switch between light and dark").click();
  await page.reload();
  await ui.lists(ui.pane("Value"), ["second"]);
  assert.notEqual(await background(), light);
  await ui.assertNoFaults();
});

test("the page reports a lost quorum and a dead member, keeps an edit, and recovers", { skip }, async (t) => {
  const { cluster, member } = await startCluster(t, { server: "ours", size: 2, hasAuth: false }, [
    "--election-timeout=2000",
  ]);
  const other = cluster.members[1]!;
  await put(member, "key", "before");
  const ui = await ConsolePage.open(t, `${member.clientUrl}/console/#cluster`);
  await ui.shows("2 / 2");
  await other.end();
  await ui.shows("m1 has no leader; m2 refuses connections");
  await ui.page.reload();
  await ui.shows("Unreachable", ui.page.getByRole("row", { name: /^m2/ }));
  await ui.assertAccessible();
  await ui.go("access");
  await ui.shows("Waiting for a leader");
  await ui.go("keys", { key: "key" });
  await ui.shows("m1, which serves this page, has no leader");
  await ui.lists(ui.pane("Value"), ["before"]);
  await ui.button("Edit").click();
  await ui.pane("Your edit").fill("unsaved");

  await member.end();
  await ui.shows("m1, which serves this page, is not responding");
  await ui.assertAccessible();
  await cluster.start();
  await put(other, "key", "after");
  await ui.shows("Connected");
  await ui.shows("Changed by someone else");
  await ui.lists(ui.pane("Your edit"), ["unsaved"]);
  await ui.button("Cancel").click();
  await ui.lists(ui.pane("Value"), ["after"]);
  await ui.lists(ui.page.getByRole("alert"), []);
  await ui.assertNoFaults();
});
