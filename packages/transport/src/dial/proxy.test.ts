import assert from "node:assert/strict";
import { test } from "node:test";
import { proxyFor } from "./proxy.ts";

test("the environment selects a proxy, and the hosts that bypass it", () => {
  const HTTPS_PROXY = "http://me:p%40ss@proxy:3128";
  assert.deepEqual(proxyFor("a.org", 2379, { HTTPS_PROXY }), {
    host: "proxy",
    port: 3128,
    login: "me:p@ss",
  });
  assert.deepEqual(proxyFor("a.org", 2379, { https_proxy: "proxy" }), { host: "proxy", port: 80 });
  assert.equal(proxyFor("a.org", 2379, { HTTP_PROXY: "proxy" }), undefined);
  assert.equal(proxyFor("a.org", 2380, { HTTP_PROXY: "plain", HTTPS_PROXY }, "http")?.host, "plain");
  const direct: readonly (readonly [string, string, boolean])[] = [
    ["", "127.0.0.9", true],
    ["", "localhost", true],
    ["*", "a.org", true],
    ["b.org, a.org", "x.a.org", true],
    ["a.org", "a.org", true],
    [".a.org", "a.org", false],
    [".a.org", "x.a.org", true],
    ["a.org", "ba.org", false],
    ["a.org:2379", "a.org", true],
    ["a.org:80", "a.org", false],
    ["10.0.0.0/8", "10.1.2.3", true],
    ["10.0.0.0/8", "11.1.2.3", false],
    ["10.0.0.0/99", "10.1.2.3", false],
    ["10.1.2.3", "10.1.2.3", true],
    ["fd00::/8", "fd00::1", true],
    ["[fd00::1]:2379", "fd00::1", true],
  ];
  for (const [NO_PROXY, host, isDirect] of direct)
    assert.equal(
      proxyFor(host, 2379, { HTTPS_PROXY, NO_PROXY }) === undefined,
      isDirect,
      `${NO_PROXY} ${host}`,
    );
});
