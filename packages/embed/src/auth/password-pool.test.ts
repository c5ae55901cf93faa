import assert from "node:assert/strict";
import { test } from "node:test";
import { PasswordPool } from "./password-pool.ts";

const COST = 4;
/** The beginning of a hash with this cost. */
const PREFIX = "$2a$04$";

test("the password pool hashes and verifies a password", async () => {
  const thread = new PasswordPool({
    cost: COST,
    beforeResult: () => {},
    onFailure: (error) => assert.fail(error),
  });
  try {
    const hash = await new Promise<string>((resolve) =>
      thread.hash("secret", (hash) => resolve(String(hash))),
    );
    assert.ok(hash.startsWith(PREFIX), hash);
    const check = (password: string, storedHash: string) =>
      new Promise<boolean | undefined>((resolve) => thread.check(password, storedHash, resolve));
    const responses = [check("secret", hash), check("Secret", hash), check("secret", "no hash")];
    assert.deepEqual(await Promise.all(responses), [true, false, false]);
  } finally {
    await thread.stop();
  }
});
