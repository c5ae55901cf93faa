/** `--auto-repair`: repairs this member before it starts, and serves the repairs of its peers. */

import { DatabaseError } from "@etcd-ts/storage";
import type { Attach, LoadContext } from "../feature.ts";
import { attachDatabaseEndpoint } from "./database-endpoint.ts";
import { repairIfDamaged } from "./start-repair-on-demand.ts";

export async function loadAutoRepair(context: LoadContext): Promise<Attach> {
  const failure = await repairIfDamaged(context);
  if (failure !== undefined) throw new DatabaseError(failure);
  return attachDatabaseEndpoint;
}
