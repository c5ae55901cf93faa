/**
 * Examines a cluster, ours or upstream's, through its public API: `diagnose(await observe(…))`.
 */

export { DEFAULT_THRESHOLDS, duration, type Thresholds } from "./cluster-view.ts";
export {
  diagnose,
  FINDING_IDS,
  type Finding,
  type FindingId,
  type MemberSummary,
  type Report,
} from "./diagnose.ts";
export {
  type Certificate,
  discover,
  type Observation,
  type ObserveOptions,
  observe,
  PROBE_PATH,
} from "./observe.ts";
export { type Space, spaceByPrefix } from "./space-by-prefix.ts";
