/** `--auto-repair`: before a member starts, verifies its database, and replaces a damaged one. */

import { statSync, writeFileSync } from "node:fs";
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { HERE } from "@etcd-ts/base";
import { Archive, autoRepair, findDamage, Repair } from "@etcd-ts/recovery";
import { dataDirectory, RealDisk, walExists } from "@etcd-ts/storage";
import type { LoadContext } from "../feature.ts";
import { fetchFromLeader } from "./leader-source.ts";

/** Damage that returns within this time comes from a failing disk. */
const REPAIR_INTERVAL_MS = 24 * 3_600_000;
const RETRY_MS = 200;

/** Resolves with the reason if the member must not start. */
export async function repairIfDamaged(context: LoadContext): Promise<string | undefined> {
  const { config, log, onDirectoryLocked } = context;
  const disk = new RealDisk();
  const directory = dataDirectory(config.dataDir, config.walDir);
  if (!walExists(disk, directory.wal)) return undefined;
  let repair = Repair.open(disk, directory);
  if (repair === undefined) {
    log.warn(HERE, "waiting for another process to release the data directory");
    onDirectoryLocked?.();
  }
  for (; repair === undefined; repair = Repair.open(disk, directory)) await delay(RETRY_MS);
  try {
    const search = findDamage(repair);
    let step = search.next();
    for (; !step.done; step = search.next()) await nextTurn();
    if (step.value === undefined) return undefined;
    log.error(HERE, "found a damaged database", { error: step.value });
    const repairedAtMs = lastRepairMs(context);
    if (Math.abs(Date.now() - repairedAtMs) < REPAIR_INTERVAL_MS)
      return `${step.value}. It was already repaired at ${new Date(repairedAtMs).toISOString()}, so check the disk`;
    const outcome = await replaceDatabase(repair, context);
    if (typeof outcome === "string") return `${step.value}. It was not repaired: ${outcome}`;
    writeFileSync(markerOf(context), `${step.value}\n`, { mode: 0o600 });
    return undefined;
  } finally {
    repair.close();
  }
}

/** When `--auto-repair` last replaced this member's database, as Unix time. It is 0 if it never has. */
export function lastRepairMs(context: LoadContext): number {
  return statSync(markerOf(context), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function markerOf({ config }: LoadContext): string {
  return `${dataDirectory(config.dataDir, config.walDir).member}/auto-repair`;
}

function replaceDatabase(repair: Repair, context: LoadContext) {
  const { backupUrl, backupSecretFile, backupIdentityFile, ...config } = context.config;
  const openArchive = () => Archive.openWithKeyFiles(backupUrl, backupSecretFile, backupIdentityFile);
  const sources = {
    fetchFromLeader: () => fetchFromLeader(repair, context),
    openArchive: backupUrl === "" ? undefined : openArchive,
  };
  const settings = {
    heartbeatMs: config.heartbeatInterval,
    electionMs: config.electionTimeout,
    learnersMax: config.maxLearners,
  };
  return autoRepair(repair, sources, settings, context.log);
}
