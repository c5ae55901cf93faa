import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { WRITE_BYTES_IN_FLIGHT } from "../limits.ts";
import type { Proposal } from "./proposal.ts";
import { WriteQueue } from "./write-queue.ts";

const MIB = 1024 * 1024;

function add(queue: WriteQueue, client: object | undefined, length: number, id = 0): Proposal {
  const proposal = { client, body: { length }, id, settled: false } as Proposal; // The queue uses no more.
  queue.add(proposal);
  return proposal;
}

/** Takes appends until none is due. No write is applied, as on a follower with a slow leader. */
function takeDue(queue: WriteQueue, nowMs = 0): Proposal[] {
  const taken: Proposal[] = [];
  while (queue.hasDue) taken.push(...queue.take(MIB, nowMs));
  return taken;
}

test("a backlog stays in the queue while the window is full, and a small write passes it", () => {
  const [queue, heavy] = [new WriteQueue(), {}];
  for (let i = 0; i < 20; i++) add(queue, heavy, MIB);
  assert.equal(takeDue(queue).length, WRITE_BYTES_IN_FLIGHT / MIB);
  add(queue, heavy, 10);
  const passing = [add(queue, undefined, 100_000), add(queue, {}, 10)];
  assert.deepEqual(takeDue(queue), passing);
});

test("the window narrows while a light writer shares the member with a flood, and widens after it", () => {
  const [queue, heavy] = [new WriteQueue(), {}];
  for (let i = 0; i < 20; i++) add(queue, heavy, MIB);
  add(queue, {}, 10);
  assert.equal(takeDue(queue, 0).filter(({ client }) => client === heavy).length, 1);
  queue.retire(1);
  assert.equal(takeDue(queue, 1000).length, WRITE_BYTES_IN_FLIGHT / MIB);
});

test("writes that may be lost stop counting toward the window", () => {
  const [queue, client] = [new WriteQueue(), {}];
  for (let i = 0; i < 8; i++) add(queue, client, MIB);
  takeDue(queue, 100);
  queue.retire(100);
  assert.equal(queue.hasDue, false);
  queue.retire(101);
  assert.equal(takeDue(queue).length, 4);
});

test("connections with a backlog get equal shares of bytes, whatever the size of their writes", () => {
  const [queue, large, small] = [new WriteQueue(), {}, {}];
  for (let i = 0; i < 100; i++) add(queue, large, 200_000);
  for (let i = 0; i < 1000; i++) add(queue, small, 20_000);
  const taken = takeDue(queue);
  const countOf = (client: object) => taken.filter((proposal) => proposal.client === client).length;
  assert.ok(Math.abs(countOf(large) - countOf(small) / 10) <= 1.5);
});

test("every write leaves the queue once, and those of a connection are proposed in order", () => {
  const clients = [undefined, {}, {}, {}];
  const action = fc.constantFrom("add", "add", "add", "add", "take", "apply", "cancel", "displace");
  const step = fc.tuple(action, fc.constantFrom(...clients), fc.constantFrom(1, 20_000, 700_000, 1_500_000));
  const property = fc.property(fc.array(step, { minLength: 30, maxLength: 120 }), (steps) => {
    const queue = new WriteQueue();
    const [proposed, removed]: [Proposal[], Proposal[]] = [[], []];
    let added = 0;
    for (const [name, client, length] of steps) {
      if (name === "add") add(queue, client, length, added++);
      if (name === "take") proposed.push(...queue.take(MIB, 0));
      if (name === "apply") queue.retire(1);
      if (name === "cancel") removed.push(...queue.takeWhere(({ id }) => id % 5 === 0));
      if (name === "displace") removed.push(...queue.displaceFor(add(new WriteQueue(), client, length)));
    }
    while (queue.count > 0) {
      queue.retire(1);
      assert.ok(queue.hasDue);
      proposed.push(...takeDue(queue));
    }
    assert.deepEqual([queue.bytes, proposed.length + removed.length], [0, added]);
    assert.equal(new Set([...proposed, ...removed]).size, added);
    for (const client of clients) {
      const ids = proposed.filter((proposal) => proposal.client === client).map(({ id }) => id);
      assert.deepEqual(
        ids,
        ids.toSorted((a, b) => a - b),
      );
    }
  });
  fc.assert(property);
});
