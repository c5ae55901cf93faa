import assert from "node:assert/strict";
import { test } from "node:test";
import { PeerClient } from "./peer-client.ts";

test("a member whose address leads nowhere cannot be reached, and nothing else happens", async () => {
  const client = new PeerClient({ tlsOptions: () => ({}), localAddress: undefined, dialTimeoutMs: 2000 });
  const urls = ["http://127.0.0.1:99999", "http://a%zz:1", "http://[1:2]:5", "http://a\x01b:1", "x", ""];
  for (const scheme of ["http", "https"]) urls.push(`${scheme}://:1`, `${scheme}://ü<\u{1f600}:65536`);
  for (const url of [...urls, "unix://a<b", "unixs://"]) {
    assert.equal((await client.request(url, { path: "/raft/probing", timeoutMs: 2000 })).ok, false, url);
    await new Promise<void>((resolve) => {
      client
        .open(url, "GET", "/raft/stream", {})
        .on("error", () => resolve())
        .end();
    });
  }
  client.close();
});
