/**
 * Assigns the test files to the three tiers: `npm test` (a minute), `.ci/run` (15 minutes) and
 * `.ci/run --full`. Each entry is a part of a path. `--times` shows what a file costs.
 */

/** These unit and integration tests run with `--all` or by name, and not in a plain `npm test`. */
export const COSTLY_TESTS = [
  // The simulator, except for the scripted cases of `forwarded-writes` and `lost-write`.
  "dev/sim/src/cluster/cluster",
  "dev/sim/src/cluster/catch-up",
  "dev/sim/src/cluster/database-damage",
  "dev/sim/src/cluster/early-election",
  "dev/sim/src/cluster/known-bugs",
  "dev/sim/src/cluster/received-snapshot",
  "dev/sim/src/crash-images/",
  "dev/sim/src/damage/",
  "dev/sim/src/planted-bugs",
  "dev/sim/src/recovery/",
  "dev/sim/src/simulation",
  "dev/tools/src/fuzz/",
  "dev/tools/src/test/",
  "integration/library",
  "integration/backup",
  "integration/proxy",
  "integration/console",
  "integration/discovery",
  "integration/client-rotation",
  "integration/client-tracing",
  "base/src/real-thread",
  "base/src/real-native-gate",
  "stalls/stall-monitor",
  "etcdutl/src/",
  "mvcc/src/checkpoint/",
  "hash-scan",
  "backend-model",
  "backend/storage-threads",
  "backend/defragmentation",
  "wal-damage",
  "wal-thread",
  "whole-file",
  "upstream-check",
  "bbolt/database.test",
  "uploader.test",
  "proto/src/codec.test",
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
