/**
 * The executable `etcd`: reads the command line, creates configuration and log, runs the server,
 * and ends the process.
 */

import { HERE, type LogFields, notifyInitDaemon } from "@etcd-ts/base";
import { ignoreSignals, limitExitTime } from "@etcd-ts/command-line";
import type { Config } from "@etcd-ts/embed";
import { LoggedStartError, type RunningServer, runServer } from "@etcd-ts/embed";
import { drainOutputs, isPersonReading } from "@etcd-ts/logging";
import { ListenerError } from "@etcd-ts/transport";
import { startUp } from "./config/start-up.ts";
import { pastEndOfLife } from "./node-support.ts";
import { tuneRuntime } from "./runtime.ts";
import { summaryText } from "./terminal.ts";

/** After this time, the threads have started, and the code for the first requests is compiled. */
const WARM_UP_MS = 500;

ignoreSignals();
limitExitTime();
process.on("exit", drainOutputs);
const start = startUp({
  words: [process.argv[1] ?? "etcd", ...process.argv.slice(2)],
  env: process.env,
  isPerson: isPersonReading(),
  print: (text) => process.stdout.write(text),
  printError: (text) => process.stderr.write(text),
});

export { summaryText };

/** `npm start` replaces this. */
export const hooks = {
  onServing(config: Config): void {
    if (isPersonReading()) process.stderr.write(summaryText(config));
  },
};

/** Set by the launcher. Compiled code is reusable only if it is saved before V8's flags change. */
export const compileCache = { save() {} };

if (start.kind === "exit") process.exitCode = start.code;
else void serve(start);

async function serve({ config, log }: Extract<typeof start, { readonly kind: "run" }>): Promise<void> {
  const onFatal = (cause: unknown) => {
    log.fatal(HERE, "fatal error", errorFields(cause));
    process.exit(1);
  };
  process.on("uncaughtException", onFatal);
  let server: RunningServer | undefined;
  let stopping = false;
  const stop = (end: () => void) => {
    // Further signals do not make the stop faster.
    if (stopping) return;
    stopping = true;
    if (server === undefined) end();
    else server.stop().then(end, onFatal);
  };
  const onRemoved = () => {
    if (stopping) return;
    const error = "the member has been permanently removed from the cluster";
    log.warn(HERE, "server error", { error });
    log.warn(HERE, "data-dir used by this member must be removed", {
      "data-dir": config.dataDir,
    });
    stop(() => process.exit(0));
  };
  const onSignal = (signal: NodeJS.Signals) => {
    if (stopping) return;
    log.info(HERE, "received signal; shutting down", { signal: SIGNAL_WORDS[signal] });
    stop(() => {
      if (server !== undefined) compileCache.save();
      endBySignal(signal);
    });
  };
  // A start can wait indefinitely for a quorum or a lock, and PID 1 has no default signal actions.
  process.on("SIGTERM", onSignal);
  process.on("SIGINT", onSignal);
  const setFlags = tuneRuntime();
  try {
    server = await runServer(config, log, {
      onFatal,
      onRemoved,
      onReady: () => notifyInitDaemon(log),
    });
  } catch (error) {
    if (error instanceof LoggedStartError) process.exit(1);
    log.fatal(
      HERE,
      error instanceof ListenerError ? "listener failed" : "discovery failed",
      errorFields(error),
    );
    process.exit(1);
  }
  const endOfLife = pastEndOfLife(process.versions.node, Date.now());
  if (endOfLife !== undefined)
    log.warn(HERE, "this version of Node no longer gets security fixes; use a newer one", {
      "node-version": process.version,
      "end-of-life": endOfLife,
    });
  hooks.onServing(server.config);
  setTimeout(() => {
    compileCache.save();
    setFlags();
  }, WARM_UP_MS).unref();
}

function errorFields(cause: unknown): LogFields {
  return cause instanceof Error
    ? { error: cause.message, stacktrace: cause.stack }
    : { error: String(cause) };
}

const SIGNAL_WORDS: Partial<Record<NodeJS.Signals, string>> = { SIGTERM: "terminated", SIGINT: "interrupt" };

/** Ends the process by the signal itself, so that the exit status is the same as upstream's. */
function endBySignal(signal: NodeJS.Signals): void {
  // The first process of a container cannot end itself with a signal.
  if (process.pid === 1) process.exit(0);
  drainOutputs();
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}
