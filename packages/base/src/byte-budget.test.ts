import assert from "node:assert/strict";
import { test } from "node:test";
import { ANONYMOUS_BYTES_MAX, type ByteAccount, ByteBudget, type Precedence } from "./byte-budget.ts";
import { SeededRandom } from "./random.ts";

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

function connect(budget: ByteBudget, host: string, precedence: Precedence, bytes: number): ByteAccount {
  const owner = budget.openAnonymous(host, () => {});
  if (precedence !== "anonymous") owner.promote(precedence);
  const account = budget.open(() => {}, undefined, owner);
  account.hold(bytes);
  return account;
}

test("a full budget evicts anonymous connections before an old and large client, by address", () => {
  const budget = new ByteBudget(10_000);
  const client = connect(budget, "client", "client", 5000);
  const slow = connect(budget, "slow", "anonymous", 50);
  for (let i = 0; i < 2000; i++) connect(budget, "crowd", "anonymous", 10);
  assert.ok(budget.availableBytes > 4000);
  client.hold(4000);
  assert.deepEqual([client.closed, slow.closed], [false, false]);
});

test("a client that fills the budget does not keep new connections out", () => {
  const budget = new ByteBudget(10_000);
  const client = connect(budget, "client", "client", 10_000);
  assert.deepEqual([connect(budget, "new", "anonymous", 100).closed, client.closed], [false, true]);
});

test("other members are evicted after clients, unless they hold most of the budget", () => {
  for (const peerBytes of [5000, 6000]) {
    const budget = new ByteBudget(10_000);
    const peer = connect(budget, "peer", "peer", peerBytes);
    for (let i = 0; i < 100; i++) connect(budget, "client", "client", 100);
    assert.equal(peer.closed, peerBytes > 5000);
  }
});

test("anonymous connections that hold much share a small budget, which spares a crowd that logs in", () => {
  const budget = new ByteBudget(2 ** 30);
  const crowd = Array.from({ length: 2000 }, () => connect(budget, "crowd", "anonymous", 50_000));
  for (let i = 0; i < 100; i++) connect(budget, `host ${i}`, "anonymous", 1_000_000);
  assert.ok(crowd.every(({ closed }) => !closed));
  assert.ok(budget.heldBytes < 2000 * 50_000 + 2 * ANONYMOUS_BYTES_MAX);
});

test("room for connections is made at the address that has the most, and the oldest goes first", () => {
  const budget = new ByteBudget(10_000);
  const accounts = ["a", "b", "b", "b", "c"].map((host) => connect(budget, host, "anonymous", 1));
  for (let i = 0; i < 3; i++) budget.evictSomeAnonymous();
  assert.deepEqual(
    accounts.map(({ closed }) => closed),
    [true, true, true, false, false],
  );
});

test("the sums of the budget stay exact through promotions, evictions and closes", () => {
  const budget = new ByteBudget(20_000_000);
  const random = new SeededRandom(1);
  const all: { owner: ReturnType<ByteBudget["openAnonymous"]>; account: ByteAccount }[] = [];
  const sum = (owners: typeof all) =>
    owners.flatMap(({ owner }) => [...owner.accounts]).reduce((bytes, it) => bytes + it.heldBytes, 0);
  for (let i = 0; i < 2000; i++) {
    if (i % 4 === 0) {
      const owner = budget.openAnonymous(`host ${random.below(5)}`, () => {});
      all.push({ owner, account: budget.open(() => {}, undefined, owner) });
    }
    const { owner, account } = all.at(-1 - random.below(Math.min(all.length, 30)))!;
    [
      () => account.hold(random.below(3_000_000)),
      () => account.hold(random.below(30_000)),
      () => account.release(random.below(account.heldBytes + 1)),
      () => owner.reserve(random.below(100_000)),
      () => (i % 3 === 0 ? owner.close() : owner.promote(i % 3 === 1 ? "client" : "peer")),
    ][random.below(5)]!();
    assert.equal(budget.heldBytes, sum(all));
    assert.equal(budget.anonymousBytes, sum(all.filter((it) => budget.anonymous.has(it.owner))));
    assert.equal(
      budget.excessBytes,
      [...budget.anonymous].reduce((bytes, it) => bytes + it.excessBytes, 0),
    );
    assert.ok(budget.heldBytes <= budget.bytesMax && budget.excessBytes <= ANONYMOUS_BYTES_MAX);
  }
});

test("large requests of a few connections do not cause a search among thousands for each", (t) => {
  const budget = new ByteBudget(2 ** 30);
  for (let i = 0; i < 6400; i++) connect(budget, `host ${i}`, "anonymous", 66_000);
  const searches = t.mock.method(budget.anonymous, Symbol.iterator);
  for (let i = 0; i < 1000; i++) connect(budget, `large ${i}`, "anonymous", 2_000_000);
  assert.ok(searches.mock.callCount() < 20 && budget.excessBytes <= ANONYMOUS_BYTES_MAX);
});
