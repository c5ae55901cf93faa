/**
 * What the operator's tools in etcdctl and the console share. The entry points `/doctor` and
 * `/undo` build on it. The package uses no Node built-in, so it also runs in a browser.
 */

export { compareHashes } from "./members/hashes.ts";
export { Metrics } from "./members/metrics.ts";
export { keepsTls, type MemberReport, stateOf } from "./members/sample.ts";
export {
  type Condition,
  conditionOf,
  isWorking,
  lacksEntries,
  quorumOf,
  type SurveyResult,
  survey,
} from "./members/survey.ts";
export { FIRST_PAGE_KEYS, nextPageKeys, readPages } from "./read-pages.ts";
