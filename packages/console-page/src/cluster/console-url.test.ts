import assert from "node:assert/strict";
import { test } from "node:test";
import { consoleUrl } from "./console-url.ts";

test("a link to another console is HTTP or HTTPS, has no credentials, and keeps encryption", () => {
  const from = (protocol: string, ...urls: string[]) => consoleUrl(urls, { protocol, hash: "#keys" });
  for (const url of [
    "javascript:alert(1)",
    "data:text/html,x",
    "unix:///run/x",
    "//a",
    "blob:http://a/b",
    "",
  ])
    assert.equal(from("http:", url), undefined, url);
  assert.equal(from("http:", "unix://x", "http://u:p@a:1/b?c"), "http://a:1/console/#keys");
  assert.equal(from("https:", "http://a:1"), undefined);
  assert.equal(from("https:", "http://a:1", "https://a:2"), "https://a:2/console/#keys");
});
