/** Formats the results as a Markdown table, for the terminal and for the documentation. */
import type { LoadResult } from "./load.ts";
import type { Row } from "./rows.ts";
import { median, spread } from "./statistics.ts";

export type Cell = string | number;

export interface Run extends LoadResult {
  readonly cpuPer100k: number;
}

/** A row with the runs of each contender. */
export interface RowResult extends Row {
  readonly runs: Run[][];
}

export function tableOf(labels: string[], results: RowResult[]) {
  const [a, b] = labels;
  const head = [
    "work",
    `${a} /s`,
    `${b} /s`,
    "ratio",
    "target",
    `${a} CPU s per 100 k`,
    `${b} CPU s per 100 k`,
    "less CPU",
    `p99 ms ${a} / ${b}`,
    "of its rate alone",
  ];
  const lines = results.map(({ title, target, cpuTarget, shareTarget, runs }) => {
    const [first, second] = [summary(runs[0]!), summary(runs[1]!)];
    return [
      title,
      rate(first),
      rate(second),
      `${fixed(second.perSecond / first.perSecond)}x`,
      `${target}x`,
      fixed(first.cpu),
      fixed(second.cpu),
      `${fixed(first.cpu / second.cpu)}x${cpuTarget === undefined ? "" : ` (of ${cpuTarget}x)`}`,
      first.p99 && second.p99 ? `${fixed(first.p99)} / ${fixed(second.p99)}` : "",
      shareTarget === undefined
        ? ""
        : `${percent(first.share!)} / ${percent(second.share!)} (of ${percent(shareTarget)})`,
    ];
  });
  return markdown(head, lines);
}

/** The documentation's table, with only the most important columns. */
export function shortTableOf(results: RowResult[]) {
  const lines = results.map(({ title, runs }) => {
    const [first, second] = [summary(runs[0]!), summary(runs[1]!)];
    return [
      title,
      fixed(first.perSecond),
      fixed(second.perSecond),
      `${fixed(second.perSecond / first.perSecond)}x`,
      `${fixed(first.cpu / second.cpu)}x`,
    ];
  });
  return markdown(["work", "upstream /s", "ours /s", "ratio", "less CPU"], lines);
}

function summary(runs: Run[]) {
  const rates = runs.map(({ perSecond }) => perSecond);
  const shares = runs.flatMap(({ share }) => (share === undefined ? [] : [share]));
  const p99s = runs.flatMap(({ p99Ms }) => (p99Ms === undefined ? [] : [p99Ms]));
  return {
    perSecond: median(rates),
    spread: spread(rates),
    cpu: median(runs.map(({ cpuPer100k }) => cpuPer100k)),
    p99: p99s.length > 0 ? median(p99s) : undefined,
    share: shares.length > 0 ? median(shares) : undefined,
  };
}

export function markdown(head: string[], lines: Cell[][]) {
  const widths = head.map((cell, i) => Math.max(cell.length, ...lines.map((line) => String(line[i]).length)));
  const row = (cells: Cell[]) => `| ${cells.map((cell, i) => String(cell).padEnd(widths[i]!)).join(" | ")} |`;
  return [row(head), row(widths.map((width) => "-".repeat(width))), ...lines.map(row)].join("\n");
}

function rate({ perSecond, spread: share }: { perSecond: number; spread: number }) {
  return `${fixed(perSecond)} ±${Math.round(share * 100)}%`;
}

function percent(share: number) {
  return `${Math.round(share * 100)} %`;
}

export function fixed(value: number) {
  if (!Number.isFinite(value)) return "-";
  return value >= 100 ? Math.round(value).toLocaleString("en-US") : value.toPrecision(3);
}
