/**
 * `--auto-repair`: chooses the source, and repairs from it. No operator can override a verdict, so
 * a member with other voters is repaired only from its leader, and the only voter only from the
 * backup.
 */

import { errorMessage, HERE, type Logger } from "@etcd-ts/base";
import type { Archive } from "../archive/archive.ts";
import { isWalComplete, NO_OVERRIDES, type Provenance, type RepairPlan } from "../decisions/repair.ts";
import { planText, type Repair, RepairError, type ReplaySettings } from "./repair.ts";
import { examineBackup, fetchBackup } from "./sources.ts";

export interface AutoSources {
  /** Puts the leader's database at the source's path. Rejects if no leader sends one in time. */
  fetchFromLeader(): Promise<Provenance>;
  /** Opens the backup. It is undefined without `--backup-url`. */
  readonly openArchive: (() => Promise<Archive>) | undefined;
}

type Log = Pick<Logger, "info" | "warn">;

/** Resolves with the plan that it has carried out, or with the reason why there is none. */
export async function autoRepair(
  repair: Repair,
  { fetchFromLeader, openArchive }: AutoSources,
  settings: ReplaySettings,
  log: Log,
): Promise<RepairPlan | string> {
  const isAlone = repair.evidence.otherVoters?.length === 0;
  const source = isAlone ? "the backup" : "the leader";
  let plan: RepairPlan;
  try {
    const from = isAlone ? await fetchFromBackup(repair, openArchive, log) : await fetchFromLeader();
    plan = repair.plan(from, NO_OVERRIDES, settings);
  } catch (error) {
    return `${source}: ${errorMessage(error)}`;
  }
  log.info(HERE, "repairing the database", { source, plan: planText(repair.evidence, plan).join(" ") });
  // A failure from here on ends the start, since the WAL may have changed.
  const kept = repair.install(plan);
  log.warn(HERE, "repaired the database", { source, "damaged-file": kept ?? "" });
  return plan;
}

async function fetchFromBackup(repair: Repair, openArchive: AutoSources["openArchive"], log: Log) {
  if (openArchive === undefined) throw new RepairError("the only voter has no --backup-url");
  const archive = await openArchive();
  const match = await examineBackup(repair, archive);
  // The WAL is checked first, since a download can take long and would not change this verdict.
  const isComplete = isWalComplete(repair.evidence);
  if (isComplete.value !== "yes") throw new RepairError(isComplete.reason);
  const onDamage = (error: string) => log.warn(HERE, "found damage in the backup", { error });
  return await fetchBackup(repair, archive, match, { onDamage });
}
