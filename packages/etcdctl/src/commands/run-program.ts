/**
 * Runs a program of the user. It shares the output of etcdctl but not its input, which in a script
 * often belongs to the loop around the call.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { getSystemErrorMap } from "node:util";
import { ignoringSignals } from "@etcd-ts/command-line";
import { ProcessTree } from "./process-tree.ts";

/** Undefined for exit status 0. Otherwise the reason in Go's words, and the exit code. */
export interface ProgramFailure {
  readonly text: string;
  readonly exitCode: number;
}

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
/** Go reports the exit code -1 for a program that a signal has ended. */
const EXIT_BY_SIGNAL = 255;
const KILL_DELAY_MS = 5000;

/** These signals would end etcdctl, and its lock would expire while the program still runs. */
const FORWARDED_SIGNALS = ["SIGHUP", "SIGQUIT", "SIGABRT", "SIGSYS", "SIGTRAP", "SIGSTKFLT"] as const;
/** These signals would end etcdctl too, but a Go program ignores them. */
const IGNORED_SIGNALS = ["SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGPROF", "SIGIO", "SIGPWR", "SIGXCPU"] as const;

/**
 * With `stop`, the program runs under a lock, and signals do not end etcdctl before it. When `stop`
 * aborts, the program and its descendants get SIGTERM, and SIGKILL 5 seconds later. After any
 * signal, this also waits for the descendants.
 */
export async function runUserProgram(
  words: readonly string[],
  variables: Readonly<Record<string, string>>,
  stop?: AbortSignal,
): Promise<ProgramFailure | undefined> {
  const path = findProgram(words[0]!);
  const [program, ...args] = path === undefined ? words : ignoringSignals(words);
  let child: ChildProcess;
  let tree: ProcessTree | undefined;
  if (stop !== undefined) {
    for (const signal of FORWARDED_SIGNALS) process.on(signal, () => tree?.kill(signal));
    // A terminal sends these to the whole tree, and the workers of a shell can outlive it.
    for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => tree?.scan());
    for (const signal of IGNORED_SIGNALS) process.on(signal, () => {});
  }
  try {
    child = spawn(program!, args, {
      stdio: ["ignore", "inherit", "inherit"],
      env: { ...process.env, ...variables },
    });
  } catch (error) {
    // Node emits a few errors and throws the others, such as that for too large an environment.
    return startFailure(words[0]!, path, error as Error);
  }
  tree = new ProcessTree(child, variables.ETCD_LOCK_KEY);
  const terminate = () => {
    tree.kill("SIGTERM");
    setTimeout(() => tree.kill("SIGKILL"), KILL_DELAY_MS).unref();
  };
  stop?.addEventListener("abort", terminate);
  const failure = await new Promise<ProgramFailure | undefined>((resolve) => {
    child.once("error", (error) => resolve(startFailure(words[0]!, path, error)));
    child.once("exit", (code, signal) => {
      if (code === 0) return resolve(undefined);
      if (signal === null) return resolve({ text: `exit status ${code}`, exitCode: code! });
      if (stop !== undefined) tree.scan();
      resolve({ text: `signal: ${SIGNALS[signal] ?? signal}`, exitCode: EXIT_BY_SIGNAL });
    });
  });
  await tree.descendantsEnded();
  stop?.removeEventListener("abort", terminate);
  return failure;
}

function startFailure(
  program: string,
  path: string | undefined,
  error: NodeJS.ErrnoException,
): ProgramFailure {
  const reason = getSystemErrorMap().get(error.errno ?? 0)?.[1] ?? error.message;
  const text =
    path !== undefined || program.includes("/")
      ? `fork/exec ${path ?? program}: ${reason}`
      : `exec: ${JSON.stringify(program)}: executable file not found in $PATH`;
  return { text, exitCode: 1 };
}

/** Without this check, a shell would report in its own words that there is no such program. */
function findProgram(program: string): string | undefined {
  const path = process.env.PATH ?? "";
  const places = program.includes("/")
    ? [program]
    : path.split(":").map((directory) => `${directory}/${program}`);
  return places.find((place) => {
    try {
      accessSync(place, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
