/** The console's cluster view while members freeze and die, with our members and upstream's. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, withoutUpstream } from "@etcd-ts/harness";
import { newLocation } from "../../fixtures/backup-calls.ts";
import { ConsolePage, startCluster, startLoopback, withoutChromium } from "./console-browser.ts";

for (const server of ["ours", "upstream"] as const) {
  const skip = withoutChromium || (server === "upstream" && withoutUpstream("etcd"));
  test(`the console follows an outage of ${server}`, { skip }, async (t) => {
    const isOurs = server === "ours";
    const { cluster, member, etcd } = await startCluster(t, { server, size: 3, hasAuth: true }, [
      "--election-timeout=2000",
      ...(isOurs ? [`--backup-url=file://${await newLocation()}`, "--backup-interval=100ms"] : []),
    ]);
    const [m2, m3] = [cluster.members[1]!, cluster.members[2]!];
    const url = isOurs
      ? member.clientUrl
      : (await startLoopback(t, [`--endpoints=${member.clientUrl}`])).link;
    const ui = await ConsolePage.open(t, url, { viewport: { width: 390, height: 800 } });
    const { page } = ui;
    const row = (name: string) => ui.card("Members").getByRole("row", { name: new RegExp(`^${name} `) });
    const tile = (name: string) => page.locator("dl > div", { has: page.getByText(name, { exact: true }) });
    const links = (text: string) => ui.card("Topology").getByRole("img", { name: text }).waitFor();
    const assertFits = async () => {
      const overflow = `[...document.querySelectorAll("main, .table")].some((e) => e.scrollWidth > e.clientWidth)`;
      assert.equal(await page.evaluate(overflow), false, page.url());
    };
    await ui.signIn();
    await ui.link("Cluster").waitFor();

    await t.test("tables fit a phone", async () => {
      await etcd.put(`/${"long".repeat(20)}/7`, "", {
        lease: await etcd.leases.grant(3000, { leaseId: "7" }),
      });
      for (const [view, text] of [
        ["space", "Largest prefixes"],
        ["leases", "Locks and elections"],
        ["cluster", "All members are up"],
      ] as const) {
        await ui.go(view);
        await ui.shows(text);
        await assertFits();
      }
    });

    await t.test("links, the backup, checksums and clients are shown as reported", async () => {
      await links("m1 – m2: connected; m1 – m3: connected; m2 – m3: connected");
      await ui.shows(isOurs ? /Up to date.*Snapshot \d+ s ago/ : "Not reported", tile("Continuous backup"));
      await ui.shows(isOurs ? /^On$/ : "Not reported", tile("Page checksums"));
      await ui.shows(isOurs ? "root@127.0.0.1" : "Not reported", ui.card("Busiest clients"));
      if (isOurs) await ui.lists(ui.card("Busiest clients").getByText("Not reported"), []);
    });

    await t.test("a compaction has no default, and names the worst choice", async () => {
      await ui.button("Compact").click();
      await ui.shows("discards all history", ui.dialog);
      assert.equal(await ui.dialog.locator("input:invalid").count(), 1);
      await ui.confirm("Cancel");
    });

    await t.test("a frozen leader is replaced, and delays no other row", async () => {
      await eventually(async () => {
        const [{ leader }, members] = [await etcd.maintenance.status(), await etcd.members.list()];
        const targetId = members.find(({ name }) => name === m3.name)!.id;
        const endpoint = members.find(({ id }) => id === leader)!.clientUrls[0];
        await etcd.raw.maintenance.moveLeader({ targetId }, { endpoint });
      });
      const timeline = ui.card("Seen since this view was opened");
      await ui.shows(/^Leader$/, row("m3"));
      process.kill(m3.pid, "SIGSTOP");
      await ui.shows("m3 does not respond", timeline);
      await ui.shows(/m[12] is the leader in term/, timeline);
      await ui.shows("Available, but degraded");
      await page.reload();
      await ui.shows("2 / 3");
      await ui.shows("No response", row("m3"));
    });

    await t.test("a refused connection is named, and its links are broken", async () => {
      await m3.end();
      await ui.shows("Connection refused", row("m3"));
      await links("m1 – m2: connected; m1 – m3: not connected; m2 – m3: not connected");
      await ui.shows("The next failure of a voter stops the cluster");
      if (!isOurs) return;
      await ui.shows("On for 2 of 3", tile("Page checksums"));
      await ui.shows("Not reported by m3", tile("Page checksums"));
      await ui.lists(tile("Continuous backup").getByText("Up to date"), []);
    });

    await t.test("without a quorum, the view opens, and the member is not called unresponsive", async () => {
      await m2.end();
      await ui.shows("No leader", row("m1"));
      await page.reload();
      await ui.shows("No quorum: writes fail");
      await ui.lists(page.locator(".top .badge"), ["No leader"]);
      await links("m1 – m2: not connected; m1 – m3: not connected; m2 – m3: unknown");
      await ui.assertAccessible();
      await assertFits();
      if (!isOurs) return;
      const newcomer = await ConsolePage.open(t, url);
      await newcomer.shows("The member is connected to 0 of its 2 peers.");
      await newcomer.page.close();
    });

    await t.test(
      "when the page's member dies, nothing looks current, and the others are linked",
      async () => {
        await member.end();
        await ui.shows("The state of the cluster is unknown");
        await ui.shows("? / 3");
        await ui.shows("Waiting for the members", ui.card("Doctor"));
        await ui.go("space");
        await ui.shows(`${isOurs ? "m1, which serves this page," : "The member"} is not responding`);
        if (!isOurs) await ui.shows("connection refused", page.getByRole("alert"));
        assert.equal(
          await page.evaluate(`getComputedStyle(document.querySelector("main")).filter`),
          "grayscale(1)",
        );
        const others = await page.getByRole("link", { name: "Open the console of" }).all();
        assert.deepEqual(
          await Promise.all(others.map((link) => link.getAttribute("href"))),
          isOurs ? [m2, m3].map(({ clientUrl }) => `${clientUrl}/console/#space`) : [],
        );
        await ui.assertNoFaults();
      },
    );
  });
}
