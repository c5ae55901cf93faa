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

test("make-mirror does not use the source's token for the destination", async () => {
  const given = { "auth-jwt-token": "secret", "dest-user": "name:password" };
  const flags = { ...defaultsOf({ ...GLOBAL_FLAGS, ...MIRROR_FLAGS }), ...given };
  const source = new Session<typeof flags>({ args: [], flags, given: new Set(), behindDashes: undefined });
  const destination = destinationOf(source);
  assert.deepEqual(await destination.credentials(), { user: "name", password: "password" });
  assert.equal((await destination.connect(["localhost:1"])).token, undefined);
  destination.close();
});
