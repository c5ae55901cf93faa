/** Reverts changes on a live cluster, for `etcdctl undo` and the console. Start at `plan.ts`. */

export { applyUndo, exceedsSizeLimit, phaseOf } from "./apply.ts";
export {
  type Cluster,
  EVERYTHING,
  inRange,
  leaseExists,
  type OnEvent,
  type Range,
  readKeys,
} from "./cluster.ts";
export { kubernetesRisks } from "./kubernetes.ts";
export {
  mustAgree,
  planUndo,
  revisionsName,
  type Source,
  type State,
  type UndoChange,
  type UndoPlan,
} from "./plan.ts";
export type { SourceLine, SourceRequest } from "./source-protocol.ts";
