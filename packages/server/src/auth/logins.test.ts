import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { JwtTokens } from "./jwt-tokens.ts";
import { defaultLogins, Logins, TOKEN_BYTES, TOKENS_AWAITED } from "./logins.ts";

test("forged tokens cannot evict clients that have just logged in", () => {
  const logins = defaultLogins(new SeededRandom(1));
  const ended: number[] = [];
  const wait = (index: number) => logins.wait(index, 7000, () => ended.push(index));
  for (let i = 0; i < TOKENS_AWAITED; i++) assert.equal(wait(1_000_000 + i), true);
  assert.equal(wait(2_000_000), false);
  assert.equal(wait(5), true);
  assert.deepEqual(ended, [1_000_000 + TOKENS_AWAITED - 1]);
  logins.onApplied(5);
  assert.deepEqual(ended.slice(1), [5]);
});

test("an oversized token is never verified, and each call's invalid one only once", (t) => {
  const tokens = new JwtTokens({
    signMethod: "HS256",
    publicKey: undefined,
    privateKey: Buffer.from("key"),
    ttlSeconds: 60,
  });
  const read = t.mock.method(tokens, "read");
  const ports = { secrets: new SeededRandom(1), wallMs: () => 0, takesCertificates: false };
  const logins = new Logins({ kind: "jwt", tokens }, ports);
  const calls = ["a".repeat(TOKEN_BYTES + 1), "a.b.c", "d.e.f"].map((token) => ({ token }));
  for (const call of [...calls, ...calls]) assert.equal(logins.find(call.token, 1, 1, 0, call), undefined);
  assert.equal(read.mock.callCount(), 2);
  const user = "u".repeat(10_000);
  assert.deepEqual(logins.find(tokens.issue(user, 1, 0)!, 1, 1, 0), { user, authRevision: 1 });
});
