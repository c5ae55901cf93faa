/**
 * What the web console does, in Chromium. Our members serve it with `--console`, and upstream's are
 * reached through `etcdctl console`. `--long` runs every combination of the setup.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import type { Transaction } from "@etcd-ts/client";
import { eventually, withoutUpstream } from "@etcd-ts/harness";
import { AlarmAction, AlarmType } from "@etcd-ts/proto";
import {
  ConsolePage,
  consoleUrl,
  runScenarios,
  type Setup,
  startCluster,
  withoutChromium,
} from "./console-browser.ts";

type Scene = Awaited<ReturnType<typeof startCluster>> & Setup & { ui: ConsolePage };

const SETUPS: Setup[] = process.env.ETCD_TS_LONG
  ? (["ours", "upstream"] as const).flatMap((server) =>
      [1, 3].flatMap((size) => [false, true].map((hasAuth) => ({ server, size, hasAuth }))),
    )
  : [
      { server: "ours", size: 1, hasAuth: false },
      { server: "ours", size: 3, hasAuth: true },
      { server: "upstream", size: 3, hasAuth: true },
    ];

/** A ConfigMap with the name `settings` and the data `mode: fast`. */
const CONFIG_MAP = Buffer.from(
  "k8s\0\n\x0f\n\x02v1\x12\tConfigMap\x12\x1a\n\n\n\x08settings\x12\x0c\n\x04mode\x12\x04fast",
);

const SCENARIOS: Record<string, (scene: Scene) => Promise<void>> = {
  async "the tree has counts and pages, and follows the URL and what is typed"({ ui, etcd }) {
    await ui.shows("No keys here");
    for (const hundreds of [1, 2, 3]) {
      let txn: Transaction<string, unknown[]> = etcd.txn();
      for (let i = 0; i < 100; i++)
        txn = txn.put(`/app/jobs/${100 * hundreds + i}`, i === 7 ? "a Needle" : "hay");
      await txn.commit();
    }
    await etcd.txn().put("/app/name", "shop").put("/app/needles/1", "").put("top", "").commit();
    const rows = ui.page.getByRole("treeitem");
    await ui.lists(rows, ["/app/ 302", "top"]);
    await rows.first().click();
    await ui.lists(rows, ["/app/ 302", "jobs/ 300", "name", "needles/ 1", "top"]);
    await rows.nth(1).click();
    await rows.getByText("Next…").click();
    await rows.getByText("250", { exact: true }).click();
    await ui.lists(ui.pane("Value"), ["hay"]);
    assert.match(ui.page.url(), /#keys\?key=\/app\/jobs\/250$/);
    await ui.page.reload();
    await ui.lists(ui.page.getByRole("treeitem", { selected: true }), ["250"]);

    const jump = ui.page.getByLabel("Jump to a key or prefix");
    await jump.fill("/app/n");
    await ui.lists(rows, ["name", "needles/ 1"]);
    await jump.fill("/app/name");
    await jump.press("Enter");
    await ui.lists(ui.pane("Value"), ["shop"]);
    await jump.clear();
  },

  async "a search finds keys and values, shows them as they come, and can be stopped"({ ui }) {
    const matches = ui.page.getByRole("listitem").getByRole("link");
    await ui.go("keys", { prefix: "/app/" });
    await ui.page.getByLabel("Search in this prefix").fill("needle");
    await ui.button("Search").click();
    await ui.shows("Complete");
    await ui.lists(matches, ["/app/jobs/107", "/app/jobs/207", "/app/jobs/307", "/app/needles/1"]);
    await ui.page.getByLabel("Include values").uncheck();
    await ui.button("Search").click();
    await ui.lists(matches, ["/app/needles/1"]);

    // The second page of the search never arrives.
    await ui.page.route("**/kv/range", (route) =>
      route.request().postDataJSON().key === btoa("/app/jobs/107\0") ? undefined : route.continue(),
    );
    await ui.go("keys", { prefix: "/app/", search: "needle" });
    await ui.lists(matches, ["/app/jobs/107"]);
    await ui.button("Stop").click();
    await ui.shows("Stopped");
    await ui.page.unrouteAll();
  },

  async "keys are created, exported, and deleted only as previewed"({ ui, etcd }) {
    await ui.go("keys", { prefix: "/new/" });
    await ui.button("New key").click();
    await ui.dialog.getByLabel("Key", { exact: true }).fill("/app/name");
    await ui.button("Create", ui.dialog).click();
    await ui.shows("This key already exists.");
    await ui.confirm("Create", { Key: "/new/a", Value: "ä" });
    assert.equal((await etcd.get("/new/a"))?.value, "ä");
    assert.equal((await etcd.get("/app/name"))?.value, "shop");

    await etcd.bytes().put("/new/b", Uint8Array.of(0xff));
    await ui.go("keys", { prefix: "/new/" });
    await ui.button("Export").click();
    await ui.shows("2 keys", ui.dialog);
    assert.equal(
      String(await ui.download(() => ui.confirm("Export"))),
      '{"key":"/new/a","value":"ä"}\n{"key":"/new/b","value":{"base64":"/w=="}}\n',
    );

    await ui.button("Delete").click();
    await ui.shows("2 keys", ui.dialog);
    // A key is written between the confirmation and its transaction.
    await ui.page.route(
      "**/kv/txn",
      async (route) => {
        await etcd.put("/new/c", "");
        await route.continue();
      },
      { times: 1 },
    );
    await ui.button("Delete", ui.dialog).click();
    await ui.shows("nothing was deleted");
    assert.equal(await etcd.count({ prefix: "/new/" }), 3);
    await ui.shows("3 keys", ui.dialog);
    await ui.confirm("Delete");
    assert.deepEqual([await etcd.count({ prefix: "/new/" }), await etcd.count()], [0, 303]);
  },

  async "a deletion is undone, except for later changes and lost leases"({ ui, etcd }) {
    const [lease, lost] = [await etcd.leases.grant(3000), await etcd.leases.grant(3000)];
    for (const name of ["again", "newer", "plain"]) await etcd.put(`/undo/${name}`, "old");
    await etcd.put("/undo/leased", "old", { lease });
    await etcd.put("/undo/lost", "old", { lease: lost });
    await ui.go("keys", { prefix: "/undo/" });
    await ui.button("Delete").click();
    await ui.confirm("Delete");
    for (const name of ["again", "newer"]) await etcd.put(`/undo/${name}`, "new");
    await etcd.delete("/undo/again");
    await etcd.leases.revoke(lost);
    await ui.button("Undo").click();
    await ui.lists(ui.dialog.locator(".preview"), [
      "Restore: 2 keys /undo/leased /undo/plain",
      "Skip, changed later: 2 keys /undo/again /undo/newer",
      "Skip, lease is gone: 1 key /undo/lost",
    ]);
    await ui.assertAccessible();
    await ui.confirm("Undo");
    await ui.shows("Reverted 2 keys, skipped 3");
    assert.equal((await etcd.get("/undo/newer"))?.value, "new");
    assert.equal(await etcd.count({ prefix: "/undo/" }), 3);

    await ui.go("keys", { key: "/undo/leased" });
    await ui.lists(ui.pane("Value"), ["old"]);
    await ui.button("Delete").click();
    await ui.confirm("Delete");
    await ui.button("Undo").click();
    await ui.confirm("Undo");
    assert.equal((await etcd.get("/undo/leased"))?.leaseId, lease.leaseId);
    await etcd.leases.revoke(lease);
    for (const name of ["newer", "plain"]) await etcd.delete(`/undo/${name}`);
  },

  async "a value is shown as JSON, YAML, text, hex or a Kubernetes object"({ ui, etcd }) {
    await etcd.put("json", '{"id":9007199254740993}');
    await etcd.bytes().put("map", CONFIG_MAP);
    await ui.go("keys", { key: "json" });
    await ui.lists(ui.pane("Value"), ['{ "id": 9007199254740993 }']);
    for (const [format, text] of [
      ["YAML", "id: 9007199254740993"],
      ["Text", '{"id":9007199254740993}'],
      ["Hex", "7b 22 69 64 22 3a 39 30"],
    ] as const) {
      await ui.link(format).click();
      await ui.shows(text, ui.pane("Value"));
    }
    await ui.go("keys", { key: "map" });
    await ui.lists(ui.pane("Value"), [
      "apiVersion: v1 kind: ConfigMap metadata: name: settings data: mode: fast",
    ]);
  },

  async "a value is live, an edit is guarded, and history is compared and restored"({ ui, etcd }) {
    const lease = await etcd.leases.grant(3000);
    const put = async (value: string) => `Revision ${(await etcd.put("color", value, { lease })).revision}`;
    const red = await put("red");
    await ui.go("keys", { key: "color" });
    await ui.lists(ui.pane("Value"), ["red"]);
    const green = await put("green");
    await ui.lists(ui.pane("Value"), ["green"]);
    const timer = ui.page.getByRole("timer");
    const first = await timer.innerText();
    await eventually(async () => assert.ok((await timer.innerText()) < first));

    await ui.button("Edit").click();
    await ui.pane("Your edit").fill("mine");
    await ui.shows("mine", ui.pane("Your edit"));
    const theirs = await put("theirs");
    await ui.button("Save").click();
    await ui.confirm("Save");
    await ui.lists(ui.pane(theirs), ["theirs"]);
    await ui.lists(ui.pane("Your edit"), ["mine"]);
    assert.equal((await etcd.get("color"))?.value, "theirs");
    await ui.button("Overwrite").click();
    await ui.confirm("Overwrite");
    await ui.lists(ui.pane("Value"), ["mine"]);
    const saved = await etcd.get("color");
    assert.deepEqual([saved?.value, saved?.leaseId], ["mine", lease.leaseId]);

    await ui.link("History").click();
    await ui.page.getByRole("link", { name: `${green} ` }).click();
    await ui.lists(ui.pane(red), ["red"]);
    await ui.lists(ui.pane(green), ["green"]);
    await ui.button("Restore").click();
    await ui.confirm("Restore");
    assert.equal((await etcd.get("color"))?.value, "green");
    await ui.lists(ui.pane("Value"), ["green"]);
    await etcd.leases.revoke(lease);
    await ui.shows("This key was deleted");
  },

  async "space is shown by prefix"({ ui }) {
    await ui.go("space");
    await ui.link("/app/").click();
    await ui.page.getByRole("row", { name: /^\/app\/jobs\/ 300 [\d.]+ kB/ }).waitFor();
  },

  async "a lock has a holder and waiters, and passes on when its lease is revoked"({ ui, etcd }) {
    // The larger ID comes first, so that the order of the keys is the wrong one.
    for (const id of [0xbbn, 0xaan])
      await etcd.put(`report/${id.toString(16)}`, "", {
        lease: await etcd.leases.grant(3000, { leaseId: id.toString(16) }),
      });
    await ui.go("leases");
    const claims = ui.card("Locks and elections").getByRole("cell");
    await ui.lists(claims, ["bb", "aa"]);
    await ui.button("Revoke", ui.card("Leases").getByRole("row", { name: /^bb/ })).click();
    await ui.shows("This deletes 1 key.", ui.dialog);
    await ui.confirm("Revoke");
    await ui.lists(claims, ["aa", "–"]);
  },

  async "users and roles are managed, and a permission is explained"({ ui, etcd }) {
    await ui.go("access");
    await ui.button("Add role").click();
    await ui.confirm("Add role", { Name: "editor" });
    await ui.button("Grant permission").click();
    await ui.dialog.getByLabel("Access").selectOption("Write");
    await ui.confirm("Grant permission", { Prefix: "/app/" });
    await ui.button("Add user").click();
    await ui.confirm("Add user", { Name: "ann", Password: "a", "Confirm password": "a" });
    const ann = ui.card("Users").getByRole("row", { name: /^ann/ });
    await ui.button("Grant role", ann).click();
    await ui.dialog.getByLabel("Role").selectOption("editor");
    await ui.confirm("Grant role");
    assert.deepEqual(await etcd.auth.permissionsOf("editor"), [
      { access: "write", range: { prefix: "/app/" } },
    ]);

    await ui.page.getByLabel("User", { exact: true }).fill("ann");
    await ui.page.getByLabel("Key", { exact: true }).fill("/app/name");
    await ui.button("Check").click();
    await ui.lists(ui.page.getByRole("listitem"), [
      "Read: denied no role of ann permits it",
      "Write: allowed through role editor (prefix /app/)",
    ]);
    await ui.button("Revoke editor from ann").click();
    await ui.confirm("Revoke");
    await ui.shows("Write: denied");
    await ui.button("Delete user ann").click();
    await ui.confirm("Delete");
    assert.ok(!(await etcd.auth.users()).includes("ann"));
  },

  async "a password must be entered twice, or declined explicitly"({ ui, etcd }) {
    const field = (label: string) => ui.dialog.getByLabel(label, { exact: true });
    async function mistype(verb: string): Promise<void> {
      await field("Password").fill("one");
      await field("Confirm password").fill("other");
      await ui.button(verb, ui.dialog).click();
      await ui.shows("The passwords do not match.", ui.dialog);
    }
    await ui.go("access");
    await ui.button("Add user").click();
    await field("Name").fill("bob");
    await field("Name").press("Enter");
    assert.equal(await ui.dialog.locator("input:invalid").count(), 2);
    await mistype("Add user");
    assert.ok(!(await etcd.auth.users()).includes("bob"));
    await field("No password").check();
    await ui.shows("only with a client certificate", ui.dialog);
    await ui.confirm("Add user");
    await ui.button("Change the password of bob").click();
    await mistype("Change");
    await ui.confirm("Cancel");
    await etcd.auth.deleteUser("bob");
  },

  async "the cluster view has members, plots, alarms and findings"({ ui, etcd, size }) {
    await ui.go("cluster");
    await ui.shows(`${size} / ${size}`);
    await ui.page
      .getByRole("row", { name: /Leader 3\.7\.\d+ (etcd-ts \S+ )?0 [\d.]+ [kM]B \/ 2\.15 GB/ })
      .waitFor();
    await eventually(async () => {
      await etcd.put("load", "");
      for (const plot of ["Requests per second", "Request latency, p99", "Disk latency, p99"])
        assert.match(
          String(await ui.card(plot).getByRole("img").getAttribute("aria-label")),
          /^\w+: peak [0.]*[1-9]/,
        );
    });
    const memberId = (await etcd.maintenance.status()).header!.memberId;
    await etcd.raw.maintenance.alarm({ action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.NOSPACE });
    await ui.shows("NOSPACE", ui.card("Doctor"));
    await ui.button("Disarm").click();
    await ui.confirm("Disarm");
    assert.deepEqual(await etcd.maintenance.alarms(), []);
  },

  async "maintenance states its consequence, and acts on the chosen member"({ ui, etcd, cluster, size }) {
    const last = cluster.members.at(-1)!;
    const row = (name: string) => ui.card("Members").getByRole("row", { name: new RegExp(`^${name} `) });
    const { revision } = await etcd.put("load", "");
    await ui.button("Compact").click();
    await ui.shows("discarded for good", ui.dialog);
    await ui.confirm("Compact", { Revision: String(revision) });
    await assert.rejects(etcd.get("load", { revision: revision - 1 }), { reason: "compacted" });

    await ui.button("Defragment", row(last.name)).click();
    await ui.shows("frees about", ui.dialog);
    await ui.confirm("Defragment");
    for (const member of cluster.members) {
      const count = `backend_defrag_duration_seconds_count ${Number(member === last)}\n`;
      await eventually(async () => assert.ok((await member.metrics()).includes(count), member.name));
    }

    await ui.button("Download snapshot").click();
    await ui.shows("password hashes", ui.dialog);
    const file = await ui.download(() => ui.confirm("Download snapshot"));
    assert.deepEqual(file.subarray(-32), createHash("sha256").update(file.subarray(0, -32)).digest());
    assert.ok(file.includes("/app/jobs/399"));

    // Twice, so that at least one request goes to another member than the console's.
    for (let i = 0; size > 1 && i < 2; i++) {
      const { leader } = await etcd.maintenance.status();
      const target = (await etcd.members.list()).find(({ id }) => id !== leader)!;
      await ui.button("Make leader", row(target.name)).click();
      await ui.shows("Writes pause briefly", ui.dialog);
      await ui.confirm("Make leader");
      await row(target.name).getByText("Leader", { exact: true }).waitFor();
      await eventually(async () => assert.equal((await etcd.maintenance.status()).leader, target.id));
    }
  },

  async "values that were left are no longer watched"({ member }) {
    await eventually(async () =>
      assert.match(await member.metrics(), /^etcd_debugging_mvcc_watcher_total 0$/m),
    );
  },
};

for (const setup of SETUPS) {
  const { server, size, hasAuth } = setup;
  const skip = withoutChromium || (server === "upstream" && withoutUpstream("etcd"));
  test(`the console works with ${server}, ${size} members, auth ${hasAuth ? "on" : "off"}`, {
    skip,
  }, async (t) => {
    const started = await startCluster(t, setup);
    const { clientUrl } = started.member;
    const url = await consoleUrl(t, server, clientUrl);
    const ui = await ConsolePage.open(t, url);
    if (hasAuth) await ui.signIn();
    await runScenarios(t, SCENARIOS, { ...started, ...setup, ui });
  });
}
