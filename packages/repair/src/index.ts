/**
 * Replaces the damaged database of a stopped member under its intact WAL. Start at `repair.ts`.
 * `etcdutl repair`, `--auto-repair` and the simulator use it. `restored-member.ts` makes a new
 * member from a copy of a database, for `etcdutl snapshot restore` and `--auto-restore`.
 */

export { findDamage } from "./find-damage.ts";
export { type Plan, type Provenance, planText, RepairError, UnprovenSourceError } from "./plan.ts";
export { Repair } from "./repair.ts";
export { type RestoredCluster, writeRestored } from "./restored-member.ts";
export { fetchBackup, fetchStream, startEmpty } from "./sources.ts";
