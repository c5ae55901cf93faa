/** Runs a command to its end, and returns its output and exit status. */
import { spawn } from "node:child_process";

/** Only a command that hangs takes this long, even on a slow and busy machine. */
const TIMEOUT_MS = 300_000;

export interface CommandResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number | null;
}

export interface CommandOptions {
  readonly input?: string | Uint8Array;
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** For a command that is meant to run for minutes. */
  readonly timeoutMs?: number;
}

export function runCommand(
  program: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const env = { PATH: process.env.PATH ?? "", ...options.env };
    const { cwd, timeoutMs = TIMEOUT_MS } = options;
    const child = spawn(program, args, { env, cwd, stdio: "pipe", timeout: timeoutMs });
    let [stdout, stderr] = ["", ""];
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr += text;
    });
    child.once("error", reject);
    child.once("close", (code) => resolve({ stdout, stderr, code }));
    child.stdin.on("error", () => {}); // The program may end without reading its input.
    child.stdin.end(options.input);
  });
}

/** Runs the command and returns its output. Throws if the exit code is not 0. */
export async function mustRun(
  program: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<string> {
  const { stdout, stderr, code } = await runCommand(program, args, options);
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} ended with ${code}: ${stderr}${stdout}`);
  return stdout;
}
