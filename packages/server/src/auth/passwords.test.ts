import assert from "node:assert/strict";
import { test } from "node:test";
import { PASSWORDS_OF_A_USER, PASSWORDS_WAITING, Passwords } from "./passwords.ts";

/** Password work that finishes when the test says so. */
class HeldWork {
  readonly answers: (() => void)[] = [];
  hasThread = true;

  check(password: string, storedHash: string, then: (isRight: boolean | undefined) => void): void {
    this.answers.push(() => then(this.hasThread ? storedHash === `hash of ${password}` : undefined));
  }

  hash(password: string, then: (hash: string | undefined) => void): void {
    this.answers.push(() => then(this.hasThread ? `hash of ${password}` : undefined));
  }

  answerAll(): void {
    for (const answer of this.answers.splice(0)) answer();
  }
}

function asker<Answer>(onAnswer: (answer: Answer | undefined) => void, isGone = () => false) {
  return { onAnswer, isGone };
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
      asker((isCorrect) => results.push(isCorrect)),
    );
  return { work, results, login };
}

test("a correct password is forgotten once the queue has drained", () => {
  const { work, results, login } = loginsOfAnn();
  login("x");
  work.answerAll();
  login("x");
  assert.deepEqual(results, [true]);
  work.answerAll();
  assert.deepEqual(results, [true, true]);
});

test("a correct guess neither enters a full queue nor overtakes wrong ones", () => {
  const { work, results, login } = loginsOfAnn();
  for (const password of ["x", "y", "z", "x"]) login(password);
  while (login("y"));
  assert.equal(login("x"), false);
  for (const expected of [[true], [true, false], [true, false, false, true]]) {
    work.answerAll();
    assert.deepEqual(results, expected);
  }
});

test("a wrong credential is checked each time", () => {
  const { work, passwords } = newPasswords();
  for (const _ of [1, 2]) {
    passwords.check(
      "ann",
      "y",
      "hash of x",
      asker(() => {}),
    );
    assert.equal(work.answers.length, 1);
    work.answerAll();
  }
});

test("a password that is changed during a burst is checked against the new hash", () => {
  const { work, results, login } = loginsOfAnn();
  login("x");
  login("x", "hash of z");
  for (const _ of [1, 2]) work.answerAll();
  assert.deepEqual(results, [true, false]);
});

test("clients that log in with the same credential at the same time share one check", () => {
  const { work, passwords } = newPasswords();
  const answers: (string | undefined)[] = [];
  const login = (name: string, password: string) =>
    passwords.check(
      "ann",
      password,
      "hash of x",
      asker((isRight) => answers.push(`${name} ${isRight}`)),
    );
  login("first", "x");
  login("second", "x");
  login("third", "y");
  assert.equal(work.answers.length, 1, "the thread gets one task at a time");
  work.answerAll();
  work.answerAll();
  assert.deepEqual(answers, ["first true", "second true", "third false"]);
});

test("a password is not looked at when its client is gone", () => {
  const { work, passwords } = newPasswords();
  const gone = new Set<number>();
  const hashed: (string | undefined)[] = [];
  const hash = (i: number) =>
    passwords.hash(
      `${i}`,
      asker(
        (text) => hashed.push(text),
        () => gone.has(i),
      ),
    );
  for (const i of [1, 2, 3]) hash(i);
  gone.add(2);
  for (const _ of [1, 2]) work.answerAll();
  assert.deepEqual(hashed, ["hash of 1", "hash of 3"]);
  assert.equal(work.answers.length, 0);
});

test("beyond the bound a login is refused, and taken again when others are done or gone", () => {
  const { work, passwords } = newPasswords();
  const gone = new Set<number>();
  const login = (i: number) =>
    passwords.check(
      `user ${i}`,
      `${i}`,
      "hash of x",
      asker(
        () => {},
        () => gone.has(i),
      ),
    );
  // One more than the queue holds, since the first one is being checked.
  for (let i = 0; i <= PASSWORDS_WAITING.value; i++) assert.equal(login(i), true);
  assert.equal(login(-1), false);
  gone.add(7);
  assert.equal(login(-1), true);
  assert.equal(login(-2), false);
  work.answerAll();
  assert.equal(login(-2), true);
});

test("while somebody guesses a user's password, others log in", () => {
  const { work, passwords } = newPasswords();
  const answers: (string | undefined)[] = [];
  const login = (user: string, password: string) =>
    passwords.check(
      user,
      password,
      "hash of x",
      asker((isRight) => answers.push(`${user} ${isRight}`)),
    );
  for (let i = 0; i <= PASSWORDS_OF_A_USER.value; i++) assert.equal(login("root", `${i}`), true);
  assert.equal(login("root", "one more"), false);
  assert.equal(login("ann", "x"), true);
  for (let i = 0; i < 3; i++) work.answerAll();
  assert.deepEqual(answers, ["root false", "root false", "ann true"]);
});

test("while the system has no thread, each caller is told, and later ones are served", () => {
  const { work, passwords } = newPasswords();
  const answers: (boolean | undefined)[] = [];
  const login = () =>
    passwords.check(
      "ann",
      "x",
      "hash of x",
      asker((isRight) => answers.push(isRight)),
    );
  work.hasThread = false;
  for (const _ of [1, 2]) login();
  for (const _ of [1, 2]) work.answerAll();
  work.hasThread = true;
  login();
  work.answerAll();
  assert.deepEqual(answers, [undefined, undefined, true]);
});
