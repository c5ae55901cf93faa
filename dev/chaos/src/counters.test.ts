import assert from "node:assert/strict";
import { test } from "node:test";
import { History, type Operation } from "@etcd-ts/sim";
import { checkAppliedOnce, comparedIncrement, unconditionalIncrement } from "./counters.ts";

/** Checks one txn whose put was applied at the revisions `applied`. */
function check(operation: Operation, applied: number[], response?: { revision: number; succeeded: boolean }) {
  const put = operation.kind === "txn" ? operation.success[0] : undefined;
  assert.ok(put?.kind === "put");
  const history = new History();
  const entry = history.invoke(operation, 0);
  if (response !== undefined) {
    const { revision, succeeded } = response;
    history.acknowledge(entry, { atMs: 1, revision, txn: { succeeded, results: [] } });
  }
  const records = applied.map((main) => ({ main, sub: 0, key: put.key, value: put.value }));
  return checkAppliedOnce(history, records).join();
}

const unconditional = unconditionalIncrement("a");
const compared = comparedIncrement("a", undefined);

test("an increment passes if it is applied as acknowledged, or at most once without a response", () => {
  for (const operation of [unconditional, compared]) {
    assert.equal(check(operation, [2], { revision: 2, succeeded: true }), "");
    assert.equal(check(operation, [2]), "");
    assert.equal(check(operation, []), "");
  }
  assert.equal(check(compared, [], { revision: 2, succeeded: false }), "");
});

test("an increment that is applied twice is found, with or without a response", () => {
  assert.match(check(unconditional, [2, 3]), /applied at revisions \[2,3\]/);
  assert.match(check(unconditional, [2, 3], { revision: 2, succeeded: true }), /revisions \[2,3\]/);
});

test("an applied increment whose compare is reported as failed is found", () => {
  assert.match(check(compared, [2], { revision: 2, succeeded: false }), /\[2\], and acknowledged at \[\]/);
});

test("an acknowledged increment that is lost or applied at another revision is found", () => {
  assert.match(check(unconditional, [], { revision: 2, succeeded: true }), /\[\], and acknowledged at \[2\]/);
  assert.match(check(unconditional, [3], { revision: 2, succeeded: true }), /revisions \[3\]/);
});

test("a counter that skips a value is found", () => {
  assert.match(check(comparedIncrement("a", "1 b"), [2]), /did not rise by one at revision 2/);
});
