/**
 * Plays sessions that were recorded from the original's etcdctl with ours: output, errors, client
 * log and exit codes must be the same. The sessions and their player lie beside the checkout.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ours, ROOT, upstream, withoutUpstream } from "@etcd-ts/harness";

const folder = join(ROOT, "..", "shared", "golden", "cli");
const player = join(folder, "record.mjs");

/** Why sessions cannot be played here. False if they can. */
export const sessionsAreMissing =
  withoutUpstream("etcd", "etcdutl") || (!existsSync(player) && "the recorded sessions are not here");

export interface PlayOptions {
  /** Whose server answers. */
  readonly server?: "ours" | "original";
  /** The texts of failed connections come from Go's libraries. */
  readonly withoutClientLog?: boolean;
}

/** Returns what the player prints: differences, and how many sessions are equal. */
export function playSessions(sessions: readonly string[], options: PlayOptions = {}): string {
  const tools = mkdtempSync(join(tmpdir(), "etcdctl-e2e-"));
  const server = options.server === "original" ? upstream("etcd") : ours("etcd");
  const programs = { etcdctl: ours("etcdctl"), etcdutl: upstream("etcdutl"), etcd: server };
  for (const [name, program] of Object.entries(programs)) symlinkSync(program, join(tools, name));
  const flags = options.withoutClientLog ? ["--no-client-log"] : [];
  const recorded = ["--check", join(folder, "3.7.1"), "--only", sessions.join(",")];
  try {
    const { stdout } = spawnSync(process.execPath, [player, "--bin-dir", tools, ...flags, ...recorded], {
      encoding: "utf8",
      maxBuffer: 1 << 26,
    });
    return stdout;
  } finally {
    rmSync(tools, { recursive: true, force: true });
  }
}

export function mustPlayAlike(sessions: readonly string[], options?: PlayOptions): void {
  const printed = playSessions(sessions, options);
  assert.match(printed, new RegExp(`^${sessions.length} equal, 0 differ$`, "m"), printed.slice(-8000));
}
