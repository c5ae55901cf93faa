/**
 * Replaces the damaged database of a stopped member under its intact WAL. Start at `repair.ts`.
 * `etcdutl repair`, `--auto-repair` and the simulator use it.
 */

export { findDamage } from "./find-damage.ts";
export { type Plan, type Provenance, planText, RepairError, UnprovenSourceError } from "./plan.ts";
export { Repair } from "./repair.ts";
export { fetchBackup, fetchStream, startEmpty } from "./sources.ts";
