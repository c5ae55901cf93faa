/**
 * Flags of earlier releases that 3.7 does not have. Renamed flags still work, with a warning. Flags
 * of API version 2 and its proxy are accepted if their value turns nothing on; otherwise they are
 * unknown, as in 3.7. Some flags of the first releases are ignored silently.
 */
import type { GateName } from "./feature-gates.ts";
import type { FlagName } from "./server-flags.ts";

/** Maps the old name of a flag that lost its prefix to the new name. */
export const RENAMED: Readonly<Record<string, FlagName>> = Object.fromEntries(
  (
    [
      "bootstrap-defrag-threshold-megabytes",
      "compact-hash-check-time",
      "compaction-batch-limit",
      "compaction-sleep-interval",
      "corrupt-check-time",
      "distributed-tracing-address",
      "distributed-tracing-instance-id",
      "distributed-tracing-sampling-rate",
      "distributed-tracing-service-name",
      "downgrade-check-time",
      "enable-distributed-tracing",
      "memory-mlock",
      "peer-skip-client-san-verification",
      "snapshot-catchup-entries",
      "warning-apply-duration",
      "warning-unary-request-duration",
      "watch-progress-notify-interval",
    ] satisfies FlagName[]
  ).map((name) => [`experimental-${name}`, name]),
);

/** Maps the name of an old flag to the feature gate that replaced it. */
export const BECAME_GATE: Readonly<Record<string, GateName>> = {
  "experimental-compact-hash-check-enabled": "CompactHashCheck",
  "experimental-enable-lease-checkpoint": "LeaseCheckpoint",
  "experimental-enable-lease-checkpoint-persist": "LeaseCheckpointPersist",
  "experimental-initial-corrupt-check": "InitialCorruptCheck",
  "experimental-stop-grpc-service-on-defrag": "StopGRPCServiceOnDefrag",
  "experimental-txn-mode-write-with-shared-buffer": "TxnModeWriteWithSharedBuffer",
};

/** The message if an old name and its new name are both given. */
export function conflictingNamesError(old: string, renamed: FlagName): string {
  return `cannot set --${old} and --${renamed} at the same time, please use --${renamed} only`;
}

export function flagAndGate(old: string, text: string, gate: GateName, isOn: boolean): string {
  const fresh = `--feature-gates=${gate}=${isOn}`;
  return `cannot specify both flags: --${old}=${text} and ${fresh} at the same time, please just use ${fresh}`;
}

/** The warning for an old name. */
export function oldNameWarning(name: string, text: string): string {
  const [renamed, gate] = [RENAMED[name], BECAME_GATE[name]];
  if (gate !== undefined) return `--${name} is deprecated. Use '--feature-gates=${gate}=${text}' instead.`;
  return renamed === undefined
    ? `--${name} has no effect any more.`
    : `--${name} is deprecated. Use '--${renamed}' instead.`;
}

interface Gone {
  /** The values that turn nothing on. Undefined: any value. */
  readonly harmless?: readonly string[];
  readonly isBool?: boolean;
}

export const GONE: Readonly<Record<string, Gone>> = {
  discovery: { harmless: [""] },
  "discovery-proxy": { harmless: [""] },
  "enable-v2": { harmless: ["false"], isBool: true },
  "experimental-enable-v2v3": { harmless: [""] },
  proxy: { harmless: ["off"] },
  "proxy-dial-timeout": {},
  "proxy-failure-wait": {},
  "proxy-read-timeout": {},
  "proxy-refresh-interval": {},
  "proxy-write-timeout": {},
};

export const IGNORED: ReadonlySet<string> = new Set([
  "cluster-active-size",
  "cluster-remove-delay",
  "cluster-sync-interval",
  "config",
  "force",
  "max-result-buffer",
  "max-retry-attempts",
  "peer-heartbeat-interval",
  "peer-election-timeout",
  "retry-interval",
  "snapshot",
  "v",
  "vv",
  "test.coverprofile",
  "test.outputdir",
]);
