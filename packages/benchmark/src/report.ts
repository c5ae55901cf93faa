/** Collects latencies, and prints them in upstream's layout, which scripts parse. */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatDuration } from "@etcd-ts/base";
import { errorText } from "@etcd-ts/client";

const PERCENTILES = [10, 25, 50, 75, 90, 95, 99, 99.9];
const BUCKETS = 10;
const BAR_WIDTH = 40;

type ReportFlags = Readonly<Record<"precise" | "sample" | "report-perfdash", boolean>>;

export class Report {
  /** Successful and failed requests. */
  count = 0;
  private readonly operation: string;
  private readonly flags: ReportFlags;
  private readonly startMs = performance.now();
  /** Latencies in seconds, by the Unix second in which the request began. */
  private readonly bySecond = new Map<number, number[]>();
  private readonly errors = new Map<string, number>();

  constructor(operation: string, flags: ReportFlags) {
    this.operation = operation;
    this.flags = flags;
  }

  /** Records the latency of a request, or its error. */
  async measure(request: () => Promise<unknown>): Promise<void> {
    const startMs = performance.now();
    try {
      await request();
      this.add(startMs, performance.now());
    } catch (error) {
      const text = errorText(error);
      this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
      this.count++;
    }
  }

  /** The times are those of `performance.now()`. */
  add(startMs: number, endMs: number): void {
    const second = Math.floor((performance.timeOrigin + startMs) / 1000);
    if (!this.bySecond.has(second)) this.bySecond.set(second, []);
    this.bySecond.get(second)!.push(Math.max(endMs - startMs, 0) / 1000);
    this.count++;
  }

  /** Returns the report's text, and writes the perfdash file if it was requested. */
  finish(endMs = performance.now()): string {
    const sorted = Float64Array.from([...this.bySecond.values()].flat()).sort();
    if (this.flags["report-perfdash"]) this.writePerfdash(sorted);
    const errorLines = [...this.errors].map(([text, count]) => `[${count}]\t${text}`);
    const errors = errorLines.length > 0 ? section("Error distribution", errorLines) : "";
    if (sorted.length === 0) return errors;
    return [
      section("Summary", this.summary(sorted, (endMs - this.startMs) / 1000)),
      section("Response time histogram", this.histogram(sorted)),
      section(
        "Latency distribution",
        PERCENTILES.map((rank) => `${rank}% in ${this.format(percentile(sorted, rank))} secs.`),
      ),
      this.flags.sample ? this.samples() : "",
      errors,
    ].join("");
  }

  private summary(sorted: Float64Array, totalSeconds: number): string[] {
    const average = mean(sorted);
    const times = {
      Total: totalSeconds,
      Slowest: sorted.at(-1)!,
      Fastest: sorted[0]!,
      Average: average,
      Stddev: Math.sqrt(mean(sorted.map((value) => (value - average) ** 2))),
    };
    return [
      ...Object.entries(times).map(([name, value]) => `${name}:\t${this.format(value)} secs.`),
      `Requests/sec:\t${this.format(sorted.length / totalSeconds)}`,
    ];
  }

  private histogram(sorted: Float64Array): string[] {
    const fastest = sorted[0]!;
    const width = (sorted.at(-1)! - fastest) / BUCKETS;
    const counts = new Array<number>(BUCKETS + 1).fill(0);
    for (const value of sorted) counts[width && Math.min(Math.ceil((value - fastest) / width), BUCKETS)]!++;
    const bar = (count: number) => "∎".repeat((count * BAR_WIDTH) / Math.max(...counts));
    return counts.map((count, index) => `${this.format(fastest + index * width)} [${count}]\t|${bar(count)}`);
  }

  private samples(): string {
    const seconds = Float64Array.from(this.bySecond.keys()).sort();
    let text = "UNIX-SECOND,MIN-LATENCY-MS,AVG-LATENCY-MS,MAX-LATENCY-MS,AVG-THROUGHPUT\n";
    for (let second = seconds[0]!; second <= seconds.at(-1)!; second++) {
      const sorted = Float64Array.from(this.bySecond.get(second) ?? []).sort();
      const times = [sorted[0], mean(sorted), sorted.at(-1)].map((value) =>
        formatDuration(Math.round((value || 0) * 1e9)),
      );
      text += `${second},${times.join()},${sorted.length}\n`;
    }
    return `\nSample in one second (unix latency throughput):\n${text}\n`;
  }

  private writePerfdash(sorted: Float64Array): void {
    const ms = (rank: number) => Number((percentile(sorted, rank) * 1000).toFixed(4));
    const item = {
      data: { Perc50: ms(50), Perc90: ms(90), Perc99: ms(99) },
      labels: { Operation: this.operation.toUpperCase() },
      unit: "ms",
    };
    const directory = process.env.ARTIFACTS || "_artifacts";
    const path = join(
      directory,
      `EtcdAPI_benchmark_${this.operation}_${new Date().toISOString().slice(0, 19)}Z.json`,
    );
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, JSON.stringify({ version: "v1", dataItems: [item] }, undefined, 2));
    process.stdout.write(`Successfully created a JSON perf report at ${path}\n`);
  }

  private format(value: number): string {
    return this.flags.precise ? String(value) : value.toFixed(4);
  }
}

function section(title: string, lines: readonly string[]): string {
  return `\n${title}:\n${lines.map((line) => `  ${line}\n`).join("")}`;
}

function percentile(sorted: Float64Array, rank: number): number {
  return sorted[Math.ceil((rank * sorted.length) / 100)] ?? sorted.at(-1) ?? 0;
}

function mean(values: Float64Array): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
