/**
 * The limits of the core, so that no client, slow disk or slow reader can make it hold or do too
 * much. `docs/reference/limits.md` is generated from them. Limits of single steps, which have no
 * effect outside, are next to their code.
 */

import type { Limit } from "@etcd-ts/base";
import {
  FIELDS_PER_TXN_OP,
  NESTING_DEPTH_MAX,
  REQUEST_FIELDS_MAX,
  TXN_OPS_IN_TOTAL_MAX,
} from "@etcd-ts/proto";
import { SIGNED_TOKENS_REMEMBERED, TOKEN_BYTES, TOKENS_AWAITED } from "./auth/logins.ts";
import { PASSWORDS_WAITING } from "./auth/passwords.ts";
import { SIMPLE_TOKENS } from "./auth/simple-tokens.ts";
import { DEFAULT_WATCH_LIMITS } from "./watch/limits.ts";
import { STREAM_HIGH_WATER_BYTES } from "./watch/watcher.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** The timeout of a request: 5 s for queues and disk I/O, plus two election timeouts. */
export function requestTimeoutMs(electionMs: number): number {
  return 5000 + 2 * electionMs;
}

export const WRITES_WAITING: Limit = {
  name: "writes that wait for the log",
  value: 50_000,
  unit: "requests",
  reason: "While the disk stalls, clients keep sending.",
  whenFull: "The newest writes of the connection with the most are rejected: too many requests.",
};

export const WRITE_BYTES_WAITING: Limit = {
  name: "bytes of writes that wait for the log or to be applied",
  value: 256 * MIB,
  valueText: "256 MiB, and for the log at most three quarters of the memory of all connections",
  unit: "bytes",
  reason: "The same, with large values.",
  whenFull: "As above.",
};

export const WRITE_BYTES_IN_FLIGHT: Limit = {
  name: "writes that a member has proposed and not applied, each counted with 1 KiB more",
  value: 4 * MIB,
  valueText: "4 MiB; 1 MiB while more than 4 MiB wait and another connection sends small writes",
  unit: "bytes",
  reason: "No other client's write can overtake them.",
  whenFull:
    "Connections take turns, weighted by bytes. Each may have 32 KiB in flight beyond the limit. Writes stop counting after an election timeout.",
};

export const FORWARDED_BYTES_WAITING: Limit = {
  name: "forwarded writes that wait for the next leader",
  value: 64 * MIB,
  unit: "bytes",
  reason: "Members keep sending to a leader that has just stepped down.",
  whenFull: "Dropped: their clients get a timeout from their own member.",
};

export const TXN_RESPONSE_BYTES: Limit = {
  name: "response of a txn that is longer than the database",
  value: 64 * MIB,
  unit: "bytes",
  reason:
    "A small txn can ask for the same large value thousands of times, and all of them are copied at once.",
  whenFull: "Rejected, although the txn is applied.",
};

export const REQUEST_TEXT: Limit = {
  name: "characters of a slow request that its log line shows",
  value: 10_000,
  unit: "count",
  reason: "Keys can be as long as a request, and formatting them delays other clients.",
  whenFull: "The line is truncated.",
};

const REQUEST_FIELDS: Limit = {
  name: "fields of a request other than a txn, including the filters of a watch and the URLs of a member",
  value: REQUEST_FIELDS_MAX,
  unit: "count",
  reason: `A request of 2 MB can have a million, and all clients wait while they are decoded. A txn may have ${FIELDS_PER_TXN_OP} for each operation of the next limit.`,
  whenFull: "Rejected with `proto: too many fields`, also by a gRPC proxy that decodes the request.",
};

export const TXN_OPS_IN_TOTAL: Limit = {
  name: "comparisons and operations of a txn, on all levels together",
  value: TXN_OPS_IN_TOTAL_MAX,
  unit: "count",
  reason:
    "All clients wait while they are decoded and checked. Eight times `--max-txn-ops` are allowed if that is more.",
  whenFull: "Rejected with `etcdserver: too many operations in txn request`.",
};

const TXN_DEPTH: Limit = {
  name: "depth of nested txns in a client's request",
  value: NESTING_DEPTH_MAX / 2,
  unit: "levels",
  reason: "Each level takes stack. `--max-txn-ops` limits the depth too, by default to 128.",
  whenFull: TXN_OPS_IN_TOTAL.whenFull,
};

export const READS_WAITING: Limit = {
  name: "reads that wait for the disk, and as many that wait for a read index",
  value: 100_000,
  unit: "requests",
  reason: "While the disk stalls, or there is no leader, clients keep sending requests.",
  whenFull: "Rejected: too many requests.",
};

export const READ_BYTES_PER_TURN: Limit = {
  name: "bytes that all long reads together copy in a turn, after the first 2 MiB of each",
  value: 4 * MIB,
  unit: "bytes",
  reason: "Large reads would delay other clients.",
  whenFull: "The others continue in the next turn.",
};

export const READ_RELEASE_TIME: Limit = {
  name: "time for the calls that pass the read barrier together",
  value: 20,
  unit: "ms",
  reason: "All that have arrived during a slow round trip become ready at the same moment.",
  whenFull: "The others begin in later turns.",
};

export const READ_TIME_PER_TURN: Limit = {
  name: "time per turn for long reads",
  value: 3,
  unit: "ms",
  reason: "As above, with ranges that sort many keys.",
  whenFull: "One of them continues in each turn, and the others wait for their turn.",
};

export const READ_BYTES_NEVER_WAITING: Limit = {
  name: "data that a range or a read-only txn collects without waiting for memory",
  value: 256 * KIB,
  valueText:
    "a quarter of the free memory of all connections, and at least 256 KiB; about 2 MB if that completes the read",
  unit: "bytes",
  reason: "Many large responses at once would not fit.",
  whenFull: "One such read continues. The others wait, and then begin again; connections take turns.",
};

export const READ_PAUSE: Limit = {
  name: "time in which a client must read a tenth of its unread responses, or 3 MiB, while a large read waits for memory",
  value: 3000,
  unit: "ms",
  reason: "A client that does not read would block all large reads.",
  whenFull: "Its calls with the largest unread responses fail with Unavailable.",
};

export const ENTRIES_BEHIND: Limit = {
  name: "entries committed and not applied",
  value: 5000,
  unit: "count",
  reason: "A member that applies more slowly than the cluster commits would never catch up.",
  whenFull: "Writes are rejected: too many requests.",
};

export const LOG_BYTES_FOLLOWED: Limit = {
  name: "entries kept in memory for lagging followers",
  value: 64 * 1024 * 1024,
  valueText: "64 MiB, or none if the flag is below its default",
  unit: "bytes",
  reason: "A member that cannot keep up would hold the whole log in the leader's memory.",
  whenFull: "Only the last entries are kept, and the member gets the database instead.",
  flag: "--snapshot-catchup-entries",
};

export const LOG_BYTES_RETAINED: Limit = {
  name: "applied entries in memory, and entries that a start replays",
  value: Number.POSITIVE_INFINITY,
  valueText: "50 MiB with 512 MiB of memory, 256 MiB with 2 GiB, and a quarter of any further memory",
  unit: "bytes",
  reason: "Limits on the number of entries do not bound the memory for large values.",
  whenFull:
    "The member takes a snapshot and drops older entries. It keeps up to twice as much for a follower that is catching up, and everything after a snapshot in transfer.",
};

export const BYTES_UNCOMMITTED: Limit = {
  name: "bytes applied and not yet durable in the database",
  value: 256 * MIB,
  valueText: "256 MiB; less with under 2 GiB of memory",
  unit: "bytes",
  reason: "They are held in memory until the database has them.",
  whenFull: "Applying waits, then writes are rejected.",
};

const WATCH_LIMITS: readonly Limit[] = [
  {
    name: "events that wait for a watching client",
    value: STREAM_HIGH_WATER_BYTES,
    unit: "bytes",
    reason: "There may be thousands of clients that do not read.",
    whenFull: "Later events are read from history when the client catches up. Nothing is lost.",
  },
  {
    name: "size of a watch response from history",
    value: DEFAULT_WATCH_LIMITS.responseBytesMax,
    unit: "bytes",
    reason: "Most clients reject messages above 4 MiB, and a large one stalls a slow connection.",
    whenFull: "The next response begins, with the next revision.",
  },
  {
    name: "recent events in memory for watchers that lag",
    value: DEFAULT_WATCH_LIMITS.logBytesMax,
    unit: "bytes",
    reason: "A watcher can lag arbitrarily far.",
    whenFull: "Older events are read from the database.",
  },
];

export const CORE_LIMITS: readonly Limit[] = [
  WRITES_WAITING,
  WRITE_BYTES_WAITING,
  WRITE_BYTES_IN_FLIGHT,
  FORWARDED_BYTES_WAITING,
  TXN_RESPONSE_BYTES,
  REQUEST_TEXT,
  REQUEST_FIELDS,
  TXN_OPS_IN_TOTAL,
  TXN_DEPTH,
  READS_WAITING,
  READ_RELEASE_TIME,
  READ_BYTES_PER_TURN,
  READ_TIME_PER_TURN,
  READ_BYTES_NEVER_WAITING,
  READ_PAUSE,
  ENTRIES_BEHIND,
  LOG_BYTES_FOLLOWED,
  LOG_BYTES_RETAINED,
  BYTES_UNCOMMITTED,
  ...WATCH_LIMITS,
  PASSWORDS_WAITING,
  TOKEN_BYTES,
  SIMPLE_TOKENS,
  SIGNED_TOKENS_REMEMBERED,
  TOKENS_AWAITED,
];
