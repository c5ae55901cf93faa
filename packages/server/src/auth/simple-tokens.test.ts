import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import {
  indexOfToken,
  newTokenLetters,
  SIMPLE_TOKENS,
  SimpleTokens,
  simpleTokenAt,
} from "./simple-tokens.ts";

test("a simple token's TTL restarts at each use", () => {
  const tokens = new SimpleTokens(300);
  tokens.add("x.1", "ann", 0);
  assert.equal(tokens.userOf("x.1", 299_999), "ann");
  assert.equal(tokens.userOf("x.1", 599_998), "ann");
  assert.equal(tokens.userOf("x.1", 899_998), undefined);
});

test("expired tokens are removed, whichever tokens were used since", () => {
  const tokens = new SimpleTokens(1);
  tokens.add("x.1", "ann", 0);
  tokens.add("x.2", "ann", 0);
  tokens.userOf("x.1", 500);
  tokens.expire(1000);
  assert.equal(tokens.size, 1);
  assert.equal(tokens.userOf("x.1", 1000), "ann");
});

test("invalidating one user's tokens keeps those of others", () => {
  const tokens = new SimpleTokens(300);
  tokens.add("x.1", "ann", 0);
  tokens.add("x.2", "bob", 0);
  tokens.endUser("ann");
  assert.equal(tokens.userOf("x.1", 1), undefined);
  assert.equal(tokens.userOf("x.2", 1), "bob");
});

test("the least recently used token is evicted at the limit", () => {
  const tokens = new SimpleTokens(300);
  for (let i = 0; i < SIMPLE_TOKENS; i++) tokens.add(`x.${i}`, "ann", 0);
  tokens.userOf("x.0", 5000);
  tokens.add("y.1", "ann", 5000);
  assert.equal(tokens.size, SIMPLE_TOKENS);
  assert.equal(tokens.userOf("x.0", 5000), "ann");
  assert.equal(tokens.userOf("x.1", 5000), undefined);
});

test("a simple token contains the index of the entry that created it", () => {
  assert.match(newTokenLetters(new SeededRandom(1)), /^[a-zA-Z]{16}$/);
  // Members of 3.7.1 end the token that the entry 43 makes with 42.
  assert.equal(simpleTokenAt(43, "AbCdEfGhIjKlMnOp"), "AbCdEfGhIjKlMnOp.42");
  assert.equal(indexOfToken("AbCdEfGhIjKlMnOp.42"), 43);
  for (const text of ["", "abc", "abc.", "abc.x", "a.b.1", "abc.-1", `x.${"9".repeat(40)}`])
    assert.equal(indexOfToken(text), undefined, text);
});
