/**
 * Examines a cluster, ours or upstream's, through its public API: `diagnose(await observe(…))`.
 * The package uses no Node built-in, so it also runs in a browser.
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
export { compareHashes } from "./hashes.ts";
export { Metrics } from "./metrics.ts";
export {
  type Certificate,
  discover,
  type Observation,
  type ObserveOptions,
  observe,
  PROBE_PATH,
} from "./observe.ts";
export { keepsTls, type MemberReport, type Observer, stateOf } from "./sample.ts";
export { type Space, spaceByPrefix } from "./space-by-prefix.ts";
export {
  type Condition,
  conditionOf,
  isWorking,
  lacksEntries,
  quorumOf,
  type SurveyResult,
  survey,
} from "./survey.ts";
