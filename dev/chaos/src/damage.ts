/** Damages the database of a stopped member, and repairs it with interruptions. */
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "@etcd-ts/base";
import { mustRun, ours, ServerProcess } from "@etcd-ts/harness";
import { type ChaosCluster, eventually } from "./cluster.ts";
import type { Machine } from "./machine.ts";

const PAGE_BYTES = 4096;
const KILLS = 4;
/** About as long as a repair takes. */
const KILL_MS_MAX = 2000;

export function damageDatabase({ member }: Machine, random: Random): void {
  const directory = join(member.dataDir, "member");
  const path = join(directory, "snap", "db");
  // The disk is small, and --auto-repair gives up on a second damage.
  for (const name of readdirSync(directory))
    if (/^(db\.damaged|auto-repair)/.test(name)) rmSync(join(directory, name));
  const kind = random.below(4);
  if (kind === 0) return rmSync(path);
  if (kind === 1) return truncateSync(path, Math.min(statSync(path).size, 2 * PAGE_BYTES));
  const bytes = readFileSync(path);
  if (kind === 2) bytes.fill(0, 0, 2 * PAGE_BYTES);
  else for (let at = 2 * PAGE_BYTES + 100; at < bytes.length; at += PAGE_BYTES) bytes[at]! ^= 1;
  writeFileSync(path, bytes);
}

/** With `--auto-repair` among the server's flags, the next start completes the repair. */
export async function repairDatabase(cluster: ChaosCluster, victim: Machine, random: Random): Promise<void> {
  if (victim.member.flags.includes("--auto-repair")) {
    for (let i = 0; i < KILLS; i++) {
      victim.start();
      await sleep(random.below(KILL_MS_MAX));
      await victim.stop();
    }
    return;
  }
  const { dataDir } = victim.member;
  const identity = { cacert: cluster.authority.cert, ...cluster.authority.issue({ commonNames: ["root"] }) };
  const tls = (["cacert", "cert", "key"] as const).map((name) => {
    writeFileSync(`${dataDir}.${name}`, identity[name]);
    return `--${name}=${dataDir}.${name}`;
  });
  const peers = cluster.machines.filter((machine) => machine !== victim);
  const command = () => [
    `--net=/run/netns/${victim.host.name}`,
    ...[ours("etcdutl"), "repair", `--data-dir=${dataDir}`, ...tls],
    `--from-peer=${peers[random.below(peers.length)]!.member.clientUrl}`,
  ];
  for (let i = 0; i < KILLS; i++) {
    const run = new ServerProcess("nsenter", command());
    await Promise.race([run.ended, sleep(random.below(KILL_MS_MAX))]);
    run.child.kill("SIGKILL");
    await run.ended;
  }
  await eventually(`repair ${victim.host.name}`, () => mustRun("nsenter", command()));
}
