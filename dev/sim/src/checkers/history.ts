/** The checks of the clients' history that every run under load ends with. */

import { GROUP_KEYS } from "../workload/clients.ts";
import type { History } from "../workload/history.ts";
import { checkAtomicity, checkDurability, compactedAtMost } from "./durability.ts";
import { checkLeases } from "./leases.ts";
import { checkLinearizability } from "./linearizability.ts";
import type { StoredRecord } from "./record.ts";
import { checkTransactions } from "./transactions.ts";
import { checkReceived, checkWatch } from "./watches.ts";

/** Returns the faults. The first watch of the history must cover all keys. */
export function checkHistory(
  history: History,
  records: readonly StoredRecord[],
  leasesLeft: number,
): string[] {
  const floor = compactedAtMost(history);
  return [
    ...checkDurability(history, records),
    ...checkAtomicity(history, records, GROUP_KEYS),
    ...checkLinearizability(history, records),
    ...checkTransactions(history, records),
    ...checkLeases(history, records, leasesLeft),
    ...history.watches.flatMap((timeline) => checkWatch(timeline, records, floor)),
    ...checkReceived(history.watches[0]!, history),
  ];
}
