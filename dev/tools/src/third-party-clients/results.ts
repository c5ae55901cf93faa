/**
 * Reads the results of tests from the suites' output, compares those of upstream and of this
 * server, and formats the table.
 */

import type { Suite } from "./suites.ts";

type Outcomes = Map<string, "passed" | "failed">;
type Row = ReturnType<typeof compareResults>;

const PASSED = /^(pass|passed|ok)$/i;
const LEFT_OUT = /^(skip|skipped|ignored)$/i;

/**
 * Maps names to "passed" or "failed". Skipped tests are left out. A test with several cases fails
 * if one of them does.
 */
export function outcomesIn(text: string, line: RegExp): Outcomes {
  const outcomes = new Map();
  for (const match of text.matchAll(line)) {
    const [name, word] = match.groups === undefined ? [match[1], match[2]] : [match.groups.name, match[1]];
    if (LEFT_OUT.test(word!)) continue;
    const isFailed = !PASSED.test(word!) || outcomes.get(name) === "failed";
    outcomes.set(name, isFailed ? "failed" : "passed");
  }
  return outcomes;
}

/**
 * If a test is missing in the output for one server, it counts as failed there, because the run has
 * hung or ended early.
 */
export function compareResults(
  { name, language, version, remarks = [] }: Pick<Suite, "name" | "language" | "version" | "remarks">,
  missing: string[],
  theirs: Outcomes,
  ours: Outcomes,
) {
  const tests = [...new Set([...theirs.keys(), ...ours.keys()])];
  const passes = (outcomes: Outcomes) => tests.filter((test) => outcomes.get(test) === "passed");
  const [theirPasses, ourPasses] = [passes(theirs), passes(ours)];
  return {
    name,
    language,
    version,
    remarks,
    missing,
    tests: tests.length,
    theirs: theirPasses.length,
    ours: ourPasses.length,
    onlyTheirs: theirPasses.filter((test) => !ourPasses.includes(test)),
    onlyOurs: ourPasses.filter((test) => !theirPasses.includes(test)),
  };
}

const HEAD = [
  "client",
  "written in",
  "version",
  "tests",
  "pass on 3.7.1",
  "pass here",
  "differences and remarks",
];

export function tableOf(rows: Row[]) {
  return lineOf(HEAD) + lineOf(HEAD.map(() => "---")) + rows.map((row) => lineOf(cellsOf(row))).join("");
}

function cellsOf(row: Row) {
  const counts = row.missing.length > 0 ? ["", "", ""] : [row.tests, row.theirs, row.ours];
  return [`\`${row.name}\``, row.language, row.version, ...counts, notesOf(row).join("; ")];
}

function lineOf(cells: (string | number)[]) {
  return `| ${cells.join(" | ")} |\n`;
}

function notesOf({ missing, onlyTheirs, onlyOurs, remarks }: Row) {
  const quoted = (names: string[]) => names.map((name) => `\`${name}\``).join(", ");
  const notes = [];
  if (missing.length > 0) notes.push(`not run: needs ${missing.join(" and ")}`);
  if (onlyTheirs.length > 0) notes.push(`fails here alone: ${quoted(onlyTheirs)}`);
  if (onlyOurs.length > 0) notes.push(`fails on upstream alone: ${quoted(onlyOurs)}`);
  return [...notes, ...remarks];
}

/**
 * Returns the document with the rows of these suites: replaced if they exist, or added at the end.
 */
export function withRows(document: string, rows: Row[]) {
  let text = document;
  for (const row of rows.filter(({ missing }) => missing.length === 0)) {
    const cells = cellsOf(row);
    const old = text.split("\n").find((line) => line.startsWith(`| ${cells[0]} |`));
    text = old === undefined ? text + lineOf(cells) : text.replace(`${old}\n`, () => lineOf(cells));
  }
  return text;
}
