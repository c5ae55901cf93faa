import assert from "node:assert/strict";
import { test } from "node:test";
import { ByteBudget } from "@etcd-ts/base";
import { BodyCollector } from "./body.ts";

function collect(bytesMax: number) {
  const budget = new ByteBudget(1_000_000);
  const bodies: (string | undefined)[] = [];
  const collector = new BodyCollector(
    budget.open(() => {}),
    bytesMax,
    (body, broken) => bodies.push(broken === undefined ? body?.toString() : `${body} and ${broken}`),
  );
  return { budget, bodies, collector };
}

test("a body that arrives byte by byte is complete, and uses little more memory than its length", () => {
  const { budget, bodies, collector } = collect(100_000);
  for (let i = 0; i < 100_000; i++) collector.onData(Buffer.from("x"));
  assert.ok(budget.heldBytes >= 100_000 && budget.heldBytes < 300_000, `${budget.heldBytes} bytes`);
  assert.deepEqual(bodies, []);
  collector.onEnd();
  assert.deepEqual(bodies, ["x".repeat(100_000)]);
  assert.equal(budget.heldBytes, 0);
});

test("an oversized body is reported immediately, and only once", () => {
  const { budget, bodies, collector } = collect(3);
  collector.onData(Buffer.from("abc"));
  collector.onData(Buffer.from("d"));
  assert.deepEqual(bodies, [undefined]);
  collector.onData(Buffer.from("e"));
  collector.onEnd();
  assert.deepEqual([bodies, budget.heldBytes], [[undefined], 0]);
});

test("the received part of a broken body is delivered with the error", () => {
  const { bodies, collector } = collect(3);
  collector.onData(Buffer.from("ab"));
  collector.onBroken("unexpected EOF");
  assert.deepEqual(bodies, ["ab and unexpected EOF"]);
});
