/**
 * Runs test files with `node:test`, each in its own process, and reports the results: failures in
 * full, every skipped test or suite by name, the slowest files, and `N passed, N failed`.
 */
import { relative } from "node:path";
import { run } from "node:test";
import type { TestEvent } from "node:test/reporters";
import { inspect } from "node:util";

const SLOWEST_FILES_SHOWN = 10;
/** Node 20 reports the tests that a name pattern excludes as skipped, with this reason. */
const FILTERED_OUT = "test name does not match pattern";

export interface RunOptions {
  /** The number of files that run concurrently. */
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
}

type Result<Type> = Extract<TestEvent, { type: Type }>["data"];

/** Resolves to whether no test failed. */
export async function runFiles(files: readonly string[], options: RunOptions): Promise<boolean> {
  print(`running ${files.length} test files\n`);
  const report = new Report(options.allowedSkips);
  const queue = files.values();
  const finished: { file: string; seconds: number }[] = [];
  const work = async () => {
    for (const file of queue) {
      const startMs = performance.now();
      for await (const event of eventsOf(file, options)) print(report.onEvent(event));
      finished.push({ file, seconds: (performance.now() - startMs) / 1000 });
      if (process.stdout.isTTY) print(`${finished.length} done`);
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  if (files.length > SLOWEST_FILES_SHOWN) {
    print("slowest files:\n");
    for (const { file, seconds } of finished
      .sort((a, b) => b.seconds - a.seconds)
      .slice(0, SLOWEST_FILES_SHOWN))
      print(`${seconds.toFixed(1).padStart(8)} s  ${relative(".", file)}\n`);
  }
  print(report.summary());
  if (options.namePattern === undefined || report.passed + report.failed > 0) return report.failed === 0;
  print(`no test that ran matches ${options.namePattern}\n`);
  return false;
}

/** On a terminal, the text replaces the number of files that are done. */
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
    for await (const event of run({ files: [file], signal: hang.signal, testNamePatterns: namePattern })) {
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
  private readonly output = new Map<string | undefined, string>();
  private readonly allowedSkips: RegExp | undefined;

  constructor(allowedSkips: RegExp | undefined) {
    this.allowedSkips = allowedSkips;
  }

  /** Returns the text to print. */
  onEvent({ type, data }: TestEvent) {
    switch (type) {
      case "test:pass":
        return this.onPass(data);
      case "test:fail":
        return this.onFail(data);
      case "test:stdout":
      case "test:stderr":
        this.output.set(data.file, `${this.output.get(data.file) ?? ""}${data.message}`);
        return "";
      default:
        return "";
    }
  }

  summary(): string {
    const { passed, failed, skipped } = this;
    return `${skipped.join("")}${passed} passed, ${failed} failed${skipped.length > 0 ? `, ${skipped.length} skipped` : ""}\n`;
  }

  private onPass(data: Result<"test:pass">): string {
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

  private onFail(data: Result<"test:fail">) {
    const { error } = data.details;
    if ("failureType" in error && error.failureType === "subtestsFailed") return "";
    this.failed++;
    const output = this.output.get(data.file);
    this.output.delete(data.file);
    const place = `${data.file}${data.line ? `:${data.line}` : ""}`;
    const parts = [`FAILED ${data.name}`, `  in ${place}`, indented(describe(error))];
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
