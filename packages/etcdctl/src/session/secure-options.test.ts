import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultsOf } from "@etcd-ts/command-line";
import { destinationOf, MIRROR_FLAGS } from "../commands/make-mirror.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { secureOptions, tlsOptions } from "./secure-options.ts";
import { Session } from "./session.ts";

test("with secure discovery, the discovered servers need a certificate for the domain", () => {
  const defaults = { ...defaultsOf({ ...GLOBAL_FLAGS, ...MIRROR_FLAGS }), "discovery-srv": "example.com" };
  const sessionOf = (insecure: boolean) => {
    const flags = { ...defaults, "insecure-discovery": insecure };
    return new Session<typeof defaults>({ args: [], flags, given: new Set(), behindDashes: undefined });
  };
  const serverName = (session: Session) => tlsOptions(secureOptions(session)).servername;
  assert.equal(serverName(sessionOf(false)), "example.com");
  assert.equal(serverName(sessionOf(true)), undefined);
  assert.equal(serverName(destinationOf(sessionOf(false))), undefined);
});
