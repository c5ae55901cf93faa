/**
 * The configuration of a member: the values of all flags, after precedence, validation and
 * adjustment. Durations are in nanoseconds, except for `heartbeatInterval` and `electionTimeout`
 * (milliseconds) and `authTokenTtl` (seconds). Where 0 means a default of the storage or of
 * compaction, `effective` returns the real value.
 */
import {
  err,
  HOUR,
  MILLISECOND,
  MINUTE,
  type Nanoseconds,
  ok,
  type ParseResult,
  parseDuration,
  SECOND,
} from "@etcd-ts/base";
import type { FlagName, Settings } from "../flags/server-flags.ts";

export interface Config extends Readonly<Settings> {
  /** Only the default of `--max-wals` may be exceeded for a lagging member. */
  readonly isMaxWalsSet?: boolean;
}

/** Whether the user has set a flag or setting, in any way. */
export type IsSet = (name: FlagName) => boolean;

const GIB = 1024 ** 3;
const QUOTA_DEFAULT_BYTES = 2 * GIB;

export interface EffectiveLimits {
  /** Infinity if there is no quota. */
  readonly quotaBytes: number;
  readonly batchInterval: Nanoseconds;
  readonly batchLimit: number;
  readonly compactionBatchLimit: number;
  readonly compactionSleepInterval: Nanoseconds;
  readonly watchProgressNotifyInterval: Nanoseconds;
  readonly raftReadTimeout: Nanoseconds;
  readonly raftWriteTimeout: Nanoseconds;
}

/** Returns the real values for settings that are 0 or too small. */
export function effective(config: Config): EffectiveLimits {
  const quota = config.quotaBackendBytes;
  return {
    quotaBytes: quota < 0 ? Number.POSITIVE_INFINITY : quota || QUOTA_DEFAULT_BYTES,
    batchInterval: config.backendBatchInterval || 100 * MILLISECOND,
    batchLimit: config.backendBatchLimit || 10_000,
    compactionBatchLimit: config.compactionBatchLimit || 1000,
    compactionSleepInterval: config.compactionSleepInterval || 10 * MILLISECOND,
    watchProgressNotifyInterval: Math.max(
      config.watchProgressNotifyInterval || 10 * MINUTE,
      100 * MILLISECOND,
    ),
    raftReadTimeout: Math.max(config.raftReadTimeout, 5 * SECOND),
    raftWriteTimeout: Math.max(config.raftWriteTimeout, 5 * SECOND),
  };
}

/**
 * How much history automatic compaction keeps: a duration in periodic mode, and a number of
 * revisions in the other mode. 0 if it is off.
 */
export function compactionRetention({
  autoCompactionMode,
  autoCompactionRetention,
}: Config): ParseResult<number> {
  // Unfilled templates contain an empty value.
  if (autoCompactionRetention === "") return ok(0);
  if (/^\+?\d+$/.test(autoCompactionRetention)) {
    const count = Number(autoCompactionRetention);
    return ok(autoCompactionMode === "revision" ? count : count * HOUR);
  }
  const duration = parseDuration(autoCompactionRetention);
  return duration.ok ? duration : err(`error parsing CompactionRetention: ${duration.reason}`);
}
