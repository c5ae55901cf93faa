import assert from "node:assert/strict";
import { test } from "node:test";
import { matchesHost, normalizeAddress } from "./names.ts";

/**
 * For each name in a certificate, the hosts in `HOSTS` that it matches. Recorded from Go's
 * crypto/x509.
 */
const MATCHING: Readonly<Record<string, readonly string[]>> = {
  "api.example.com": ["api.example.com", "API.EXAMPLE.COM", "api.example.com."],
  "API.Example.com": ["api.example.com", "API.EXAMPLE.COM", "api.example.com."],
  "api.example.com.": ["api.example.com."],
  "*.example.com": [
    "api.example.com",
    "API.EXAMPLE.COM",
    "api.example.com.",
    "*.example.com",
    "_api.example.com",
    "api-.example.com",
  ],
  "*.example.com.": [],
  "a*.example.com": [],
  "*i.example.com": [],
  "api.*.com": [],
  "*": ["*"],
  "*.com": ["example.com"],
  "*.*.com": [],
  "-api.example.com": ["-api.example.com"],
  "127.0.0.1": [],
  "": [],
  ".": [],
  "bücher.example": ["bücher.example"],
};

const HOSTS = [
  "api.example.com",
  "API.EXAMPLE.COM",
  "api.example.com.",
  "x.api.example.com",
  "example.com",
  "*.example.com",
  "*",
  "com",
  "_api.example.com",
  "-api.example.com",
  "api-.example.com",
  "127.0.0.1",
  "",
  ".",
  "bücher.example",
  "BÜCHER.example",
];

test("DNS names are compared by whole labels", () => {
  for (const [name, matching] of Object.entries(MATCHING)) {
    const found = HOSTS.filter((host) => matchesHost({ names: [name], addresses: [] }, host));
    assert.deepEqual(found, matching, name);
  }
});

test("an IP address matches only IP SANs, in any notation", () => {
  const certificate = { names: ["10.0.0.1"], addresses: ["127.0.0.1", "::1"] };
  for (const host of ["127.0.0.1", "[127.0.0.1]", "::ffff:127.0.0.1", "::1", "[::1]", "0:0:0:0:0:0:0:1"])
    assert.ok(matchesHost(certificate, host), host);
  for (const host of ["10.0.0.1", "127.0.0.01", "127.1", "::1%lo", "127.0.0.1."])
    assert.ok(!matchesHost(certificate, host), host);
  assert.equal(normalizeAddress("2001:DB8:0:0::1"), "2001:db8::1");
});
