/**
 * Runs commands of a guide exactly as they are written. The sandbox has its own network with only a
 * loopback device, so the default ports are free. All changes to the checkout and to the system's
 * directories are discarded at the end. Needs root, which CI has.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CommandResult, ROOT, runCommand } from "@etcd-ts/harness";

const DIRECTORIES = ["/usr", "/etc", ROOT];
const NAMESPACES = [
  "--mount",
  "--propagation=private",
  "--net",
  "--pid",
  "--fork",
  "--mount-proc",
  "--kill-child",
];

/** A function for scripts: `wait_for TEXT FILE`. It gives up and shows the file after minutes. */
const WAIT_FOR = `wait_for() {
  for i in $(seq 2400); do if grep -q "$1" "$2"; then return; fi; sleep 0.1; done
  cat "$2" >&2
  exit 1
}`;

/** Runs a bash script in the checkout. It ends at the first command that fails. */
export async function runInSandbox(
  script: string,
  env: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-sandbox-"));
  try {
    const path = join(dir, "script");
    writeFileSync(path, `${enter(dir)}\n${WAIT_FOR}\n${script}\n`);
    return await runCommand("unshare", [...NAMESPACES, "bash", "-euo", "pipefail", path], {
      env: { HOME: dir, SCRATCH: dir, ...env },
    });
  } finally {
    rmSync(dir, { recursive: true });
  }
}

/** Runs a script with pipes on descriptors 0, 1 and 3, and kills it when `use` has settled. */
export async function withSandbox(
  script: string,
  env: Readonly<Record<string, string>>,
  use: (shell: ChildProcess) => Promise<void>,
): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-sandbox-"));
  // Without `exit`, bash would replace itself, and process 1 would no longer reap orphans.
  const shell = spawn("unshare", [...NAMESPACES, "bash", "-ec", `${enter(dir)}\n${script}\nexit`], {
    env: { ...process.env, HOME: dir, ...env },
    stdio: ["pipe", "pipe", "inherit", "pipe"],
  });
  const closed = once(shell, "close");
  try {
    await use(shell);
  } finally {
    shell.kill("SIGKILL");
    await closed;
    rmSync(dir, { recursive: true });
  }
}

/** Changes to each directory go to a temporary layer. `/var/lib` is empty at the beginning. */
function enter(dir: string): string {
  const layers = DIRECTORIES.map((directory, i) => {
    const [upper, work] = [join(dir, `upper-${i}`), join(dir, `work-${i}`)];
    for (const path of [upper, work]) mkdirSync(path);
    return `mount -t overlay overlay -o lowerdir=${directory},upperdir=${upper},workdir=${work} ${directory}`;
  });
  return ["ip link set lo up", ...layers, "mount -t tmpfs tmpfs /var/lib", `cd ${ROOT}`].join("\n");
}

/**
 * Fetches the files for other systems that a package contains. The sandbox has no network, so this
 * must come before anything that makes a package there.
 */
export function preparePackage(): void {
  execFileSync("npm", ["run", "--silent", "prepack"], { cwd: ROOT, stdio: "pipe" });
}

/** For a test's option `skip`. */
export function withoutSandbox(): string | false {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-sandbox-"));
  try {
    execFileSync("unshare", [...NAMESPACES, "bash", "-ec", enter(dir)], { stdio: "ignore" });
    return false;
  } catch {
    return "this user may not make namespaces and overlay mounts";
  } finally {
    rmSync(dir, { recursive: true });
  }
}
