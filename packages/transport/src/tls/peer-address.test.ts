import assert from "node:assert/strict";
import { test } from "node:test";
import { checkPeerAddress, type NameService } from "./peer-address.ts";

const NAMES: NameService = {
  async addressesOf(name) {
    if (name === "m1.example") return ["192.0.2.1", "2001:db8::1"];
    throw new Error(`lookup ${name}: no such host`);
  },
  async namesOf(address) {
    if (address === "192.0.2.1") return ["m1.cluster.example."];
    throw new Error("unknown");
  },
};

function check(addresses: readonly string[], names: readonly string[], remote = "192.0.2.1") {
  return checkPeerAddress({ addresses, names }, remote, NAMES);
}

test("a peer's address matches an IP SAN, a name that resolves to it, or a certificate without SANs", async () => {
  for (const matching of [
    [["192.0.2.1"], []],
    [["192.0.2.9"], ["m1.example"]],
    [[], ["elsewhere.example", "m1.example"]],
    [[], []],
  ] as const)
    assert.equal(await check(matching[0], matching[1]), undefined);
  assert.equal(await check([], ["m1.example"], "2001:db8::1"), undefined);
});

test("a wildcard matches the name that the address resolves to, at any depth", async () => {
  assert.equal(await check([], ["*.cluster.example"]), undefined);
  assert.equal(await check([], ["*.example"]), undefined);
  assert.equal(await check([], ["m1.cluster.example"]), undefined);
  assert.match((await check([], ["*.cluster.example"], "192.0.2.2")) ?? "", /does not match/);
});

test("a peer address mismatch has upstream's error text", async () => {
  assert.equal(
    await check(["192.0.2.9", "192.0.2.8"], []),
    "x509: certificate is valid for 192.0.2.9, 192.0.2.8, not 192.0.2.1",
  );
  assert.equal(
    await check([], ["m1.example"], "192.0.2.7"),
    'tls: "192.0.2.7" does not match any of DNSNames ["m1.example"]',
  );
  assert.equal(
    await check([], ["a.example", "*.b.example"]),
    'tls: "192.0.2.1" does not match any of DNSNames ["a.example" "*.b.example"] (lookup a.example: no such host)',
  );
});
