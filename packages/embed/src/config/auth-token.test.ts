import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { readAuthToken } from "./auth-token.ts";

const file = import.meta.filename;

test("token types and their options are validated like upstream's", () => {
  const unsupported: readonly (readonly [string, string])[] = [
    ["nothing", "auth: invalid auth options"],
    ["jwt", "auth: invalid auth options"],
    ["jwt,sign-method=RS256", "auth: missing key data"],
    ["jwt,sign-method=RS256,priv-key", "auth: invalid auth options"],
    ["jwt,sign-method=HS256,priv-key=/missing", "auth: invalid auth options"],
    [`jwt,sign-method=nothing,pub-key=${file}`, "auth: invalid auth options"],
    [`jwt,sign-method=Ed25519,pub-key=${file}`, "auth: invalid auth options"],
    [`jwt,sign-method=HS256,priv-key=${file},ttl=soon`, "auth: invalid auth options"],
    [`jwt,sign-method=HS256,pub-key=${file}`, "auth: missing key data"],
    [`jwt,sign-method=RS256,pub-key=${file}`, "invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key"],
  ];
  for (const [text, message] of unsupported)
    assert.throws(() => readAuthToken(text, 300, SILENT_LOGGER), { message }, text);
  const taken: readonly (readonly [string, string])[] = [
    ["", "none"],
    ["simple", "simple"],
    [`jwt,sign-method=HS256,priv-key=${file},ttl=90s,colour=red`, "jwt"],
  ];
  for (const [text, kind] of taken) assert.equal(readAuthToken(text, 300, SILENT_LOGGER).kind, kind, text);
});
