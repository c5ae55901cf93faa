import assert from "node:assert/strict";
import { test } from "node:test";
import { channelTo, splitEndpoint } from "./endpoint.ts";

test("an endpoint is an address, a URL of which only the address is used, or a Unix socket", () => {
  const parts: Readonly<Record<string, string>> = {
    "10.0.0.1:2379": "http 10.0.0.1:2379",
    " 10.0.0.1:2379/": "http 10.0.0.1:2379",
    "HTTPS://user@[::1]:2379/path?query": "https [::1]:2379",
    "unix:///run/etcd": "unix /run/etcd",
    "unixs:etcd": "unixs etcd",
  };
  for (const [endpoint, split] of Object.entries(parts))
    assert.equal(splitEndpoint(endpoint, false).join(" "), split);
});

test("an endpoint without a port gets no default port", async () => {
  const faults: Readonly<Record<string, RegExp>> = {
    "": /missing address/,
    localhost: /address localhost: missing port in address/,
    "::1:2379": /too many colons/,
    "localhost:etcd": /unknown port/,
    "localhost:70000": /address 70000: invalid port/,
  };
  for (const [endpoint, text] of Object.entries(faults)) {
    const channel = channelTo(endpoint);
    await assert.rejects(channel.unary("/a/b", Buffer.alloc(0), { timeoutMs: 50 }), text);
    channel.close();
  }
});
