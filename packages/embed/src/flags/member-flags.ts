/** Flags of the member itself: name, directories, addresses, raft's timing, storage and limits. */
import { HOUR, MILLISECOND, MINUTE, parseUrls, SECOND, type Url } from "@etcd-ts/base";
import { flag } from "./flag.ts";
import {
  BOOL,
  DURATION,
  FEATURE_GATES,
  INT,
  INT64,
  NO_GATES,
  STRING,
  UINT,
  UINT32,
  UINT64,
  URLS,
} from "./kind.ts";

const MMAP = "the database is not memory-mapped";
const FREE_LIST = "there is only one freelist implementation";

export function urls(list: string): readonly Url[] {
  const parsed = parseUrls(list);
  if (!parsed.ok) throw new Error(parsed.reason);
  return parsed.value;
}

export const DEFAULT_NAME = "default";
export const DEFAULT_PEER_URLS = urls("http://localhost:2380");
export const DEFAULT_CLIENT_URLS = urls("http://localhost:2379");
const NO_URLS: readonly Url[] = [];

export const MEMBER_FLAGS = {
  name: flag(STRING, DEFAULT_NAME, "Name of this member, unique in its cluster."),
  "data-dir": flag(STRING, "", "Directory of the member's data.", { shown: "NAME.etcd" }),
  "wal-dir": flag(STRING, "", "Directory of the write-ahead log, to keep it outside the data directory."),
  "snapshot-count": flag(UINT64, 10_000, "Applied entries after which a snapshot file is written."),
  "heartbeat-interval": flag(UINT, 100, "Heartbeat interval, in milliseconds."),
  "election-timeout": flag(UINT, 1000, "Election timeout, in milliseconds."),
  "initial-election-tick-advance": flag(BOOL, true, "Shorten the first election timeout after a start."),
  "listen-peer-urls": flag(URLS, DEFAULT_PEER_URLS, "URLs to listen on for peer traffic."),
  "listen-client-urls": flag(
    URLS,
    DEFAULT_CLIENT_URLS,
    "URLs on which clients are served: gRPC, and HTTP unless --listen-client-http-urls is given.",
  ),
  "listen-client-http-urls": flag(URLS, NO_URLS, "Separate URLs for HTTP clients."),
  "max-snapshots": flag(UINT, 5, "Snapshot files to keep (0: all). Deprecated since 3.6.", {
    warning: "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
  }),
  "max-wals": flag(
    UINT,
    5,
    "Files of the write-ahead log to keep (0: all). If unset, more for an absent member.",
  ),
  "memory-mlock": flag(BOOL, false, "Keep the database's pages in memory.", { since: "3.6", noEffect: MMAP }),
  "quota-backend-bytes": flag(
    INT64,
    0,
    "Database size that raises the NOSPACE alarm (0: 2 GiB; negative: none).",
  ),
  "backend-bbolt-freelist-type": flag(STRING, "map", "Type of the in-memory freelist: array or map.", {
    noEffect: FREE_LIST,
  }),
  "backend-batch-interval": flag(DURATION, 0, "Maximum time between database commits (0: 100ms)."),
  "backend-batch-limit": flag(INT, 0, "Changes after which the database commits (0: 10000)."),
  "max-txn-ops": flag(UINT, 128, "Maximum operations in a transaction."),
  "max-request-bytes": flag(UINT, 1_572_864, "Maximum request size, in bytes."),
  "max-concurrent-streams": flag(UINT32, 2 ** 32 - 1, "Maximum concurrent streams per connection."),
  "grpc-keepalive-min-time": flag(DURATION, 5 * SECOND, "Minimum interval between a client's pings."),
  "grpc-keepalive-interval": flag(DURATION, 2 * HOUR, "Interval of keepalive pings to clients (0: none)."),
  "grpc-keepalive-timeout": flag(
    DURATION,
    20 * SECOND,
    "Timeout of a keepalive ping to a client (0: no limit).",
  ),
  "socket-reuse-port": flag(BOOL, false, "Listen with SO_REUSEPORT (Node 22.12 or newer).", {
    file: "socket-options.reuse-port",
  }),
  "socket-reuse-address": flag(BOOL, false, "Listen with SO_REUSEADDR.", {
    file: "socket-options.reuse-address",
    noEffect: "every socket is opened with it",
  }),
  "enable-grpc-gateway": flag(BOOL, true, "Serve the JSON gateway."),
  "raft-read-timeout": flag(DURATION, 5 * SECOND, "Read timeout of peer connections (at least 5s).", {
    file: null,
  }),
  "raft-write-timeout": flag(DURATION, 5 * SECOND, "Write timeout of peer connections (at least 5s).", {
    file: null,
  }),
  "feature-gates": flag(FEATURE_GATES, NO_GATES, "Feature gates, as NAME=true,NAME=false.", {
    since: "3.6",
  }),
} as const;

export const TUNING_FLAGS = {
  "corrupt-check-time": flag(DURATION, 0, "Interval of the periodic corruption check (0: none).", {
    since: "3.6",
  }),
  "compact-hash-check-time": flag(DURATION, MINUTE, "Interval of the compaction hash check.", {
    since: "3.6",
  }),
  "compaction-batch-limit": flag(INT, 0, "Revisions that one compaction batch examines (0: 1000).", {
    since: "3.6",
  }),
  "compaction-sleep-interval": flag(DURATION, 0, "Pause between compaction batches (0: 10ms).", {
    since: "3.6",
  }),
  "peer-skip-client-san-verification": flag(
    BOOL,
    false,
    "Do not compare a peer's certificate with its address.",
    {
      since: "3.6",
      file: "peer-transport-security.skip-client-san-verification",
    },
  ),
  "watch-progress-notify-interval": flag(
    DURATION,
    0,
    "Time between progress notifications of idle watches (0: 10m).",
    {
      since: "3.6",
    },
  ),
  "warning-apply-duration": flag(
    DURATION,
    100 * MILLISECOND,
    "Log requests that take longer than this to apply.",
    { since: "3.6" },
  ),
  "bootstrap-defrag-threshold-megabytes": flag(
    UINT,
    0,
    "Defragment at startup if it frees at least this many megabytes (0: never).",
    {
      since: "3.6",
    },
  ),
  "max-learners": flag(INT, 1, "Maximum number of learners.", { since: "3.6" }),
  "downgrade-check-time": flag(DURATION, 5 * SECOND, "Interval of downgrade status checks (0: none).", {
    since: "3.6",
  }),
  "snapshot-catchup-entries": flag(
    UINT64,
    5000,
    "Entries kept in memory for slow followers. If lowered, none are sent from the WAL.",
    {
      since: "3.6",
    },
  ),
} as const;

export const UNSAFE_FLAGS = {
  "force-new-cluster": flag(BOOL, false, "Start a new cluster of one member from this member's data."),
  "unsafe-no-fsync": flag(BOOL, false, "Disable fsync: acknowledged writes can be lost."),
} as const;
