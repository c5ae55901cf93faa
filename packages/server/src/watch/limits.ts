/** Limits of work, memory and delay for one step of the watches. Tests make them small. */

export interface WatchLimits {
  /** Memory for events of recent revisions, in a small database. */
  readonly logBytesMax: number;
  /** A revision with more changes is delivered in slices, and not while it is applied. */
  readonly liveChangesMax: number;
  /** So is a revision whose events have more bytes, with their previous values. */
  readonly liveBytesMax: number;
  /**
   * Above this number of deliveries in a turn, the synced group falls behind. The other events are
   * delivered in slices after the entries of the turn are applied. One response then contains
   * several revisions, which is much cheaper.
   */
  readonly liveDeliveriesMax: number;
  /** How many events of the log one turn reads, or records that cost as much. */
  readonly turnBudgetRecords: number;
  /** A longer list of events is packed into blocks before it is sent. */
  readonly unpackedEventsMax: number;
  /** How many groups read at the same time. Their batches need the memory for history. */
  readonly activeGroupsMax: number;
  /** How many watchers a group may have, since all of them move to another group in one step. */
  readonly groupWatchersMax: number;
  /** Watchers read together if their positions are in the same window of this many revisions. */
  readonly windowRevisions: number;
  /** A group's share: it reads this many records before the next group reads. */
  readonly groupShareRecords: number;
  /** How many different revisions one response with older events may contain. */
  readonly responseRevisionsMax: number;
  /**
   * A group's batch is sent when its events have more bytes than this. The bytes of an event count
   * once, however many sets share it.
   */
  readonly batchBytesMax: number;
  /**
   * The same for a group of slow readers. They accept little at a time, and the rest would have to
   * be read again. The size doubles with each batch that they accept, or a client that was slow
   * once could never catch up with previous values that come from the disk.
   */
  readonly slowBatchBytesMax: number;
  /**
   * Size of a response with older events, unless a single revision is larger. Most clients reject
   * messages above 4 MiB, and on a connection with 20 KB/s a response of this size takes 1.6 s.
   */
  readonly responseBytesMax: number;
  /**
   * Above this number of bytes in the queues of blocked streams, clients no longer get all their
   * older events at once in fragments.
   */
  readonly heldBytesHigh: number;
}

/** Copying this many bytes costs as much of `turnBudgetRecords` as one event. */
export const BYTES_PER_RECORD = 4096;

const KIB = 1024;
const MIB = 1024 * KIB;

export const DEFAULT_WATCH_LIMITS: WatchLimits = {
  logBytesMax: 16 * MIB,
  liveChangesMax: 1000,
  liveBytesMax: 8 * MIB,
  liveDeliveriesMax: 256,
  turnBudgetRecords: 2000,
  unpackedEventsMax: 2000,
  activeGroupsMax: 4,
  groupWatchersMax: 4096,
  windowRevisions: 1000,
  groupShareRecords: 50_000,
  responseRevisionsMax: 1000,
  batchBytesMax: 8 * MIB,
  slowBatchBytesMax: 64 * KIB,
  responseBytesMax: 32 * KIB,
  heldBytesHigh: 64 * MIB,
};
