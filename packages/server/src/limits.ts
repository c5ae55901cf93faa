/**
 * The limits of the core, so that no client, slow disk or slow reader can make it hold or do too
 * much. Limits of single steps, which have no effect outside, are next to their code.
 */

const KIB = 1024;
const MIB = 1024 * KIB;

/** The timeout of a request: 5 s for queues and disk I/O, plus two election timeouts. */
export function requestTimeoutMs(electionMs: number): number {
  return 5000 + 2 * electionMs;
}

/** This many writes can wait for the log. Clients keep sending while the disk stalls. */
export const WRITES_WAITING = 50_000;

/** Writes that wait for the log, or to be applied, can have this many bytes. */
export const WRITE_BYTES_WAITING = 256 * MIB;

/**
 * A member has at most this much proposed and not applied, since no other client's write can
 * overtake it. Each write counts with 1 KiB more.
 */
export const WRITE_BYTES_IN_FLIGHT = 4 * MIB;

/**
 * Members keep forwarding writes to a leader that has just stepped down. This much of them waits
 * for the next leader.
 */
export const FORWARDED_BYTES_WAITING = 64 * MIB;

/**
 * A txn's response may be longer than the database only up to this size. A small txn can ask for
 * the same large value thousands of times, and all of them are copied at once.
 */
export const TXN_RESPONSE_BYTES = 64 * MIB;

/** The log shows this much of a slow request, since formatting long keys delays other clients. */
export const REQUEST_TEXT_CHARACTERS = 10_000;

/**
 * This many reads can wait for the disk, and as many for a read index. Clients keep sending while
 * the disk stalls or there is no leader.
 */
export const READS_WAITING = 100_000;

/** All long reads together copy this much in a turn, after the first 2 MiB of each. */
export const READ_BYTES_PER_TURN = 4 * MIB;

/**
 * A turn spends this long on calls that have passed the read barrier. All that have arrived during
 * a slow round trip become ready at the same moment.
 */
export const READ_RELEASE_MS = 20;

/** A turn spends this long on long reads, such as ranges that sort many keys. */
export const READ_MS_PER_TURN = 3;

/**
 * A read can always collect this much. A larger one may have to wait for memory, since many large
 * responses at once would not fit.
 */
export const READ_BYTES_NEVER_WAITING = 256 * KIB;

/**
 * While a large read waits for memory, a client must read a tenth of its unread responses, or 3
 * MiB, in this time. One that does not read would block all large reads.
 */
export const READ_PAUSE_MS = 3000;

/**
 * Writes are rejected while this many committed entries are not applied. A member that applies more
 * slowly than the cluster commits would never catch up.
 */
export const ENTRIES_BEHIND = 5000;

/** Applied entries in memory have no limit in bytes, unless the host sets one (`logBytesOf`). */
export const LOG_BYTES_RETAINED = Number.POSITIVE_INFINITY;

/**
 * Applied changes stay in memory until they are durable in the database. Applying waits at this
 * size.
 */
export const BYTES_UNCOMMITTED = 256 * MIB;

/** For how long a leader serves the entries that follow a snapshot, as upstream does. */
export const AFTER_SNAPSHOT_MS = 30_000;
