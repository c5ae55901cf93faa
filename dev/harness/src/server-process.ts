/** One run of a server with any command line: its output, and its end. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";

/** A start can take very long on a busy machine. A failed one is noticed at once, by its exit. */
const LOG_TIMEOUT_MS = 300_000;
const STOP_TIMEOUT_MS = 60_000;
const LOG_TAIL_CHARS = 1_000_000;

/** How a process ended: with the exit code `code`, or by the signal `signal`. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** The environment has only `PATH` and `env`. Only root can set `uid`. */
export interface ProcessOptions extends Pick<SpawnOptions, "env" | "cwd" | "uid" | "detached"> {
  /** A file to which standard error is appended. Only its tail then stays in memory. */
  readonly logFile?: string;
}

export class ServerProcess {
  stdout = "";
  stderr = "";
  /** Set when the process has ended and all its output was read. */
  exit: Exit | undefined;
  readonly ended: Promise<Exit>;
  readonly child: ChildProcess;

  constructor(command: string, args: readonly string[], options: ProcessOptions = {}) {
    const { cwd, uid, detached, logFile } = options;
    const env = { PATH: process.env.PATH, ...options.env };
    const child = spawn(command, args, {
      env,
      cwd,
      uid,
      gid: uid,
      detached,
      stdio: ["ignore", "pipe", "pipe"],
    });
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.stderr += text;
      if (logFile === undefined) return;
      appendFileSync(logFile, text);
      if (this.stderr.length > 2 * LOG_TAIL_CHARS) this.stderr = this.stderr.slice(-LOG_TAIL_CHARS);
    });
    this.child = child;
    this.ended = once(child, "close").then(([code, signal]) => {
      this.exit = { code, signal };
      return this.exit;
    });
  }

  /** Resolves when standard error contains the text. Throws if the process ends first. */
  async logged(text: string): Promise<void> {
    const signal = AbortSignal.timeout(LOG_TIMEOUT_MS);
    while (!this.stderr.includes(text)) {
      if (this.exit) throw new Error(`the process ended without logging "${text}":\n${this.stderr}`);
      if (signal.aborted)
        throw new Error(`"${text}" was not logged in ${LOG_TIMEOUT_MS} ms:\n${this.stderr}`);
      // After the timeout, the next iteration throws.
      await Promise.race([once(this.child.stderr!, "data", { signal }).catch(() => {}), this.ended]);
    }
  }

  /** Sends the signal and waits for the end. Kills the process and throws if it does not end. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<Exit> {
    this.child.kill(signal);
    let isKilled = false;
    const timer = setTimeout(() => {
      isKilled = this.child.kill("SIGKILL");
    }, STOP_TIMEOUT_MS);
    const exit = await this.ended;
    clearTimeout(timer);
    if (isKilled)
      throw new Error(`the process did not end within ${STOP_TIMEOUT_MS} ms of ${signal}:\n${this.stderr}`);
    return exit;
  }
}
