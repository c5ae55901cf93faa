/**
 * Runs the whole HTTP/2 conformance suite `h2spec`, including its strict cases, on the client port:
 * over plain text and over TLS. The program is built with Go if that is installed, or named by
 * H2SPEC.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours, scratch } from "@etcd-ts/harness";

const MODULE = "github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible";
/** How long a case waits for a response. Only a failing case waits that long. */
const TIMEOUT_SECONDS = "10";

const directory = scratch();

const program = process.env.H2SPEC || built();

/** Returns undefined if Go is not installed. */
function built(): string | undefined {
  const { error, status, stderr } = spawnSync("go", ["install", MODULE], {
    env: { ...process.env, GOBIN: directory },
    encoding: "utf8",
  });
  if (error !== undefined) return undefined;
  assert.equal(status, 0, stderr);
  return join(directory, "h2spec");
}

for (const scheme of ["http", "https"] as const) {
  const skip = program === undefined && "Go is not here to build h2spec (H2SPEC=PATH names it)";
  test(`HTTP/2 conforms to its specification: ${scheme}`, { skip }, async () => {
    const tls = scheme === "https";
    // Some cases need to know the limit of concurrent streams.
    const flags = ["--max-concurrent-streams=100", ...(tls ? ["--auto-tls"] : [])];
    const member = await Member.create({ program: ours("etcd"), clientScheme: scheme, flags });
    try {
      await member.start();
      const { port } = new URL(member.clientUrl);
      const options = ["--strict", "--timeout", TIMEOUT_SECONDS, "--port", port];
      const { stdout } = spawnSync(program as string, [...options, ...(tls ? ["--tls", "--insecure"] : [])], {
        encoding: "utf8",
      });
      assert.match(stdout, /^(\d+) tests, \1 passed, 0 skipped, 0 failed$/m, stdout);
    } finally {
      await member.dispose();
    }
  });
}
