/**
 * Assigns the test files to the three tiers: `npm test` (a minute), `.ci/run` (15 minutes) and
 * `.ci/run --full`. Each entry is a part of a path. `--times` shows what a file costs.
 */

/** These unit and integration tests run with `--all` or by name, and not in a plain `npm test`. */
export const COSTLY_TESTS = [
  "PLACEHOLDER",
];

/**
 * The end-to-end tests of `.ci/run`: some of every subject. They need no upstream release but 3.7,
 * and no program but Chromium.
 */
export const END_TO_END_SAMPLE = [
  "cli/etcdctl-errors.",
  "cli/shell-scripts.",
  "client/client-faults.",
  "client/lock-",
  "cluster/three-members.",
  "cluster/early-election.",
  "cluster/damaged-snapshot.",
  "compat/golden-grpc.",
  "compat/golden-sample.",
  "compat/differential.",
  "compat/mixed-cluster.",
  "features/console-interface.",
  "features/corruption-spread.",
  "features/member-replace.",
  "packaging/executables.",
  "process/process-lifecycle.",
  "process/stop.",
  "security/permission-matrix.",
  "security/secure-cluster.",
];
