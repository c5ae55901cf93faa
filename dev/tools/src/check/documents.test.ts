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
