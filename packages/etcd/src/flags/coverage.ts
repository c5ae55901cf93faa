/**
 * Generates the table of flags in docs/reference/compatibility.md from the table in the code. A
 * test checks that they are equal.
 */
import {
  BECAME_GATE,
  FLAG_GROUPS,
  FLAGS,
  type FlagName,
  GATE_NAMES,
  GATES,
  type Gate,
  type GateName,
  GONE,
  IGNORED,
  OWN_FLAGS,
  RENAMED,
} from "@etcd-ts/embed";
import { testOf } from "./flag-tests.ts";

export const COVERAGE_BEGIN = "<!-- flags: begin (made by packages/etcd/src/flags/generate-coverage.ts) -->";
export const COVERAGE_END = "<!-- flags: end -->";

function flagCoverage(document: string): string {
  const rows = FLAG_GROUPS.flatMap(({ names }) =>
    names.map((name) => [name, stateOf(name, document)] as const),
  );
  const old = [...Object.keys(RENAMED), ...Object.keys(BECAME_GATE)].map(
    (name) => [name, oldState(name)] as const,
  );
  const gone = Object.keys(GONE).map((name) => [name, goneState(name)] as const);
  const ignored = [...IGNORED].map((name) => [name, "ignored, as by upstream"] as const);
  const all = [...rows, ...old, ...gone, ...ignored];
  const counts = ["works", "untested", "no effect", "rejected", "deprecated", "ignored"].map(
    (word) => `${all.filter(([, state]) => state.startsWith(word)).length} ${word}`,
  );
  const lines = all.map(([name, state]) => `| \`--${name}\` | ${state} |`);
  const head = [`${all.length} flags: ${counts.join(", ")}.`, "", "| flag | state |", "|---|---|"];
  return [...head, ...lines, "", ...gateLines(document)].join("\n");
}

function gateLines(document: string): readonly string[] {
  const rows = GATE_NAMES.map((name) => `| \`${name}\` | ${gateState(name, document, GATES[name])} |`);
  return [`${rows.length} feature gates.`, "", "| gate | state |", "|---|---|", ...rows];
}

function gateState(name: GateName, document: string, { noEffect }: Gate): string {
  return noEffect === undefined ? workOf(name, document) : `no effect: ${noEffect}`;
}

/** Keeps the test that the document names, as long as that test sets the flag. */
function workOf(name: FlagName | GateName, document: string): string {
  const test = testOf(
    name,
    new RegExp(`^\\| \`(?:--)?${name}\` \\| works: \`(.+?)\``, "m").exec(document)?.[1],
  );
  return test === undefined ? "untested: implemented, but no test checks its effect" : `works: \`${test}\``;
}

/** Returns the document with the new table. */
export function withFlagCoverage(document: string): string {
  const [lo, hi] = [document.indexOf(COVERAGE_BEGIN), document.indexOf(COVERAGE_END)];
  return `${document.slice(0, lo + COVERAGE_BEGIN.length)}\n\n${flagCoverage(document)}\n\n${document.slice(hi)}`;
}

function stateOf(name: FlagName, document: string): string {
  const { unsupported, partly, noEffect, warning } = FLAGS[name];
  if (name in OWN_FLAGS) return `${workOf(name, document)}; upstream does not have it`;
  if (unsupported !== undefined) return `rejected: ${unsupported}`;
  if (partly !== undefined) return `${workOf(name, document)}, except: ${partly}`;
  if (noEffect !== undefined) return `no effect: ${noEffect}`;
  return warning === undefined ? workOf(name, document) : "deprecated, accepted with upstream's warning";
}

function oldState(name: string): string {
  const gate = BECAME_GATE[name];
  return `deprecated, works as \`--${gate === undefined ? RENAMED[name] : `feature-gates=${gate}=…`}\``;
}

function goneState(name: string): string {
  const harmless = GONE[name]?.harmless;
  if (harmless === undefined) return "no effect, accepted with a warning";
  const value = harmless[0] === "" ? "empty" : `\`${harmless[0]}\``;
  return `no effect when ${value}; any other value is rejected, as by 3.7`;
}
