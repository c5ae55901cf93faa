import assert from "node:assert/strict";
import { test } from "node:test";
import { violations } from "./documents.ts";

/** The violations of a checkout whose index has `text` after a link to its only other page. */
function check(text: string, ...morePaths: string[]) {
  return violations([
    { path: "docs/README.md", text: `[Limits](reference/limits.md)\n${text}` },
    { path: "docs/reference/limits.md", text: '# HTTP/2 and `gRPC`\n## Logs\n## Logs\n<a id="x"></a>' },
    ...["packages/raft/src/log.ts", ...morePaths].map((path) => ({ path, text: "" })),
  ]);
}

test("the documents check reports a relative link to a missing file", () => {
  assert.deepEqual(check("[a](../packages/raft/) [b](https://etcd.io/x.md) `[c](x.md)`"), []);
  assert.deepEqual(check("[a](limits.md)"), ["docs/README.md:2: broken link to limits.md"]);
});

test("the documents check reports a link to a missing anchor", () => {
  for (const anchor of ["http2-and-grpc", "logs", "logs-1", "x"])
    assert.deepEqual(check(`[a](reference/limits.md#${anchor})`), []);
  assert.deepEqual(check("```sh\n# logs\n```\n[a](#logs)"), [
    "docs/README.md:5: docs/README.md has no anchor #logs",
  ]);
});

test("the documents check reports a missing path in backticks, but not a placeholder", () => {
  assert.deepEqual(check("`packages/raft/src/log.ts:append` `packages/NAME/src` `packages/*/src`"), []);
  assert.deepEqual(check("`node packages/tls/main.ts --help` `packages/raft/FORMAT.md`"), [
    "docs/README.md:2: packages/tls/main.ts does not exist",
    "docs/README.md:2: packages/raft/FORMAT.md does not exist",
  ]);
});

test("the documents check reports a page in docs/ that the index does not list", () => {
  assert.deepEqual(check("", "docs/guides/new.md", "packages/raft/README.md"), [
    "docs/guides/new.md: not listed in docs/README.md",
  ]);
});

test("the documents check reports a Chinese page whose code is not that of the English page", () => {
  const page = [
    "<!-- test: retry -->",
    "```console\n$ etcdctl put a 1   # write\nOK\n```",
    "| `no leader` | See `etcdctl` |",
    "<!-- test\nready m1\n-->",
  ].join("\n");
  const translated = (from: string, to: string) =>
    violations([
      { path: "a.md", text: page },
      { path: "a.zh.md", text: page.replace(from, to) },
    ]);
  assert.deepEqual(translated("   # write", " # 写入"), []);
  assert.deepEqual(translated("See `etcdctl`", "参见 `etcd`"), []);
  for (const [from, line] of Object.entries({ retry: 1, put: 2, OK: 2, leader: 6, m1: 7 }))
    assert.deepEqual(translated(from, "x"), [`a.zh.md:${line}: code differs from a.md:${line}`]);
  assert.deepEqual(translated("<!-- test\n", ""), ["a.zh.md: code differs from a.md:7"]);
  assert.deepEqual(translated("m1\n-->", "m1\n-->\n```sh\nls\n```"), ["a.zh.md:10: code differs from a.md"]);
  assert.deepEqual(violations([{ path: "a.zh.md", text: "" }]), ["a.zh.md: a.md does not exist"]);
});
