/**
 * `npm run bench:cluster-chart -- [FILE…]`: draws the p99 of writes against the number of nodes,
 * from the lines of JSON that `npm run bench -- --nodes` prints or appends to its results. Other
 * lines are ignored. The last run of each contender and size counts, with its worst phase.
 *
 *     --phases P,…     the phases that count (steady,compact)
 *     --members N      the runs that count (1)
 *     --output FILE    (docs/images/large-cluster.svg)
 *
 * The default FILE is docs/bench/large-cluster.jsonl. Runs with different loads are rejected.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail, log, readFlags } from "../../command.ts";
import { GRAY, OURS, text, UPSTREAM, writeChart } from "../svg.ts";
import type { RunResult } from "./phases.ts";

const [WIDTH, LEFT, RIGHT, TOP, BOTTOM] = [860, 90, 810, 56, 330];
const SERIES = [
  { contender: "upstream", label: "upstream", color: UPSTREAM },
  { contender: "ours", label: "etcd-ts", color: OURS },
];
/** The vertical axis is logarithmic. */
const MS_TICKS = [1, 10, 100, 1000, 10_000, 100_000];

const { values, positionals } = readFlags({
  allowPositionals: true,
  options: {
    phases: { type: "string", default: "steady,compact" },
    members: { type: "string", default: "1" },
    output: { type: "string", default: join(ROOT, "docs/images/large-cluster.svg") },
  },
});
const phases = values.phases.split(",");
const runs = readRuns(positionals.length > 0 ? positionals : [join(ROOT, "docs/bench/large-cluster.jsonl")]);
const loads = [...new Set(runs.map(describeLoad))];
if (loads.length !== 1) fail(`the runs must have one load, but have ${loads.length}\n${loads.join("\n")}`);

const sizes = [...new Set(runs.map((run) => run.options.nodes))].sort((a, b) => a - b);
const allPoints = runs.flatMap((run) => pointOf(run) ?? []);
if (allPoints.length === 0) fail(`no run has the phases ${phases.join(", ")}`);
const notes = [
  loads[0]!,
  `The worst of the phases ${phases.join(", ")}. A hollow point does not hold. "≥" marks a run that was stopped.`,
];
writeChart(
  values.output,
  "The p99 of writes by the size of a modeled Kubernetes cluster",
  WIDTH,
  BOTTOM + 100,
  [
    text(20, 30, "p99 of writes, ms"),
    ...MS_TICKS.flatMap((ms) => [
      `<path d="M${LEFT} ${yOf(ms)}H${RIGHT}" stroke="#d1d9e0"/>`,
      text(LEFT - 10, yOf(ms) + 5, format(ms), "end", GRAY),
    ]),
    `<path d="M${LEFT} ${yOf(runs[0]!.options.limitMs)}H${RIGHT}" stroke="${GRAY}" stroke-dasharray="5"/>`,
    ...sizes.map((nodes) => text(xOf(nodes), BOTTOM + 22, format(nodes), "middle", GRAY)),
    text((LEFT + RIGHT) / 2, BOTTOM + 44, "modeled nodes", "middle"),
    ...SERIES.flatMap(({ contender, label, color }, i) => [
      `<g font-weight="600">${text(RIGHT - 90 * (1 - i), 30, label, "end", color)}</g>`,
      ...curve(contender, color),
    ]),
    '<g font-size="11">',
    ...notes.map((note, i) => text(20, BOTTOM + 68 + i * 18, note, "start", GRAY)),
    "</g>",
  ],
);

function readRuns(files: string[]) {
  for (const file of files) if (!existsSync(file)) fail(`${file} is missing`);
  const latest = new Map<string, RunResult>();
  for (const line of files.flatMap((file) => readFileSync(file, "utf8").split("\n"))) {
    if (!line.startsWith("{")) continue;
    const run: RunResult = JSON.parse(line);
    const isDrawn = SERIES.some(({ contender }) => contender === run.contender);
    if (isDrawn && run.options.members === Number(values.members))
      latest.set(`${run.contender} ${run.options.nodes}`, run);
  }
  return [...latest.values()].sort((a, b) => a.options.nodes - b.options.nodes);
}

function describeLoad({ options }: RunResult) {
  return [
    `Members: ${options.members}, ${options.tls ? "with" : "without"} TLS`,
    `API servers: ${options.apiServers}`,
    `pods of ${format(options.podBytes)} bytes`,
    options.listSeconds > 0 ? `lists every ${options.listSeconds} s` : "no periodic lists",
    `compactions every ${options.historySeconds} s that leave ${options.retainSeconds} s`,
    ...(options.memoryMegabytes > 0 ? [`${format(options.memoryMegabytes)} MB of memory`] : []),
  ].join("; ");
}

function curve(contender: string, color: string) {
  const points = allPoints.filter((point) => point.contender === contender);
  const isLower = (x: number, y: number) => allPoints.some((other) => other.x === x && other.y < y);
  return [
    `<polyline points="${points.map(({ x, y }) => `${x},${y}`).join(" ")}" fill="none" stroke="${color}" stroke-width="2"/>`,
    ...points.flatMap(({ x, y, label, holds }) => [
      `<circle cx="${x}" cy="${y}" r="5" fill="${holds ? color : "#fff"}" stroke="${color}" stroke-width="2"/>`,
      text(x, y + (isLower(x, y) ? 20 : -10), label, "middle", color),
    ]),
  ];
}

function pointOf(run: RunResult) {
  const counted = run.phases.filter(({ phase }) => phases.includes(phase));
  const isCut = run.isStopped && counted.includes(run.phases.at(-1)!);
  const isComplete = phases.every((name) => counted.some(({ phase }) => phase === name));
  const p99s = counted.flatMap(({ writeP99Ms }) => writeP99Ms ?? []);
  if (p99s.length === 0 || !(isComplete || isCut))
    return void log(`${run.contender} at ${run.options.nodes} nodes lacks a result for some of the phases`);
  const ms = Math.max(...p99s);
  const label = `${isCut ? "≥ " : ""}${format(ms)}`;
  return {
    contender: run.contender,
    x: xOf(run.options.nodes),
    y: yOf(ms),
    label,
    holds: counted.every(({ holds }) => holds),
  };
}

/** The horizontal axis is logarithmic too. */
function xOf(nodes: number) {
  const share = sizes.length === 1 ? 0.5 : Math.log(nodes / sizes[0]!) / Math.log(sizes.at(-1)! / sizes[0]!);
  return Math.round(LEFT + 40 + share * (RIGHT - LEFT - 80));
}

function yOf(ms: number) {
  const share = Math.min(1, Math.log(Math.max(1, ms)) / Math.log(MS_TICKS.at(-1)!));
  return Math.round(BOTTOM - share * (BOTTOM - TOP));
}

function format(value: number) {
  return Math.round(value).toLocaleString("en-US");
}
