/**
 * Deterministic simulation: members on a virtual clock and on a disk that loses unsynced data, a
 * workload, and checkers.
 */

export { checkAtomicity, checkDurability } from "./checkers/durability.ts";
export { HashCheck } from "./checkers/hash-kv.ts";
export { checkLeases } from "./checkers/leases.ts";
export { checkLinearizability } from "./checkers/linearizability.ts";
export type { StoredRecord } from "./checkers/record.ts";
export { checkTransactions } from "./checkers/transactions.ts";
export { checkWatch } from "./checkers/watches.ts";
export { type ClusterRunOptions, type ClusterRunResult, runCluster } from "./cluster/run-cluster.ts";
export { ImageBuilder, type Loss } from "./crash-images/image.ts";
export { LOADS, type Load } from "./crash-images/loads.ts";
export { type Recording, record } from "./crash-images/recording.ts";
export { type CrashImageResult, checkRecording } from "./crash-images/run-crash-images.ts";
export { PLANTED_BUGS, type PlantedBug } from "./planted-bugs.ts";
export { GROUP_KEYS, OperationGenerator } from "./workload/clients.ts";
export {
  History,
  LEASED_PREFIX,
  type LeaseHistory,
  type Operation,
  type WatchHistory,
} from "./workload/history.ts";
export { type OperationRequest, type OperationResult, requestOf } from "./workload/requests.ts";
