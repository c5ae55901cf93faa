/**
 * Signals that the programs ignore: those that mean nothing to them, and those that the caller
 * ignores, as `nohup` does with SIGHUP, and a script with SIGINT for what it runs in the
 * background. Node restores the default actions of the latter when it starts, so the first lines of
 * bin/NAME hand them on in a variable.
 */

/**
 * Signals that mean nothing to the programs, and that upstream ignores too. By default they would
 * end the process, and SIGUSR1 would open Node's debugger to every user of this machine.
 */
const MEANINGLESS = [
  "SIGUSR1",
  "SIGUSR2",
  "SIGALRM",
  "SIGVTALRM",
  "SIGPROF",
  "SIGXCPU",
  "SIGIO",
  "SIGPWR",
] as const;

const VARIABLE = "ETCD_TS_IGNORED";
const BITS = { SIGHUP: 1, SIGINT: 2 } as const;

const ignored: (keyof typeof BITS)[] = [];

/** The program can still add a handler of its own for a signal. */
export function ignoreSignals(): void {
  // V8's profiler takes its samples with SIGPROF.
  const isProfiled = /--(cpu-)?prof\b/.test(`${process.execArgv} ${process.env.NODE_OPTIONS}`);
  for (const signal of MEANINGLESS) if (signal !== "SIGPROF" || !isProfiled) process.on(signal, () => {});
  const bits = Number(process.env[VARIABLE] ?? 0);
  delete process.env[VARIABLE];
  for (const signal of ["SIGHUP", "SIGINT"] as const) {
    if ((bits & BITS[signal]) === 0) continue;
    ignored.push(signal);
    process.on(signal, () => {});
  }
}

/**
 * Returns the words of a command that runs `words` and ignores the same signals as this process.
 */
export function ignoringSignals(words: readonly string[]): readonly string[] {
  const names = ignored.filter((signal) => process.listenerCount(signal) === 1);
  if (names.length === 0) return words;
  const trap = `trap "" ${names.map((name) => name.slice("SIG".length)).join(" ")}`;
  return ["sh", "-c", `${trap}; exec "$@"`, "sh", ...words];
}
