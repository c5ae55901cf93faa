import assert from "node:assert/strict";
import { it } from "node:test";
import fc from "fast-check";
import { DeadlineWheel, FIRED_AT_ONCE, WHEEL_TICK_MS, type WheelEntry } from "./deadline-wheel.ts";

class Entry implements WheelEntry {
  wheelSlot = -1;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;

  constructor(
    readonly deadline: number,
    private readonly onDue: (entry: Entry) => void,
  ) {}

  onDeadline(): void {
    this.onDue(this);
  }
}

it("the deadline wheel fires each entry once, within a tick after its deadline, unless removed", () => {
  const step = fc.oneof(
    fc.record({ add: fc.integer({ min: 0, max: 30_000 }) }),
    fc.record({ remove: fc.nat({ max: 30 }) }),
    fc.record({ pass: fc.integer({ min: 0, max: 12_000 }) }),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      let now = 5;
      const open: WheelEntry[] = [];
      const fired: WheelEntry[] = [];
      const wheel = new DeadlineWheel(now);
      for (const action of steps) {
        if ("add" in action) {
          open.push(new Entry(now + action.add, (due) => fired.push(due)));
          assert.ok(wheel.add(open.at(-1)!) <= now + action.add + WHEEL_TICK_MS);
        } else if ("remove" in action) {
          const [removed] = open.splice(action.remove, 1);
          if (removed !== undefined) wheel.remove(removed);
        } else {
          now += action.pass;
          wheel.advanceTo(now);
          for (const due of fired.splice(0)) {
            assert.ok(due.deadline <= now);
            assert.ok(open.includes(due));
            open.splice(open.indexOf(due), 1);
          }
          for (const left of open) assert.ok(left.deadline > now - WHEEL_TICK_MS);
        }
        assert.equal(wheel.length, open.length);
        assert.ok(wheel.nextAdvanceMs() > now);
        for (const { deadline } of open) assert.ok(wheel.nextAdvanceMs() <= deadline + WHEEL_TICK_MS);
      }
    }),
  );
});

it("deadline wheel entries can be removed while others fire", () => {
  const wheel = new DeadlineWheel(0);
  const fired: WheelEntry[] = [];
  const onDue = (due: Entry): void => {
    fired.push(due);
    wheel.remove(due === a ? b : a);
  };
  const a = new Entry(20, onDue);
  const b = new Entry(20, onDue);
  wheel.add(a);
  wheel.add(b);
  wheel.advanceTo(30);
  assert.equal(fired.length, 1);
  assert.equal(wheel.length, 0);
});

it("very many entries with one deadline are fired in portions, without a wait between them", () => {
  const wheel = new DeadlineWheel(0);
  let fired = 0;
  for (let i = 0; i <= FIRED_AT_ONCE; i++) wheel.add(new Entry(100, () => fired++));
  wheel.advanceTo(500);
  assert.deepEqual([fired, wheel.nextAdvanceMs()], [FIRED_AT_ONCE, 100]);
  wheel.advanceTo(500);
  assert.deepEqual([fired, wheel.length], [FIRED_AT_ONCE + 1, 0]);
});
