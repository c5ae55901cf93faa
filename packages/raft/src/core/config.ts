/**
 * The parameters of one raft node. Times are in ticks; the caller of `tick` decides how long a tick
 * is. Sizes are bytes of encoded entries, or of payload where it says so.
 */

import type { Random } from "@etcd-ts/base";
import { type Logger, SILENT_LOGGER } from "../logger.ts";
import { isLocalTarget, NONE } from "../message-kinds.ts";
import type { CompactedEntries, Storage } from "../storage/storage.ts";

/**
 * How a leader confirms that it still leads before it serves a linearizable read: it asks a
 * quorum, or trusts the clock.
 */
export type ReadOnlyOption = "safe" | "lease-based";

export interface RaftConfig {
  readonly id: bigint;
  readonly storage: Storage;
  /** Source of the random election timeouts. */
  readonly random: Random;
  /**
   * A follower that hears from no leader for this long, plus a random time of up to as much, starts
   * an election. Must be above `heartbeatTicks`.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The last index that the state machine holds after a restart. 0: replay the whole log. */
  readonly applied?: number;
  /** Writes and applies are requested by messages to the local threads; `advance` is not used. */
  readonly asyncStorageWrites?: boolean;
  /**
   * With asynchronous storage writes: request votes before this member's own vote is on disk, as
   * upstream does. Unsafe: a member that wins and then loses its term in a crash can win the
   * same term again, and write other entries under the same terms and indexes. Only for replaying
   * upstream's traces.
   */
  readonly earlyVoteRequests?: boolean;
  /**
   * Repeat an unacknowledged probe without its entries. Upstream repeats all of it at each
   * heartbeat response, and every linearizable read causes one.
   */
  readonly emptyRepeatedProbes?: boolean;
  /** Default: a follower that needs a compacted entry gets a snapshot, as upstream. */
  readonly compactedEntries?: CompactedEntries | undefined;
  /** Size limit of the entries in one append. 0: one entry each. Default: no limit. */
  readonly messageBytesMax?: number;
  /**
   * Size limit of entries that were handed out to be applied and are not applied yet. Default:
   * `messageBytesMax`.
   */
  readonly applyingBytesMax?: number;
  /**
   * Limit on the payload of entries that the leader appended and has not applied yet. Proposals
   * above it are dropped. Default: no limit.
   */
  readonly uncommittedBytesMax?: number;
  /** Limit on the number of unacknowledged appends to one follower. */
  readonly inflightMessagesMax: number;
  /** Limit on the payload of unacknowledged appends to one follower. Default: no limit. */
  readonly inflightBytesMax?: number;
  readonly checkQuorum?: boolean;
  readonly preVote?: boolean;
  /** `lease-based` requires `checkQuorum`. */
  readonly readOnly?: ReadOnlyOption;
  readonly disableProposalForwarding?: boolean;
  readonly disableConfChangeValidation?: boolean;
  /** A leader that is removed or becomes a learner steps down once that change is applied. */
  readonly stepDownOnRemoval?: boolean;
  readonly logger?: Logger;
}

export type CheckedConfig = Required<Omit<RaftConfig, "compactedEntries">> &
  Pick<RaftConfig, "compactedEntries">;

/** Returns the configuration with its defaults. Throws if it is invalid. */
export function checkConfig(config: RaftConfig): CheckedConfig {
  const messageBytesMax = config.messageBytesMax ?? Number.POSITIVE_INFINITY;
  const checked: CheckedConfig = {
    applied: 0,
    asyncStorageWrites: false,
    earlyVoteRequests: false,
    emptyRepeatedProbes: false,
    uncommittedBytesMax: 0,
    inflightBytesMax: 0,
    checkQuorum: false,
    preVote: false,
    readOnly: "safe",
    disableProposalForwarding: false,
    disableConfChangeValidation: false,
    stepDownOnRemoval: false,
    logger: SILENT_LOGGER,
    ...config,
    messageBytesMax,
    applyingBytesMax: config.applyingBytesMax || messageBytesMax || 1,
  };
  const fault = faultOf(checked);
  if (fault !== undefined) throw new RangeError(`raft: ${fault}`);
  return { ...checked, uncommittedBytesMax: checked.uncommittedBytesMax || Number.POSITIVE_INFINITY };
}

function faultOf(config: CheckedConfig): string | undefined {
  if (config.id === NONE) return "cannot use none as id";
  if (isLocalTarget(config.id)) return "cannot use local target as id";
  if (config.heartbeatTicks <= 0) return "heartbeat tick must be greater than 0";
  if (config.electionTicks <= config.heartbeatTicks)
    return "election tick must be greater than heartbeat tick";
  if (config.inflightMessagesMax <= 0) return "max inflight messages must be greater than 0";
  if (config.inflightBytesMax !== 0 && config.inflightBytesMax < config.messageBytesMax) {
    return "max inflight bytes must be >= max message size";
  }
  if (config.readOnly === "lease-based" && !config.checkQuorum) {
    return "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased";
  }
  return undefined;
}
