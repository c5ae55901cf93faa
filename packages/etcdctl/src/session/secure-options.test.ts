import assert from "node:assert/strict";
import { test } from "node:test";
import type { FlagValues } from "./secure-options.ts";
import { type FlagPrefix, secureOptions, tlsOptions } from "./secure-options.ts";

function serverName(insecureDiscovery: boolean, prefix: FlagPrefix): string | undefined {
  const session = {
    invocation: { given: new Set() },
    text: (flag: string) => (flag === "discovery-srv" ? "example.com" : ""),
    isSet: (flag: string) => flag === "insecure-discovery" && insecureDiscovery,
  };
  return tlsOptions(secureOptions(session as unknown as FlagValues, prefix)).servername;
}

test("with secure discovery, the discovered servers need a certificate for the domain", () => {
  assert.equal(serverName(false, ""), "example.com");
  assert.equal(serverName(true, ""), undefined);
  assert.equal(serverName(false, "dest-"), undefined);
});
