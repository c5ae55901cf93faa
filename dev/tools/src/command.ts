/** What the development commands share: flags, `--help`, other programs, messages and errors. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { type ParseArgsConfig, parseArgs } from "node:util";

/**
 * Like `parseArgs`, but `--help` prints the header comment of the command's file, and an unknown
 * flag exits with a message.
 */
export function readFlags<const T extends ParseArgsConfig>(config: T): ReturnType<typeof parseArgs<T>> {
  if (process.argv.includes("--help") || process.argv.includes("-h")) {
    const header = /\/\*\*([\s\S]*?)\*\//.exec(readFileSync(process.argv[1]!, "utf8"))?.[1] ?? "";
    console.log(header.replace(/^ ?\* ?| +$/gm, "").trim());
    process.exit(0);
  }
  try {
    return parseArgs(config);
  } catch (error) {
    return fail(`${(error as Error).message.split(". ")[0]}; see --help`);
  }
}

/** Exits with a message that names `what`, unless `text` is a positive number. */
export function positiveNumber(what: string, text: string | number): number {
  const value = Number(text);
  return value > 0 && Number.isFinite(value) ? value : fail(`${what} must be a positive number`);
}

/** Runs a program and returns its standard output. Exits if it fails. Go needs no C compiler. */
export function outputOf(cwd: string, program: string, ...args: string[]): string {
  const { status, error, stdout } = spawnSync(program, args, {
    cwd,
    env: { ...process.env, CGO_ENABLED: "0" },
    stdio: ["ignore", "pipe", "inherit"],
    encoding: "utf8",
  });
  if (error !== undefined) fail(`cannot run ${program}: ${error.message}`);
  if (status !== 0) fail(`${stdout}${program} ${args.join(" ")} failed`);
  return stdout;
}

/** Prints a progress message. Standard output is reserved for results. */
export function log(line: string): void {
  process.stderr.write(`${line}\n`);
}

export function fail(message: string): never {
  log(message);
  process.exit(1);
}
