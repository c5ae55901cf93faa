/** Flags for operators: profiles, metrics, logs and traces. */
import { HOUR, MILLISECOND, SECOND } from "@etcd-ts/base";
import { flag } from "./flag.ts";
import { BOOL, DURATION, INT, STRING, STRINGS, UINT, URLS } from "./kind.ts";

export const MONITORING_FLAGS = {
  "enable-pprof": flag(BOOL, false, "Serve profiles under /debug/pprof/."),
  metrics: flag(STRING, "basic", "Level of metrics: basic or extensive."),
  "listen-metrics-urls": flag(URLS, [], "Additional URLs for metrics and health."),
} as const;

export const LOG_FLAGS = {
  logger: flag(STRING, "zap", "Logger implementation; only zap is accepted."),
  "log-outputs": flag(
    STRINGS,
    ["default"],
    "Where log lines go: default, stderr, stdout, systemd/journal, files.",
  ),
  "log-level": flag(STRING, "info", "Minimum log level: debug, info, warn, error, panic or fatal."),
  "log-format": flag(STRING, "json", "Log format: json or console.", { since: "3.6" }),
  "enable-log-rotation": flag(BOOL, false, "Rotate the log file."),
  "log-rotation-config-json": flag(
    STRING,
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    "Log rotation, as JSON: megabytes, days, number of old files, local time in names, compression.",
  ),
  "warning-unary-request-duration": flag(
    DURATION,
    300 * MILLISECOND,
    "Log unary requests that take longer than this.",
    {
      since: "3.6",
    },
  ),
} as const;

export const TRACING_FLAGS = {
  "enable-distributed-tracing": flag(BOOL, false, "Export traces (OTLP).", { since: "3.6" }),
  "distributed-tracing-address": flag(STRING, "localhost:4317", "Address of the OTLP collector.", {
    since: "3.6",
  }),
  "distributed-tracing-service-name": flag(STRING, "etcd", "Name of the service in traces.", {
    since: "3.6",
  }),
  "distributed-tracing-instance-id": flag(STRING, "", "ID of this member in traces.", { since: "3.6" }),
  "distributed-tracing-sampling-rate": flag(INT, 0, "Traces sampled per million requests.", {
    since: "3.6",
  }),
} as const;

export const GENERAL_FLAGS = {
  "config-file": flag(
    STRING,
    "",
    "Configuration file; all other flags and environment variables are then ignored.",
    {
      file: null,
    },
  ),
  version: flag(BOOL, false, "Print the version and exit.", { file: null }),
} as const;

/**
 * Flags that only this server has. Upstream rejects them on its command line, but ignores them
 * as variables and as keys of the configuration file. Operators who may return to upstream can
 * set them there.
 */
export const OWN_FLAGS = {
  console: flag(BOOL, false, "Serve the web console under /console on the client URLs."),
  "console-read-only": flag(
    BOOL,
    false,
    "Serve the web console, and reject changes through it. This does not restrict other clients.",
  ),
  "values-in-memory-megabytes": flag(
    UINT,
    0,
    "Megabytes of current values that are held in memory; others are read from the database (0: half of the memory above 384 MB, at most 2048).",
  ),
  "client-memory-megabytes": flag(
    UINT,
    0,
    "Megabytes of requests and unsent responses held for clients; large reads wait for it, and above it the heaviest calls fail (0: an eighth of the memory, at most 1024).",
  ),
  "max-tls-handshake-bytes": flag(
    UINT,
    12_288,
    "Maximum size of a client's or peer's messages in a TLS handshake, including its certificates. A crafted chain can stall the member for 40 ms for each KiB.",
  ),
  "early-election": flag(
    BOOL,
    true,
    "Do not wait for the election timeout when the leader refuses connections or all members have just started; until every voter has responded, a new leader extends leases by two timeouts instead of one. Requires --pre-vote.",
  ),
  "auto-defrag": flag(
    BOOL,
    false,
    "Defragment when much of the database is unused, one member at a time, and clear the NOSPACE alarm of this member, or a removed one, once it is below the quota.",
  ),
  "emergency-compaction-retention": flag(
    DURATION,
    0,
    "During a NOSPACE alarm, compact all history that is older than this (0: never). Requires --auto-defrag.",
  ),
  "auto-repair": flag(
    BOOL,
    false,
    "Verify the database at startup, and replace a damaged one if that provably loses nothing: from a leader that also has this flag, or for the only voter from the backup or the WAL; at most once a day.",
  ),
  "checksum-scan-interval": flag(
    DURATION,
    24 * HOUR,
    "Time between background scans of all page checksums (0: never).",
  ),
  "backup-url": flag(
    STRING,
    "",
    'Back up continuously to a directory, or to s3://BUCKET/PREFIX[?region=REGION&endpoint=URL] (empty: disabled). "etcdutl backup init" prepares it.',
  ),
  "backup-secret-file": flag(
    STRING,
    "",
    "File with a secret of at least 32 characters that authenticates the backup.",
  ),
  "backup-recipients": flag(
    STRINGS,
    [],
    "Encrypt the backup to these age public keys. Requires --backup-secret-file.",
  ),
  "backup-identity-file": flag(
    STRING,
    "",
    "File with the age private keys for reading an encrypted backup, for a repair or a restore.",
  ),
  "backup-interval": flag(DURATION, 5 * SECOND, "Time after which a write is uploaded to the backup."),
  "backup-snapshot-interval": flag(DURATION, 24 * HOUR, "Time between full snapshots in the backup."),
  "backup-retention": flag(
    DURATION,
    72 * HOUR,
    "How far back the backup can be restored (0: never remove files).",
  ),
  "audit-log-file": flag(
    STRING,
    "",
    "Audit log: one line per call with user, address, keys and result (empty: disabled). Rotated by --log-rotation-config-json.",
  ),
} as const;
