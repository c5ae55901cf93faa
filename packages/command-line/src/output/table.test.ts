import assert from "node:assert/strict";
import { test } from "node:test";
import { tableText } from "./table.ts";

const HEADERS = ["ENDPOINT", "VERSION"];
const ROWS = [
  ["127.0.0.1:2379", "3.7.1"],
  ["127.0.0.1:22379", "3.7.1"],
];

const table = (width?: number) => `\n${tableText(HEADERS, ROWS, width)}`;

test("a table that fits the terminal keeps its layout", () => {
  const whole = `
┌─────────────────┬─────────┐
│    ENDPOINT     │ VERSION │
├─────────────────┼─────────┤
│  127.0.0.1:2379 │   3.7.1 │
│ 127.0.0.1:22379 │   3.7.1 │
└─────────────────┴─────────┘
`;
  assert.equal(table(), whole);
  assert.equal(table(29), whole);
});

test("a table that is too wide is transposed", () => {
  const headers = ["ENDPOINT", "A", "B", "C", "D", "E"];
  const text = tableText(headers, [["127.0.0.1:2379", "1", "2", "3", "4", "5"]], 30);
  assert.equal(
    `\n${text}`,
    `
┌──────────┬────────────────┐
│ ENDPOINT │ 127.0.0.1:2379 │
│ A        │ 1              │
│ B        │ 2              │
│ C        │ 3              │
│ D        │ 4              │
│ E        │ 5              │
└──────────┴────────────────┘
`,
  );
});

test("on a very narrow terminal each row has a table of its own, and long cells wrap", () => {
  assert.equal(
    table(24),
    `
┌──────────┬───────────┐
│ ENDPOINT │ 127.0.0.1 │
│          │ :2379     │
│ VERSION  │ 3.7.1     │
└──────────┴───────────┘
┌──────────┬───────────┐
│ ENDPOINT │ 127.0.0.1 │
│          │ :22379    │
│ VERSION  │ 3.7.1     │
└──────────┴───────────┘
`,
  );
});
