/**
 * Examines a cluster, ours or upstream's, through its public API: `diagnose(await observe(…))`.
 * The package uses no Node built-in, so it also runs in a browser.
 */

export { DEFAULT_THRESHOLDS, duration, stateOf, type Thresholds } from "./cluster-view.ts";
export {
  diagnose,
  FINDING_IDS,
  type Finding,
  type FindingId,
  type MemberSummary,
  type Report,
} from "./diagnose.ts";
export { Metrics } from "./metrics.ts";
export {
  type Certificate,
  discover,
  type HttpResponse,
  keepsTls,
  type Observation,
  type ObserveOptions,
  observe,
  PROBE_PATH,
} from "./observe.ts";
export { type Space, spaceByPrefix } from "./space-by-prefix.ts";
