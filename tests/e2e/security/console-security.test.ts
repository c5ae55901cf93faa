/** The web console against hostile data, restricted users, foreign pages and forged requests. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { createClient, type Transaction } from "@etcd-ts/client";
import { CertificateDirectory, Cluster, eventually, Member, ours } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { listen, PUT, send } from "../../fixtures/console-requests.ts";
import { ConsolePage, startCluster, startLoopback, withoutChromium } from "../features/console-browser.ts";

const skip = withoutChromium;
const SINGLE = { server: "ours", size: 1, hasAuth: false } as const;
const MARKUP = `<img src=x onerror=alert(1)><script>alert(2)</script>"'&amp;`;
const bytes = (text: string) => Buffer.from(text, "latin1");

test("hostile keys and values are shown, never run, and saved byte for byte", { skip }, async (t) => {
  const { etcd, member } = await startCluster(t, SINGLE);
  const store = etcd.bytes();
  const everyByte = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
  const cases: [key: Buffer, shownAs: string, value: Buffer, isText: boolean][] = [
    [bytes(MARKUP.replace("/", "")), MARKUP.replace("/", ""), bytes(MARKUP), true],
    [
      bytes("a\0\x1b[2J\r\n\\ "),
      "a\\x00\\x1b[2J\\x0d\\x0a\\\\\\x20",
      Buffer.from("\ufeffa\r\nb\rc\x1b\u2028\u202e \n"),
      true,
    ],
    [
      Buffer.from("b\u202e键%41&#+?"),
      "b\\xe2\\x80\\xae键%41&#+?",
      bytes('{"__proto__":1, "a":1e999,"a":2}'),
      true,
    ],
    [bytes("c\xff\xc0\x80\xed\xa0\x80"), "c\\xff\\xc0\\x80\\xed\\xa0\\x80", everyByte, false],
    [bytes("javascript:alert(3)"), "javascript:alert(3)", bytes("k8s\0\xff\xff\xff"), false],
    [bytes("large binary"), "large binary", Buffer.alloc(2 ** 20, everyByte), false],
    [bytes("large text"), "large text", Buffer.alloc(2 ** 20, MARKUP), true],
  ];
  for (const [key, , value] of cases) await store.put(key, value);
  await store.put("z".repeat(2 ** 20), bytes("long key"));
  const ui = await ConsolePage.open(t, `${member.clientUrl}/console/`);
  const rows = ui.page.getByRole("treeitem");
  await ui.lists(rows, [...cases.map(([, shownAs]) => shownAs), `${"z".repeat(300)}…`]);

  for (const [i, [key, shownAs, value, isText]] of cases.entries()) {
    await rows.nth(i).click();
    await ui.lists(ui.page.getByRole("heading", { level: 1 }), [shownAs]);
    await ui.pane("Value").waitFor();
    if (i === 0) await ui.lists(ui.pane("Value"), [MARKUP]);
    const isJson = value[0] === 0x7b;
    if (isJson) await ui.go("keys", { key: shownAs, format: "text" });
    await ui.button("Edit").click();
    await ui.pane("Your edit").press("Control+End");
    await ui.page.keyboard.insertText(isText ? "!" : " 21");
    await ui.shows(isText ? /!$/ : / 21$/, ui.pane("Your edit"));
    await ui.button("Save").click();
    await ui.confirm(isJson ? "Save anyway" : "Save");
    await ui.pane("Value").waitFor();
    assert.ok(Buffer.concat([value, bytes("!")]).equals((await store.get(key))!.value), shownAs);
  }
  await rows.last().click();
  await ui.lists(ui.pane("Value"), ["long key"]);
  assert.equal(await etcd.count(), cases.length + 1);

  await etcd.auth.addUser(MARKUP, "p");
  await etcd.auth.addRole(MARKUP);
  await etcd.put(`${MARKUP}/7`, MARKUP, { lease: await etcd.leases.grant(3000, { leaseId: "7" }) });
  for (const view of ["keys", "space", "leases", "access"]) {
    await ui.go(view, { search: "<script>", user: MARKUP, key: view === "access" ? MARKUP : "" });
    await ui.shows("<script>alert(2)", ui.page.getByRole("region"));
  }
  assert.equal(await ui.page.locator("#app script, main img").count(), 0);
  await ui.assertNoFaults();

  // If markup did get into the page, the policy would stop it.
  await assert.rejects(ui.page.evaluate(`document.body.innerHTML = "<b>"`), /TrustedHTML/);
  const { port, server } = await listen(t, (_, response) => response.end());
  server.on("request", () => assert.fail("the page has reached another origin"));
  await assert.rejects(ui.page.evaluate(`fetch("http://127.0.0.1:${port}", { mode: "no-cors" })`), /Failed/);
});

test("a restricted user receives nothing about other keys, not even a count", { skip }, async (t) => {
  const { etcd, member } = await startCluster(t, { ...SINGLE, hasAuth: true });
  let txn: Transaction<string, unknown[]> = etcd
    .txn()
    .put("/team/a/1", "x")
    .put("/team/a/2", "x")
    .put("/team/c/1", "x");
  for (let i = 0; i < 40; i++) txn = txn.put(`/team/b/hidden${i}`, "x hidden").put(`hidden/${i}`, "x");
  await txn.commit();
  await etcd.auth.addRole("team");
  await etcd.auth.grantPermission("team", "readwrite", { prefix: "/team/a/" });
  await etcd.auth.grantPermission("team", "read", { key: "/team/c/1" });
  await etcd.auth.addUser("ann", "a");
  await etcd.auth.grantRole("ann", "team");

  const ui = await ConsolePage.open(t, `${member.clientUrl}/console/`);
  const ranges: Promise<{ count?: string; kvs?: { key: string }[] }>[] = [];
  ui.page.on("requestfinished", (sent) => {
    if (sent.url().endsWith("/kv/range"))
      ranges.push(
        sent
          .response()
          .then((response) => response!.json())
          .catch(() => ({})),
      );
  });
  await ui.signIn({ user: "ann", password: "wrong" });
  await ui.shows("authentication failed");
  await ui.signIn({ user: "ann", password: "a" });
  const rows = ui.page.getByRole("treeitem");
  await ui.lists(rows, ["/team/ 3"]);
  await ui.lists(ui.page.getByRole("navigation", { name: "Views" }).getByRole("link"), ["Keys", "Access"]);
  await ui.go("keys", { prefix: "/team/", search: "x" });
  await ui.shows("Matches: 3");
  await ui.lists(rows, ["/team/ 3", "a/ 2", "c/ 1"]);
  await ui.go("keys", { key: "/team/b/hidden1" });
  await ui.shows("You may not read this key");
  await ui.go("keys", { key: "/team/c/1" });
  assert.ok(await ui.button("Edit").isDisabled());
  await ui.go("space");
  await ui.shows("needs the root role");
  await ui.go("access");
  await ui.lists(ui.page.getByRole("rowheader"), ["ann", "team"]);
  await ui.go("keys");
  await ui.button("Delete").click();
  await ui.confirm("Delete");
  assert.equal(await etcd.count(), 81);
  const received = await Promise.all(ranges);
  assert.equal(Math.max(...received.map(({ count = 0 }) => Number(count))), 2);
  assert.ok(received.every(({ kvs = [] }) => kvs.every(({ key }) => !atob(key).includes("hidden"))));

  // The member enforces it, whatever the page asks.
  const authorization = await ui.page.evaluate<string>("sessionStorage.token");
  const everything = JSON.stringify({ key: "AA==", range_end: "AA==", count_only: true });
  for (const path of ["kv/range", "maintenance/snapshot", "auth/user/list", "usage/prefixes"]) {
    const body = path === "kv/range" ? everything : '{"limit":1}';
    const { text } = await send(member.clientUrl, `/console/api/v3/${path}`, { authorization }, body);
    assert.match(text, /permission denied/, path);
  }

  await etcd.auth.grantPermission("team", "read", { prefix: "hidden/3" });
  await etcd.auth.revokePermission("team", { key: "/team/c/1" });
  await ui.lists(rows, ["hidden/ 11"]);
  await ui.button("Sign out").click();
  await ui.button("Sign in").waitFor();
  await ui.assertNoFaults();
});

test("only the browser that opened the link first can use etcdctl console", { skip }, async (t) => {
  const { etcd, member } = await startCluster(t, { ...SINGLE, hasAuth: true });
  const { link, etcdctl } = await startLoopback(t, [`--endpoints=${member.clientUrl}`, "--user=root:secret"]);
  const { origin, port, hash } = new URL(link);
  const token = hash.slice("#token=".length);
  const put = async (headers: Record<string, string>) =>
    (await send(origin, "/console/api/v3/kv/put", headers, PUT)).status;
  assert.deepEqual([await put({}), await put({ "console-secret": token })], [401, 401]);

  const ui = await ConsolePage.open(t, link);
  await ui.shows("No keys here");
  assert.equal(ui.page.url(), `${origin}/console/`);
  await (await ConsolePage.open(t, link)).shows("This link has expired");

  // Even with the secret, and in the same browser.
  const secret = { "console-secret": await ui.page.evaluate<string>("localStorage.secret") };
  const foreign = await listen(t, (_, response) =>
    response.setHeader("content-type", "text/html").end("<body>"),
  );
  const page = await ui.page.context().newPage();
  for (const host of ["evil.test", "127.0.0.1"]) {
    await page.goto(`http://${host}:${foreign.port}/`);
    const attempt = (init: object) =>
      page.evaluate(`fetch("${origin}/console/api/v3/kv/put", ${JSON.stringify({ method: "POST", body: PUT, ...init })})
        .then((response) => response.type, () => "blocked")`);
    assert.deepEqual(
      [await attempt({ headers: secret }), await attempt({ mode: "no-cors" })],
      ["blocked", "blocked"],
    );
    await page.evaluate(`new Promise((onload) =>
      document.body.append(Object.assign(document.createElement("iframe"), { src: "${origin}/console/", onload })))`);
    assert.equal(await page.frameLocator("iframe").locator("#app").count(), 0);
  }
  assert.equal((await page.goto(`http://rebound.test:${port}/console/`))?.status(), 421);
  assert.equal(await put({ ...secret, host: `rebound.test:${port}` }), 421);
  assert.equal(await put({ ...secret, origin: "null" }), 403);
  assert.equal(await etcd.count(), 0);
  assert.equal(await put(secret), 200);

  const target = { ...secret, "grpc-metadata-member": `http://127.0.0.1:${foreign.port}` };
  assert.match((await send(origin, "/console/api/metrics", target)).text, /does not relay/);
  // Further requests on a stream have no flow control, so a watch takes few, and others take none.
  for (const [path, request, count] of [
    ["watch", { create_request: { key: btoa("a") } }, 600],
    ["lease/keepalive", { ID: 1 }, 2],
  ] as const) {
    const body = `${JSON.stringify(request)}\n`.repeat(count);
    assert.match((await send(origin, `/console/api/v3/${path}`, secret, body)).text, /no more requests/);
  }
  assert.equal((await etcdctl.stop("SIGINT")).code, 0);
  await ui.shows("not responding");
});

test("etcdctl console acts as the user in its certificate", { skip }, async (t) => {
  const directory = new CertificateDirectory();
  const authority = new TestAuthority("test");
  const ca = directory.write("ca", authority.cert);
  const files = (name: string) => {
    const { cert, key } = authority.issue({ commonNames: [name], names: ["127.0.0.1"], usage: "both" });
    return [directory.write(`${name}.pem`, cert), directory.write(`${name}.key`, key)];
  };
  const [cert, key] = files("root");
  const flags = [`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`, "--client-cert-auth"];
  const member = await Member.create({
    program: ours("etcd"),
    clientScheme: "https",
    flags: [...flags, "--election-timeout=10000"],
  });
  t.after(() => member.dispose().finally(() => directory.remove()));
  await member.start();
  const tls = { ca: authority.cert, cert: readFileSync(cert!), key: readFileSync(key!) };
  const etcd = createClient({ endpoints: member.clientUrl, tls, timeoutMs: 120_000 });
  t.after(() => etcd.close());
  await etcd.txn().put("mine", "").put("other", "").commit();
  for (const name of ["root", "ann"]) {
    await etcd.auth.addUser(name, null);
    await etcd.auth.addRole(name);
    await etcd.auth.grantRole(name, name);
  }
  await etcd.auth.grantPermission("ann", "read", { key: "mine" });
  await etcd.auth.enable();

  const [annCert, annKey] = files("ann");
  const { link } = await startLoopback(t, [
    `--endpoints=${member.clientUrl}`,
    `--cacert=${ca}`,
    `--cert=${annCert}`,
    `--key=${annKey}`,
  ]);
  const ui = await ConsolePage.open(t, link);
  await ui.shows("ann");
  await ui.lists(ui.page.getByRole("treeitem"), ["mine"]);
});

test("members serve the console over TLS, and reach each other with the peers' CA", { skip }, async (t) => {
  const directory = new CertificateDirectory();
  const authority = new TestAuthority("test");
  const { cert, key } = authority.issue({ names: ["127.0.0.1"], usage: "both" });
  const files = { "cert-file": cert, "key-file": key, "peer-trusted-ca-file": authority.cert };
  const flags = Object.entries(files).map(([name, text]) => `--${name}=${directory.write(name, text)}`);
  flags.push("--console", "--enable-grpc-gateway=false", "--election-timeout=3000");
  const cluster = await Cluster.create(2, { program: ours("etcd"), clientScheme: "https", flags });
  t.after(() => cluster.dispose().finally(() => directory.remove()));
  await cluster.start();
  const { clientUrl } = cluster.members[0]!;
  const ui = await ConsolePage.open(t, `${clientUrl}/console/#cluster`, { ignoreHTTPSErrors: true });
  await ui.shows("2 / 2");
  await ui.go("keys", { key: "k" });
  await ui.shows("This key does not exist");
  const etcd = createClient({ endpoints: clientUrl, tls: { ca: authority.cert } });
  t.after(() => etcd.close());
  await eventually(() => etcd.put("k", "live"));
  await ui.lists(ui.pane("Value"), ["live"]);
  await ui.assertNoFaults();
});

test("a member without --console neither serves nor loads it", async (t) => {
  const directory = new CertificateDirectory();
  t.after(() => directory.remove());
  for (const flags of [[], ["--console"]]) {
    const trace = directory.pathOf("trace");
    // With -D, the member stays the child of this process.
    const wrapper = ["strace", "-D", "-f", "--seccomp-bpf", "-e", "trace=openat", "-o", trace];
    const member = await Member.startIn(t, { program: ours("etcd"), flags, wrapper });
    assert.equal((await send(member.clientUrl, "/console/")).status, flags.length > 0 ? 200 : 404);
    await member.stop();
    assert.equal(readFileSync(trace, "utf8").includes("dist/bin/console"), flags.length > 0);
  }
});
