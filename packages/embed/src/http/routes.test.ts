import assert from "node:assert/strict";
import { test } from "node:test";
import { cleanPath, parseTarget, Routes, serveRequest } from "@etcd-ts/http";
import { FakeExchange, type FakeRequest } from "@etcd-ts/http/testing";
import { type AccessRules, enforceAccessRules } from "./access.ts";

function serve(request: FakeRequest): FakeExchange {
  const routes = new Routes();
  routes.add("/version", (exchange) => exchange.respond(200, [], "exact"));
  routes.add("/v3/", (exchange, { path }) => exchange.respond(200, [], `subtree ${path}`));
  const exchange = new FakeExchange(request);
  const url = parseTarget(exchange.target);
  if (url !== undefined) routes.serve(exchange, url);
  return exchange;
}

test("an exact route matches with a query or an escape, and matches no similar path", () => {
  assert.equal(serve({ target: "/version" }).body, "exact");
  assert.equal(serve({ target: "/version?x=1" }).body, "exact");
  assert.equal(serve({ target: "/v%65rsion" }).body, "exact");
  assert.equal(serve({ target: "http://somewhere/version" }).body, "exact");
  for (const target of ["/version/", "/Version", "/", "/nothing"])
    assert.equal(serve({ target }).status, 404);
});

test("a subtree route matches its root and descendants, and redirects if the slash is missing", () => {
  assert.equal(serve({ target: "/v3/kv/range" }).body, "subtree /v3/kv/range");
  assert.equal(serve({ target: "/v3/" }).body, "subtree /v3/");
  const redirected = serve({ target: "/v3?a=b" });
  assert.deepEqual([redirected.status, redirected.headers.Location], [307, "/v3/?a=b"]);
});

test("a non-canonical path is redirected; only a GET gets a body", () => {
  const got = serve({ target: "//version" });
  assert.equal(got.status, 307);
  assert.equal(got.body, '<a href="/version">Temporary Redirect</a>.\n\n');
  const posted = serve({ method: "POST", target: "/v3/../version" });
  assert.deepEqual([posted.headers.Location, posted.body], ["/version", ""]);
});

test("paths are canonicalized", () => {
  const cases = { "/": "/", "//a": "/a", "/a/./b": "/a/b", "/a/../../b/": "/b/", "/a//": "/a/" };
  for (const [path, clean] of Object.entries(cases)) assert.equal(cleanPath(path), clean);
});

test("a path or query that is too long is rejected before it is decoded", () => {
  for (const target of [`/${"%41".repeat(100_000)}`, `/health?${"a&".repeat(100_000)}`]) {
    const exchange = new FakeExchange({ target });
    serveRequest(exchange, new Routes());
    assert.equal(exchange.status, 414);
  }
});

test("a request target with an invalid percent escape is rejected", () => {
  assert.equal(parseTarget("/a%zz"), undefined);
  assert.equal(parseTarget("/a%"), undefined);
});

const OPEN = { origins: ["*"], hosts: ["*"] };

function pass(rules: Omit<AccessRules, "certificatesAreUsers">, request: FakeRequest, areUsers = false) {
  const exchange = new FakeExchange(request);
  const all = { ...rules, certificatesAreUsers: () => areUsers };
  const url = enforceAccessRules(all, exchange, parseTarget(exchange.target)!);
  return { exchange, path: url?.path };
}

test("/v3beta/ is rewritten to /v3/", () => {
  assert.equal(pass(OPEN, { target: "/v3beta/kv/put" }).path, "/v3/kv/put");
  assert.equal(pass(OPEN, { target: "/v3beta" }).path, "/v3beta");
});

test("a host that is not listed is rejected in plain text, and not checked over TLS", () => {
  const rules = { origins: ["*"], hosts: ["good.example", "::1"] };
  assert.equal(pass(rules, { host: "good.example:80" }).path, "/");
  assert.equal(pass(rules, { host: "[::1]:80" }).path, "/");
  assert.equal(pass(rules, { host: "GOOD.example", tls: true }).path, "/");
  const { exchange, path } = pass(rules, { host: "GOOD.example" });
  assert.deepEqual([path, exchange.status], [undefined, 421]);
  assert.match(exchange.body, /--host-whitelist "GOOD.example"/);
  assert.deepEqual(exchange.extraHeaders, []);
});

test("an empty host whitelist allows no host", () => {
  assert.equal(pass({ origins: ["*"], hosts: [] }, {}).exchange.status, 421);
});

test("a certificate that names a user is rejected at the gateway, and only there", () => {
  const status = (target: string, commonName: string, areUsers: boolean) =>
    pass(OPEN, { target, commonName, tls: true }, areUsers).exchange.status;
  assert.equal(status("/v3/kv/range", "root", true), 400);
  assert.equal(status("/v3beta/kv/range", "root", true), 400);
  assert.equal(status("/health", "root", true), 0);
  assert.equal(status("/v3/kv/range", "", true), 0);
  assert.equal(status("/v3/kv/range", "root", false), 0);
});

test("CORS allows all, listed or no origins, and OPTIONS is served for every path", () => {
  const origin = (origins: string[], headers: Record<string, string>) =>
    pass({ origins, hosts: ["*"] }, { headers }).exchange.extraHeaders.at(-1)?.[1];
  assert.equal(origin(["*"], {}), "*");
  assert.equal(origin(["http://a:1"], { Origin: "http://a:1" }), "http://a:1");
  assert.equal(origin(["http://a:1"], { Origin: "http://a" }), undefined);
  assert.equal(origin(["http://a:1"], {}), undefined);
  const { exchange, path } = pass(OPEN, { method: "OPTIONS", target: "/nothing" });
  assert.deepEqual([path, exchange.status, exchange.body], [undefined, 200, ""]);
});
