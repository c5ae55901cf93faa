/**
 * Runs a program of the user. It shares the output of etcdctl but not its input, which in a script
 * often belongs to the loop around the call.
 */

import { spawn } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { ignoringSignals } from "@etcd-ts/command-line";

/** Undefined for exit status 0. Otherwise the reason in Go's words, and the exit code. */
export interface ProgramFailure {
  readonly text: string;
  readonly exitCode: number;
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: "no such file or directory",
  EACCES: "permission denied",
};

/** Signals by the names that Go gives them. */
const SIGNALS: Readonly<Partial<Record<NodeJS.Signals, string>>> = {
  SIGHUP: "hangup",
  SIGINT: "interrupt",
  SIGQUIT: "quit",
  SIGABRT: "aborted",
  SIGKILL: "killed",
  SIGSEGV: "segmentation fault",
  SIGTERM: "terminated",
};
/** Go's -1. */
const EXIT_BY_SIGNAL = 255;
const KILL_DELAY_MS = 5000;

/** They would end etcdctl, and its lock would expire under the program. */
const FORWARDED_SIGNALS = ["SIGHUP", "SIGQUIT", "SIGABRT", "SIGSYS", "SIGTRAP", "SIGSTKFLT"] as const;
/** The same, but a Go program ignores these. */
const IGNORED_SIGNALS = ["SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGPROF", "SIGIO", "SIGPWR", "SIGXCPU"] as const;

/**
 * With `stop`, the program runs under a lock, and signals do not end etcdctl before it. When `stop`
 * aborts, the program gets SIGTERM, and SIGKILL 5 seconds later.
 */
export function runUserProgram(
  words: readonly string[],
  variables: Readonly<Record<string, string>>,
  stop?: AbortSignal,
): Promise<ProgramFailure | undefined> {
  const [program, ...args] = isFound(words[0]!) ? ignoringSignals(words) : words;
  if (stop !== undefined) {
    for (const signal of FORWARDED_SIGNALS) process.on(signal, () => child.kill(signal));
    for (const signal of IGNORED_SIGNALS) process.on(signal, () => {});
  }
  const child = spawn(program!, args, {
    stdio: ["ignore", "inherit", "inherit"],
    env: { ...process.env, ...variables },
  });
  const terminate = () => {
    child.kill("SIGTERM");
    setTimeout(() => child.kill("SIGKILL"), KILL_DELAY_MS).unref();
  };
  stop?.addEventListener("abort", terminate);
  child.once("close", () => stop?.removeEventListener("abort", terminate));
  return new Promise((resolve) => {
    child.once("error", (error: NodeJS.ErrnoException) => {
      const reason = REASONS[error.code ?? ""] ?? error.message;
      const isPath = program!.includes("/");
      const text = isPath
        ? `fork/exec ${program}: ${reason}`
        : `exec: ${JSON.stringify(program)}: executable file not found in $PATH`;
      resolve({ text, exitCode: 1 });
    });
    child.once("exit", (code, signal) => {
      if (code === 0) return resolve(undefined);
      if (signal === null) return resolve({ text: `exit status ${code}`, exitCode: code! });
      resolve({ text: `signal: ${SIGNALS[signal] ?? signal}`, exitCode: EXIT_BY_SIGNAL });
    });
  });
}

/** Without this check, a shell would report in its own words that there is no such program. */
function isFound(program: string): boolean {
  const path = process.env.PATH ?? "";
  const places = program.includes("/")
    ? [program]
    : path.split(":").map((directory) => `${directory}/${program}`);
  return places.some((place) => {
    try {
      accessSync(place, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
