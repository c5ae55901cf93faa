import assert from "node:assert/strict";
import { test } from "node:test";
import { parseTerms, selectTerm } from "./terms.ts";

test("a failpoint chain moves to the next term when a count is exhausted", () => {
  const terms = parseTerms('0.0%panic->2*sleep("1.5s")->1*sleep(20)->100.0%1*return("a->b")->1*panic()');
  const selected = Array.from({ length: 6 }, () => selectTerm(terms));
  assert.deepEqual(
    selected.map((term) => term && `${term.action} ${term.value}`),
    ["sleep 1500", "sleep 1500", "sleep 20", "return a->b", "panic ", undefined],
  );
});

test("malformed failpoint terms are rejected", () => {
  for (const text of ["", "break", "panic->", "off->x", "panicpanic", "1.5*off", "sleep", 'sleep("soon")'])
    assert.throws(() => parseTerms(text), /could not parse terms/, text);
});
