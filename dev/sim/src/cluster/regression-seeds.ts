/**
 * Seeds that once failed, and what they showed. They are run before all others. Changes to the
 * simulation also change the run of a seed, so each bug has its own test too.
 */

export const REGRESSION_SEEDS: readonly { readonly seed: number; readonly showed: string }[] = [
  { seed: 2, showed: "a log is trimmed before raft has heard that it is applied" },
  { seed: 10, showed: "a compaction that begins while HashKV is computed changes the hash" },
  { seed: 11, showed: "a leader does not know a lease whose grant a follower has acknowledged" },
  { seed: 659927327104, showed: "a received database is removed before the member has opened it" },
];
