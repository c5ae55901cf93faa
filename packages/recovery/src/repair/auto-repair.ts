/**
 * The sources of `--auto-repair`, in their order. It has no overrides, so a member with other
 * voters is repaired only from its leader, and the only voter from the backup or its WAL.
 */

import { errorMessage, HERE, type Logger, toError } from "@etcd-ts/base";
import type { Archive } from "../archive/archive.ts";
import { isWalComplete, NO_OVERRIDES, type Provenance, type RepairPlan } from "../decisions/repair.ts";
import { planText, type Repair, type ReplaySettings } from "./repair.ts";
import { examineBackup, fetchBackup, startEmpty } from "./sources.ts";

export interface AutoSources {
  /** Puts the leader's database at the source's path. Rejects if no leader sends one in time. */
  fetchFromLeader(): Promise<Provenance>;
  /** Undefined without `--backup-url`. */
  readonly openArchive: (() => Promise<Archive>) | undefined;
}

/** Resolves with the plan that it has carried out, or with the reasons why there is none. */
export async function autoRepair(
  repair: Repair,
  { fetchFromLeader, openArchive }: AutoSources,
  settings: ReplaySettings,
  log: Pick<Logger, "info" | "warn">,
): Promise<RepairPlan | string> {
  const sources = new Map<string, () => Promise<Provenance>>();
  const failures: string[] = [];
  if (repair.evidence.otherVoters?.length !== 0) sources.set("the leader", fetchFromLeader);
  else {
    if (openArchive !== undefined) {
      repair.archivedIndex = undefined;
      try {
        const archive = await openArchive();
        const match = await examineBackup(repair, archive);
        const onDamage = (error: string) => log.warn(HERE, "found damage in the backup", { error });
        sources.set("the backup", () => fetchBackup(repair, archive, match, { onDamage }));
      } catch (error) {
        failures.push(`the backup: ${errorMessage(error)}`);
      }
    }
    sources.set("the WAL", async () => startEmpty(repair));
    const isComplete = isWalComplete(repair.evidence);
    if (isComplete.value !== "yes") return [isComplete.reason, ...failures].join("; ");
  }
  for (const [source, fetch] of sources) {
    const plan = await fetch()
      .then((provenance) => repair.plan(provenance, NO_OVERRIDES, settings))
      .catch(toError);
    if (plan instanceof Error) {
      failures.push(`${source}: ${plan.message}`);
      continue;
    }
    log.info(HERE, "repairing the database", { source, plan: planText(repair.evidence, plan).join(" ") });
    // A failure from here on ends the start, since the WAL may have changed.
    const kept = repair.install(plan);
    log.warn(HERE, "repaired the database", { source, "damaged-file": kept ?? "" });
    return plan;
  }
  return failures.join("; ");
}
