/** `--auto-repair`: repairs this member before it starts, and serves the repairs of its peers. */

import { gauge } from "@etcd-ts/base";
import { DatabaseError } from "@etcd-ts/storage";
import type { Attach, LoadContext } from "../feature.ts";
import { attachDatabaseEndpoint } from "./database-endpoint.ts";
import { lastRepairMs, repairIfDamaged } from "./start-repair-on-demand.ts";

export async function loadAutoRepair(context: LoadContext): Promise<Attach> {
  const failure = await repairIfDamaged(context);
  if (failure !== undefined) throw new DatabaseError(failure);
  const repairedAt = gauge(
    "etcd_server_repair_timestamp_seconds",
    "When --auto-repair last replaced the database. 0 if it never has.",
    lastRepairMs(context) / 1000,
  );
  return async (member) => ({ ...(await attachDatabaseEndpoint(member)), metrics: () => [repairedAt] });
}
