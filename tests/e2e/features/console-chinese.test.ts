/** The doctor's findings and the errors, in the console's second language. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutUpstream } from "@etcd-ts/harness";
import { ConsolePage, consoleUrl, ROOT_USER, startCluster, withoutChromium } from "./console-browser.ts";

for (const server of ["ours", "upstream"] as const) {
  const skip = withoutChromium || (server === "upstream" && withoutUpstream("etcd"));
  test(`${server}: findings and errors are in Chinese, and an error keeps its original`, {
    skip,
  }, async (t) => {
    const { etcd, member } = await startCluster(t, { server, size: 1, hasAuth: true });
    await etcd.raw.cluster.memberAdd({ peerUrls: ["http://127.0.0.1:1"], isLearner: true });
    const url = await consoleUrl(t, server, member.clientUrl);
    const ui = await ConsolePage.open(t, url, { locale: "zh-CN" });
    const { page } = ui;
    async function signIn(password: string) {
      await page.getByLabel("用户", { exact: true }).fill(ROOT_USER.user);
      await page.getByLabel("密码").fill(password);
      await ui.button("登录").click();
    }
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
    await ui.assertNoFaults();
  });
}
