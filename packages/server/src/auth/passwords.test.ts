import assert from "node:assert/strict";
import { test } from "node:test";
import { PASSWORDS_WAITING, Passwords } from "./passwords.ts";

/** Password work that finishes when the test says so. */
class HeldWork {
  readonly responses: (() => void)[] = [];
  hasThread = true;
  concurrency = 1;

  check(password: string, storedHash: string, then: (isRight: boolean | undefined) => void): void {
    this.responses.push(() => then(this.hasThread ? storedHash === `hash of ${password}` : undefined));
  }

  hash(password: string, then: (hash: string | undefined) => void): void {
    this.responses.push(() => then(this.hasThread ? `hash of ${password}` : undefined));
  }

  respondToAll(): void {
    for (const response of this.responses.splice(0)) response();
  }
}

function caller<Result>(
  onResponse: (response: Result | undefined) => void,
  isGone = () => false,
  address = "a:1",
) {
  return { address, onResponse, isGone };
}

function newPasswords() {
  const work = new HeldWork();
  return { work, passwords: new Passwords(work) };
}

function loginsOfAnn() {
  const { work, passwords } = newPasswords();
  const results: (boolean | undefined)[] = [];
  const login = (password: string, storedHash = "hash of x") =>
    passwords.check(
      "ann",
      password,
      storedHash,
      caller((isCorrect) => results.push(isCorrect)),
    );
  return { work, results, login };
}

test("a correct password is forgotten once the queue has drained", () => {
  const { work, results, login } = loginsOfAnn();
  login("x");
  work.respondToAll();
  login("x");
  assert.deepEqual(results, [true]);
  work.respondToAll();
  assert.deepEqual(results, [true, true]);
});

test("a correct guess neither enters a full queue nor overtakes wrong ones", () => {
  const { work, results, login } = loginsOfAnn();
  for (const password of ["x", "y", "z", "x"]) login(password);
  while (results.length === 0) login("y");
  login("x");
  assert.deepEqual(results.splice(0), [undefined, undefined]);
  for (const expected of [[true], [true, false], [true, false, false, true]]) {
    work.respondToAll();
    assert.deepEqual(results, expected);
  }
});

test("checks run on all threads, and a verified password still waits for a free one", () => {
  const { work, results, login } = loginsOfAnn();
  work.concurrency = 2;
  for (const password of ["x", "y", "z", "x"]) login(password);
  assert.equal(work.responses.length, 2);
  work.responses.shift()!();
  assert.deepEqual(results, [true]);
  work.responses.shift()!();
  assert.deepEqual(results, [true, false, true]);
});

test("equal checks on several threads are computed once, and keep the others waiting", () => {
  const { work, results, login } = loginsOfAnn();
  work.concurrency = 2;
  for (const password of ["x", "x", "y"]) login(password);
  assert.equal(work.responses.length, 1);
  work.respondToAll();
  assert.deepEqual(results, [true, true]);
});

test("a wrong credential is checked each time", () => {
  const { work, passwords } = newPasswords();
  for (const _ of [1, 2]) {
    passwords.check(
      "ann",
      "y",
      "hash of x",
      caller(() => {}),
    );
    assert.equal(work.responses.length, 1);
    work.respondToAll();
  }
});

test("a password that is changed during a burst is checked against the new hash", () => {
  const { work, results, login } = loginsOfAnn();
  login("x");
  login("x", "hash of z");
  for (const _ of [1, 2]) work.respondToAll();
  assert.deepEqual(results, [true, false]);
});

test("clients that log in with the same credential at the same time share one check", () => {
  const { work, passwords } = newPasswords();
  const responses: (string | undefined)[] = [];
  const login = (name: string, password: string) =>
    passwords.check(
      "ann",
      password,
      "hash of x",
      caller((isRight) => responses.push(`${name} ${isRight}`)),
    );
  login("first", "x");
  login("second", "x");
  login("third", "y");
  assert.equal(work.responses.length, 1, "the thread gets one task at a time");
  work.respondToAll();
  work.respondToAll();
  assert.deepEqual(responses, ["first true", "second true", "third false"]);
});

test("a password is not checked after its client has disconnected", () => {
  const { work, passwords } = newPasswords();
  const gone = new Set<number>();
  const hashed: (string | undefined)[] = [];
  const hash = (i: number) =>
    passwords.hash(
      `${i}`,
      caller(
        (text) => hashed.push(text),
        () => gone.has(i),
      ),
    );
  for (const i of [1, 2, 3]) hash(i);
  gone.add(2);
  for (const _ of [1, 2]) work.respondToAll();
  assert.deepEqual(hashed, ["hash of 1", "hash of 3"]);
  assert.equal(work.responses.length, 0);
});

test("logins beyond the queue limit are rejected until others finish or disconnect", () => {
  const { work, passwords } = newPasswords();
  const [gone, rejected] = [new Set<number>(), [] as number[]];
  const login = (i: number) =>
    passwords.check(
      `user ${i}`,
      `${i}`,
      "hash of x",
      caller(
        (isRight) => isRight ?? rejected.push(i),
        () => gone.has(i),
      ),
    );
  // One more than the queue holds, since the first one is being checked.
  for (let i = 0; i <= PASSWORDS_WAITING; i++) login(i);
  login(-1);
  work.respondToAll();
  login(-2);
  assert.deepEqual(rejected.splice(0), [-1]);
  gone.add(7);
  // A disconnect is noticed within some arrivals.
  for (let i = 0; i < 40; i++) login(-10 - i);
  assert.equal(rejected.length, 39);
});

for (const [who, user, attackerOf] of [
  ["other users", "ann", (i: number) => `host${i}:1`],
  ["the same user at another address", "root", (i: number) => `host:${i}`],
] as const) {
  test(`${who} can log in while guesses at one password fill the queue`, () => {
    const { work, passwords } = newPasswords();
    const responses: (boolean | undefined)[] = [];
    const login = (name: string, password: string, address: string) =>
      passwords.check(
        name,
        password,
        "hash of x",
        caller((isRight) => responses.push(isRight), undefined, address),
      );
    for (let i = 0; i <= PASSWORDS_WAITING; i++) login("root", `${i}`, attackerOf(i));
    login(user, "x", "honest:1");
    login("root", "one more", attackerOf(0));
    for (let i = 0; i < 3; i++) work.respondToAll();
    assert.deepEqual(responses, [undefined, undefined, false, false, true]);
  });
}

test("password checks fail while no thread can be started, and succeed afterwards", () => {
  const { work, passwords } = newPasswords();
  const responses: (boolean | undefined)[] = [];
  const login = () =>
    passwords.check(
      "ann",
      "x",
      "hash of x",
      caller((isRight) => responses.push(isRight)),
    );
  work.hasThread = false;
  for (const _ of [1, 2]) login();
  for (const _ of [1, 2]) work.respondToAll();
  work.hasThread = true;
  login();
  work.respondToAll();
  assert.deepEqual(responses, [undefined, undefined, true]);
});
