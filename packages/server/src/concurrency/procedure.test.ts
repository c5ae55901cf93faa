import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS, EtcdError } from "@etcd-ts/proto";
import { type Operation, type Outcome, type Procedure, Running, result, type Turns } from "./procedure.ts";

class ManualTurns implements Turns {
  private readonly tasks: (() => void)[] = [];

  atTurnEnd(then: () => void): void {
    this.tasks.push(then);
  }

  run(): void {
    for (const task of this.tasks.splice(0)) task();
  }
}

/** An operation that the test finishes. */
class PendingOperation {
  settle: (outcome: Outcome<number>) => void = () => assert.fail("not begun");
  givenUp = false;

  readonly operation: Operation<number> = (settle) => {
    this.settle = settle;
    return () => {
      this.givenUp = true;
    };
  };
}

test("a procedure resumes with the awaited result, in its own turn", () => {
  const turns = new ManualTurns();
  const query = new PendingOperation();
  const ends: Outcome<number>[] = [];
  const doubled = function* (): Procedure<number> {
    return 2 * (yield* result(query.operation));
  };
  new Running(doubled(), turns, (outcome) => ends.push(outcome));
  query.settle({ ok: true, value: 21 });
  assert.deepEqual(ends, []);
  turns.run();
  assert.deepEqual(ends, [{ ok: true, value: 42 }]);
});

test("a rejection is thrown where it was waited for, and ends a procedure that does not catch it", () => {
  const turns = new ManualTurns();
  const query = new PendingOperation();
  const ends: Outcome<string>[] = [];
  const procedure = function* (catches: boolean): Procedure<string> {
    try {
      yield* result(query.operation);
    } catch (error) {
      if (catches && error instanceof EtcdError) return error.message;
      throw error;
    }
    return "served";
  };
  for (const catches of [true, false]) {
    new Running(procedure(catches), turns, (outcome) => ends.push(outcome));
    query.settle({ ok: false, error: ERRORS.timeout });
    turns.run();
  }
  assert.deepEqual(ends, [
    { ok: true, value: ERRORS.timeout.message },
    { ok: false, error: { code: ERRORS.timeout.code, message: ERRORS.timeout.message } },
  ]);
});

test("a cancelled procedure runs its finally blocks, and ignores later responses", () => {
  for (const settlesFirst of [true, false]) {
    const turns = new ManualTurns();
    const query = new PendingOperation();
    const trace: string[] = [];
    const procedure = function* (): Procedure<void> {
      try {
        yield* result(query.operation);
        trace.push("went on");
      } finally {
        trace.push("left");
      }
    };
    const running = new Running(procedure(), turns, () => trace.push("ended"));
    if (settlesFirst) query.settle({ ok: true, value: 1 });
    running.cancel();
    if (!settlesFirst) query.settle({ ok: true, value: 1 });
    turns.run();
    running.cancel();
    assert.deepEqual(trace, ["left"]);
    assert.equal(query.givenUp, true);
  }
});
