import assert from "node:assert/strict";
import { test } from "node:test";
import { type ByteAccount, ByteBudget } from "./byte-budget.ts";

test("a full budget evicts the account that retains most, and others continue", () => {
  const budget = new ByteBudget(100);
  const gone: string[] = [];
  const small = budget.open(() => gone.push("small"));
  const large = budget.open(() => gone.push("large"));
  large.hold(90);
  small.hold(10);
  assert.deepEqual(gone, []);
  small.hold(1);
  assert.deepEqual(gone, ["large"]);
  assert.equal(small.closed, false);
  assert.equal(budget.heldBytes, 11);
  assert.equal(budget.cutOffs, 1);
});

test("many small stalled accounts do not evict a large one that drains", () => {
  const budget = new ByteBudget(1000);
  const heavyUsers = Array.from({ length: 95 }, () => budget.open(() => {}));
  for (const heavyUser of heavyUsers) heavyUser.hold(10);
  const reader = budget.open(() => assert.fail("the reader was cut off"));
  for (let response = 0; response < 100; response++) {
    reader.hold(70);
    reader.release(70);
  }
  assert.ok(heavyUsers.filter(({ closed }) => closed).length < 5);
});

test("an account that requests more than the budget is itself evicted", () => {
  const budget = new ByteBudget(100);
  const account: ByteAccount = budget.open(() => account.close());
  account.hold(101);
  assert.equal(account.closed, true);
  assert.equal(budget.heldBytes, 0);
});

test("memory that is released after its account was closed is not counted twice", () => {
  const budget = new ByteBudget(100);
  const account = budget.open(() => {});
  account.hold(40);
  account.close();
  account.release(40);
  account.hold(7);
  assert.equal(budget.heldBytes, 0);
});

test("releasing more than was held fails an assertion", () => {
  const account = new ByteBudget(100).open(() => {});
  account.hold(1);
  assert.throws(() => account.release(2), /more bytes released than held/);
});
