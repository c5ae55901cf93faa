/**
 * `npm run bench:chart`: draws docs/images/benchmark.svg from the results that `npm run bench` has
 * recorded in docs/reference/benchmarks.md. It uses the first row with each title, and reports
 * missing ones.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail, log, readFlags } from "../command.ts";
import { GRAY, OURS, text, UPSTREAM, writeChart } from "./svg.ts";

/** A label, the title of the recorded row, and which direction is better. */
const ROWS: readonly (readonly [label: string, title: string, better: "higher" | "lower"])[] = [
  ["Reads/s, many clients", "get, linearizable, random keys", "higher"],
  ["Writes/s, many clients", "put, random keys", "higher"],
  ["Transactions/s, many clients", "txn (compare + put), random keys", "higher"],
  ["Writes/s, three members", "three members: put at the leader; CPU of a follower", "higher"],
  ["Writes/s, one client", "put, one client, one in flight", "higher"],
  ["Watch events/s", "watch: events of one key, 1,000 watchers on 50 connections", "higher"],
  ["Writes/s of 1 MB", "put of 1 MB", "higher"],
  ["Idle: CPU, % of a core", "idle: CPU, % of a core", "lower"],
  ["Idle: memory, MB", "idle: RSS, MB", "lower"],
  ["Light load: CPU, % of a core", "light load, minute 4: CPU, % of a core", "lower"],
  ["Light load: memory, MB", "light load: RSS, MB", "lower"],
  ["Kubernetes: CPU s per 30 s", "Kubernetes, 1,000 pods: CPU s per 30 s", "lower"],
  ["Kubernetes: memory, MB", "Kubernetes, 1,000 pods: memory, MB", "lower"],
];
const [WIDTH, TOP, ROW_HEIGHT, AXIS_X, BAR_WIDTH_MAX] = [860, 62, 28, 640, 150];

readFlags({});
const page = readFileSync(join(ROOT, "docs/reference/benchmarks.md"), "utf8");
const table = page.split("\n").map((line) => line.split("|").map((cell) => cell.trim()));
const conditions = [...new Set(page.match(/^Measured on .*/gm) ?? fail('no line begins with "Measured on"'))];
const rows = ROWS.flatMap(([label, title, better]) => {
  const [, , upstream = "", ours = ""] = table.find((cells) => cells[1] === title) ?? [];
  const ratio = Number.parseFloat(ours.replaceAll(",", "")) / Number.parseFloat(upstream.replaceAll(",", ""));
  const gain = Math.log(ratio) * (better === "higher" ? 1 : -1);
  if (Number.isFinite(gain)) return { label, upstream, ours, gain };
  log(`no result for "${title}"`);
  return [];
}).sort((a, b) => b.gain - a.gain);

const scale = BAR_WIDTH_MAX / Math.max(...rows.map(({ gain }) => Math.abs(gain)));
const bottom = TOP + rows.length * ROW_HEIGHT;
const notes = [...conditions, "Bars have a logarithmic scale. Factors below about 1.5 vary from run to run."];
const elements = [
  '<g font-weight="600">',
  text(340, 30, "upstream", "end", UPSTREAM),
  text(420, 30, "etcd-ts", "end", OURS),
  text(AXIS_X - 10, 30, "← upstream is better", "end", UPSTREAM),
  text(AXIS_X + 10, 30, "etcd-ts is better →", "start", OURS),
  "</g>",
  ...rows.flatMap(({ label, upstream, ours, gain }, i) => {
    const [y, length] = [TOP + i * ROW_HEIGHT, Math.round(Math.abs(gain) * scale)];
    const factor = `${Math.exp(Math.abs(gain)).toFixed(1)}×`;
    const [x, color] = gain > 0 ? [AXIS_X, OURS] : [AXIS_X - length, UPSTREAM];
    return [
      text(20, y, label),
      text(340, y, upstream, "end"),
      text(420, y, ours, "end"),
      `<rect x="${x}" y="${y - 14}" width="${length}" height="18" fill="${color}"/>`,
      gain > 0 ? text(x + length + 6, y, factor) : text(x - 6, y, factor, "end"),
    ];
  }),
  `<path d="M${AXIS_X} 16V${bottom - 18}" stroke="${GRAY}"/>`,
  '<g font-size="11">',
  ...notes.map((note, i) => text(20, bottom + 12 + i * 18, note, "start", GRAY)),
  "</g>",
];
const title = "etcd-ts relative to upstream etcd, by workload";
writeChart(join(ROOT, "docs/images/benchmark.svg"), title, WIDTH, bottom + 14 + notes.length * 18, elements);
