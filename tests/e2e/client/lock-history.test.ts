import assert from "node:assert/strict";
import { test } from "node:test";
import { checkHistory, type Entry, type Fault, type Kind } from "./lock-history.ts";

const KINDS: readonly Kind[] = ["withLock", "lock", "etcdctl", "upstream's etcdctl"];

/** A number is that many milliseconds of regular ticks. */
type Step = Entry | number | { readonly stallMs: number };

const enter = (id: string, token: number): Step => ({ type: "enter", id, token });
const fault = (fault: Fault, process = "a"): Step => ({ type: "fault", process, fault });
const HEAL: Step = { type: "heal", process: "a" };
const WORKING: Step = { type: "working", id: "a" };
const STOPPING: Step = { type: "stopping", id: "a" };

/** The broken rules and the excuses, if `a` and `b` of this kind have requested the lock. */
function verdictOf(kind: Kind, steps: readonly Step[], beforeRequest: readonly Step[] = []): string {
  const requests: Step[] = ["a", "b"].map((id) => ({ type: "request", id, process: id, kind }));
  let timeMs = 0;
  const tick = (lengthMs: number): Entry => {
    timeMs += lengthMs;
    return { type: "tick", timeMs };
  };
  const history = [...beforeRequest, 50, ...requests, ...steps, 50].flatMap((step) => {
    if (typeof step === "number") return Array.from({ length: step / 50 }, () => tick(50));
    return "stallMs" in step ? tick(step.stallMs) : step;
  });
  const { violations, excused } = checkHistory(history);
  return [...violations.map(({ rule }) => rule), ...excused.map(({ by }) => `by ${by}`)].join();
}

/** One verdict for each of KINDS. */
const verdicts = (...steps: Step[]) => KINDS.map((kind) => verdictOf(kind, steps));
const overlapAfter = (...steps: Step[]) => verdicts(2000, enter("a", 1), ...steps, enter("b", 2), STOPPING);
const all = (verdict: string) => KINDS.map(() => verdict);

test("holders that take turns with rising tokens pass", () => {
  assert.deepEqual(verdicts(enter("a", 1), WORKING, STOPPING, enter("b", 2)), all(""));
});

test("an overlap needs a fault of the overtaken holder, before its successor entered", () => {
  assert.deepEqual(overlapAfter(3000), all("overlap"));
  assert.deepEqual(overlapAfter(fault("cut", "b"), 3000), all("overlap"));
  assert.deepEqual(verdicts(enter("a", 1), 2000, enter("b", 2), 50, fault("cut"), STOPPING), all("overlap"));
  const overlap = [enter("a", 1), 3000, enter("b", 2), STOPPING];
  assert.equal(verdictOf("lock", overlap, [fault("cut"), HEAL, fault("close")]), "overlap");
});

test("closing and catchable signals excuse no overlap", () => {
  for (const each of ["close", "abort and close", "interrupt"] as const) {
    assert.deepEqual(overlapAfter(fault(each), 300), all("overlap"));
    assert.deepEqual(overlapAfter(fault(each), 3000), ["overlap", "by close", "overlap", "overlap"]);
  }
  assert.deepEqual(overlapAfter(fault("hangup"), 300), ["overlap", "overlap", "overlap", "by hangup"]);
});

test("SIGKILL excuses only the command that it leaves behind", () => {
  assert.deepEqual(overlapAfter(fault("kill"), 2000), ["overlap", "overlap", "by kill", "by kill"]);
});

test("pauses and stalls excuse an overlap only if they can cost the lease", () => {
  const pause = [fault("short pause"), 300, HEAL];
  assert.deepEqual(overlapAfter(...pause), all("overlap"));
  assert.deepEqual(overlapAfter(...pause, 3000, ...pause), all("overlap"));
  assert.deepEqual(overlapAfter(...pause, 100, { stallMs: 300 }), all("by pause"));
  assert.deepEqual(overlapAfter(fault("long pause"), 2000), all("by pause"));
  assert.deepEqual(overlapAfter({ stallMs: 300 }), all("overlap"));
  assert.deepEqual(verdicts(enter("a", 1), enter("b", 2), STOPPING, { stallMs: 2000 }), all("by stall"));
  assert.deepEqual(verdicts(enter("a", 1), { stallMs: 1000 }, enter("b", 2), STOPPING), all("overlap"));
});

test("after a cut, the library is told before its successor enters, and etcdctl's command soon", () => {
  const late = (...steps: Step[]) => verdicts(enter("a", 1), fault("cut"), 2000, enter("b", 2), ...steps);
  const libraryIsLate = ["late notice", "late notice", "by cut", "by cut"];
  assert.deepEqual(late(WORKING, 5000, STOPPING), all("by cut"));
  assert.deepEqual(late(WORKING, WORKING), libraryIsLate);
  assert.deepEqual(late({ stallMs: 5000 }, WORKING, WORKING), libraryIsLate);
  assert.deepEqual(late(2000, WORKING, WORKING), ["late notice", "late notice", "late notice", "by cut"]);
});

test("a token is higher than all earlier ones, unless its holder was overtaken before it began", () => {
  assert.deepEqual(verdicts(enter("b", 2), enter("a", 1)), all("token"));
  assert.deepEqual(verdicts(fault("cut"), enter("b", 2), enter("a", 2)), all("token"));
  const late = [fault("long pause"), 2000, enter("b", 2), HEAL, enter("a", 1)];
  assert.deepEqual(verdicts(...late, STOPPING), all("by pause"));
  assert.deepEqual(verdicts(...late, WORKING, WORKING), ["token", "token", "by pause", "by pause"]);
});
