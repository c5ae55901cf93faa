/**
 * Runs test files with `node:test`, in child processes (see `batches.ts`), and reports the results:
 * failures in full, every skipped test or suite by name, where the time went, and `N passed, N
 * failed`.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { run } from "node:test";
import type { TestEvent } from "node:test/reporters";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import { batchesOf } from "./batches.ts";
import type { CpuRecord } from "./cpu-meter.ts";

const COSTLIEST_SHOWN = 10;
/** The name of the last test of a batch. It passes only if the process got that far. */
const END_OF_BATCH = "end of the batch";
/** Node 20 reports the tests that a name pattern excludes as skipped, with this reason. */
const FILTERED_OUT = "test name does not match pattern";

export interface RunOptions {
  /** The number of processes that run concurrently. */
  readonly jobs: number;
  /**
   * A file that reports nothing for this long is killed and fails. Its total time is not limited,
   * because correct tests can take very long on a busy machine.
   */
  readonly idleTimeoutMs: number;
  /** A skip whose reason does not match counts as a failure. Default: every skip is allowed. */
  readonly allowedSkips?: RegExp;
  /** Runs only the tests whose name matches. The run fails if there is none. */
  readonly namePattern?: RegExp;
  /** Lists the times of all processes, and of each test above a second of CPU time. */
  readonly showsTimes?: boolean;
}

/** A process that has ended. */
interface Finished {
  readonly name: string;
  readonly entry: string;
  readonly seconds: number;
}

type Result<Type> = Extract<TestEvent, { type: Type }>["data"];

/** Resolves to whether no test failed. */
export async function runFiles(files: readonly string[], options: RunOptions): Promise<boolean> {
  print(`running ${files.length} test files\n`);
  const report = new Report(options.allowedSkips);
  const queue = batchesOf(files);
  const directory = mkdtempSync(join(tmpdir(), "test-run-"));
  const cpuLog = startCpuMeter(directory);
  const finished: Finished[] = [];
  let batches = 0;
  const work = async () => {
    for (let batch = queue.shift(); batch !== undefined; batch = queue.shift()) {
      const startMs = performance.now();
      const [file, ...others] = batch as [string, ...string[]];
      const entry = others.length === 0 ? file : join(directory, `batch-${batches++}.mjs`);
      if (others.length === 0)
        for await (const event of eventsOf(file, options)) print(report.onEvent(event, file));
      else {
        const hasEnded = await runBatch(batch, entry, report, options);
        if (!hasEnded) queue.push(...batch.map((file) => [file]));
      }
      const name = `${relative(".", file)}${others.length > 0 ? ` and ${others.length} more` : ""}`;
      finished.push({ name, entry, seconds: (performance.now() - startMs) / 1000 });
      if (process.stdout.isTTY) print(`${queue.length} processes to go`);
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  if (options.showsTimes || finished.length > COSTLIEST_SHOWN) printTimes(finished, cpuLog, options);
  if (options.showsTimes) print(report.fileTimes());
  rmSync(directory, { recursive: true });
  print(report.summary());
  if (options.namePattern === undefined || report.passed + report.failed > 0) return report.failed === 0;
  print(`no test that ran matches ${options.namePattern}\n`);
  return false;
}

/**
 * Runs files in one process. Returns false if it failed outside of a test, exited or hung. That
 * counts as one failure, and the caller must run the files separately to get their results.
 */
async function runBatch(
  files: readonly string[],
  entry: string,
  report: Report,
  options: RunOptions,
): Promise<boolean> {
  const lines = [
    'import { beforeEach, test } from "node:test";',
    'import { setImmediate } from "node:timers/promises";',
    ...files.map((file) => `import ${JSON.stringify(pathToFileURL(file))};`),
    // Synchronous tests would otherwise report nothing until the last one is done.
    "beforeEach(() => setImmediate());",
    `test("${END_OF_BATCH}", () => {});`,
  ];
  writeFileSync(entry, lines.join("\n"));
  const events: TestEvent[] = [];
  for await (const event of eventsOf(entry, options)) events.push(event);
  const isEnd = ({ type, data }: TestEvent) => type === "test:pass" && data.name === END_OF_BATCH;
  if (events.some(isEnd) && !events.some(({ type, data }) => type === "test:fail" && data.name === entry)) {
    for (const event of events) if (!isEnd(event)) print(report.onEvent(event, entry));
    return true;
  }
  report.failed++;
  const messages = events.flatMap(({ type, data }) => {
    if (type === "test:fail") return `${data.name}: ${describe(data.details.error)}`;
    return type === "test:stderr" || (type === "test:diagnostic" && /^Error/.test(data.message))
      ? data.message.trimEnd()
      : [];
  });
  const details = indented([...files, ...messages].join("\n"));
  print(
    `FAILED a process with several test files did not end normally; each will run again alone\n${details}\n\n`,
  );
  return false;
}

/** Returns the file to which the test processes will write their times. */
function startCpuMeter(directory: string): string {
  const path = join(directory, "cpu.jsonl");
  writeFileSync(path, "");
  process.env.ETCD_TS_CPU_LOG = path;
  // The meter is TypeScript, so it needs the loader that the options of this process pass on.
  if (process.execArgv.length > 0)
    process.execArgv.push("--import", new URL("./cpu-meter.ts", import.meta.url).href);
  return path;
}

function printTimes(finished: readonly Finished[], cpuLog: string, { showsTimes }: RunOptions): void {
  const lines = readFileSync(cpuLog, "utf8").split("\n").slice(0, -1);
  const records = lines.map((line): CpuRecord => JSON.parse(line));
  // A process that was killed has no record.
  const rows = finished.map((it) => ({ ...it, cpu: records.find(({ entry }) => entry === it.entry) }));
  rows.sort((a, b) => (b.cpu?.seconds ?? b.seconds) - (a.cpu?.seconds ?? a.seconds));
  const column = (seconds: number | undefined) => (seconds?.toFixed(1) ?? "?").padStart(8);
  print("     CPU elapsed  (seconds)\n");
  for (const { name, seconds, cpu } of showsTimes ? rows : rows.slice(0, COSTLIEST_SHOWN)) {
    print(`${column(cpu?.seconds)}${column(seconds)}  ${name}\n`);
    for (const test of cpu?.tests ?? []) print(`${column(test.seconds)}${" ".repeat(12)}${test.name}\n`);
  }
  print(`${column(records.reduce((sum, { seconds }) => sum + seconds, 0))}${" ".repeat(10)}in all\n`);
}

/** On a terminal, the text replaces the progress message. */
function print(text: string) {
  if (text !== "") process.stdout.write(process.stdout.isTTY ? `\r\x1b[K${text}` : text);
}

async function* eventsOf(
  file: string,
  { idleTimeoutMs, namePattern }: RunOptions,
): AsyncGenerator<TestEvent> {
  // In newer versions of Node, the runner's own time limit applies to each test, and leaves the
  // file's process running.
  const hang = new AbortController();
  const silence = setTimeout(() => {
    print(`TIMEOUT ${file} reported nothing for ${idleTimeoutMs / 1000} s\n`);
    hang.abort();
  }, idleTimeoutMs);
  try {
    const testNamePatterns = namePattern && [namePattern, new RegExp(`^${END_OF_BATCH}$`)];
    for await (const event of run({ files: [file], signal: hang.signal, testNamePatterns })) {
      silence.refresh();
      yield event;
    }
  } finally {
    clearTimeout(silence);
  }
}

/**
 * Returns the files whose path contains one of the words, or all files if there are no words.
 * Returns undefined if a word matches no path, which is a mistake.
 */
export function chooseFiles(paths: readonly string[], words: readonly string[]) {
  if (words.length === 0) return paths;
  if (words.some((word) => !paths.some((path) => path.includes(word)))) return undefined;
  return paths.filter((path) => words.some((word) => path.includes(word)));
}

/** Counts tests. A suite counts only if it is skipped as a whole, or fails by itself. */
class Report {
  failed = 0;
  passed = 0;
  private readonly skipped: string[] = [];
  private readonly output = new Map<string, string>();
  private readonly millisecondsByFile = new Map<string, number>();

  constructor(private readonly allowedSkips: RegExp | undefined) {}

  /** Returns the text to print. `entry` is the main file of the process. */
  onEvent({ type, data }: TestEvent, entry: string) {
    switch (type) {
      case "test:pass":
        return this.onPass(data);
      case "test:fail":
        return this.onFail(data, entry);
      case "test:stdout":
      case "test:stderr":
        this.output.set(entry, `${this.output.get(entry) ?? ""}${data.message}`);
        return "";
      default:
        return "";
    }
  }

  /** The elapsed time of each file's tests, without the start of its process. */
  fileTimes(): string {
    const rows = [...this.millisecondsByFile].sort((a, b) => b[1] - a[1]);
    return rows
      .map(([file, ms]) => `${(ms / 1000).toFixed(1).padStart(16)}  ${relative(".", file)}\n`)
      .join("");
  }

  summary(): string {
    const { passed, failed, skipped } = this;
    return `${skipped.join("")}${passed} passed, ${failed} failed${skipped.length > 0 ? `, ${skipped.length} skipped` : ""}\n`;
  }

  private onPass(data: Result<"test:pass">): string {
    const { file = ".", nesting, details } = data;
    if (nesting === 0)
      this.millisecondsByFile.set(file, (this.millisecondsByFile.get(file) ?? 0) + details.duration_ms);
    const reason = data.skip ?? data.todo;
    if (reason === FILTERED_OUT) return "";
    if (reason === undefined) {
      const isFile = data.nesting === 0 && data.file === data.name;
      if (data.details.type !== "suite" && !isFile) this.passed++;
      return "";
    }
    const line = `${data.name} (${relative(".", data.file ?? ".")}): ${reason}\n`;
    if (this.allowedSkips?.test(String(reason)) === false) {
      this.failed++;
      return `FAILED unexpected skip: ${line}`;
    }
    this.skipped.push(`skipped: ${line}`);
    return "";
  }

  private onFail(data: Result<"test:fail">, entry: string) {
    const { error } = data.details;
    if ("failureType" in error && error.failureType === "subtestsFailed") return "";
    this.failed++;
    const output = this.output.get(entry);
    this.output.delete(entry);
    // `data.line` is a line of the transpiled file. The stack has the lines of the source.
    const parts = [`FAILED ${data.name}`, `  in ${data.file}`, indented(describe(error))];
    if (output !== undefined) parts.push("  output:", indented(output));
    return `${parts.join("\n")}\n\n`;
  }
}

function describe(error: Error) {
  const cause = error?.cause ?? error;
  return typeof cause === "string" ? cause : inspect(cause, { depth: 6, maxStringLength: 4000 });
}

function indented(text: string) {
  return text.trimEnd().replace(/^/gm, "    ");
}
