/**
 * Rules for the values of a configuration, in upstream's order and words. The first one that is
 * broken is reported. The syntax was checked before. Everything that needs files, sockets or names
 * is checked at the start. Warnings go to the log.
 */
import { isIPv4, isIPv6 } from "node:net";
import {
  formatDuration,
  HERE,
  isUnix,
  type Logger,
  MILLISECOND,
  SECOND,
  showUrls,
  splitHostPort,
  type Url,
} from "@etcd-ts/base";
import { GATE_NAMES, GATES, type Gate } from "../flags/feature-gates.ts";
import { NO_GATES } from "../flags/kind.ts";
import { FLAG_NAMES, FLAGS, type FlagName, settingKey } from "../flags/server-flags.ts";
import type { Config, IsSet } from "./config.ts";

const ELECTION_MS_MAX = 50_000;
const ELECTION_PER_HEARTBEAT_MIN = 5;
const SAMPLING_RATE_MAX = 1_000_000;
const TLS_VERSIONS = ["TLS1.2", "TLS1.3"];

export const UNSET_ADVERTISE_CLIENT_URLS =
  "--advertise-client-urls is required when --listen-client-urls is set explicitly";

type Rule = (config: Config, isSet: IsSet) => string | undefined;

/**
 * Returns the mistake, or undefined. `fromFile`: whether the configuration came from a file, for
 * which one rule does not apply.
 */
export function validate(config: Config, isSet: IsSet, fromFile: boolean, log: Logger): string | undefined {
  const rules: readonly Rule[] = [
    ({ listenPeerUrls }) => validateBindUrls(listenPeerUrls),
    ({ listenClientUrls }) => validateBindUrls(listenClientUrls),
    ({ listenClientHttpUrls }) => {
      warnOfSinglePort(listenClientHttpUrls, log);
      return validateBindUrls(listenClientHttpUrls);
    },
    ({ listenMetricsUrls }) => validateBindUrls(listenMetricsUrls),
    validateAdvertisePeerUrls,
    validateAdvertiseClientUrls,
    validateClusterState,
    validateDiscovery,
    validateTiming,
    (_, set) => (fromFile ? undefined : validateAdvertiseIsSet(set)),
    validateCompactionMode,
    validateEmergencyCompaction,
    validateTracing,
    validateBackup,
    validateLeaseCheckpoint,
    validateHashCheck,
    (given, set) => {
      warn(given, set, log);
      return validateTls(given);
    },
    validateSupported,
  ];
  for (const rule of rules) {
    const problem = rule(config, isSet);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function warnOfSinglePort(listenClientHttpUrls: readonly Url[], log: Logger): void {
  if (listenClientHttpUrls.length > 0) return;
  log.warn(HERE, "Running http and grpc server on single port. This is not recommended for production.");
}

/** Members must listen on addresses, because host names can change. */
function validateBindUrls(urls: readonly Url[]): string | undefined {
  const invalid = urls.find((url) => !isUnix(url) && !isAddress(splitHostPort(url.host)?.host ?? ""));
  return invalid && `expected IP in URL for binding (${invalid.text})`;
}

function isAddress(host: string): boolean {
  return host === "localhost" || isIPv4(host) || (isIPv6(host) && !host.includes("%"));
}

function validateAdvertisePeerUrls({ initialAdvertisePeerUrls: urls }: Config): string | undefined {
  const reason = validateHosts(urls);
  return reason && `--initial-advertise-peer-urls ${quoted(showUrls(urls))} must be "host:port" (${reason})`;
}

function validateAdvertiseClientUrls({ advertiseClientUrls: urls }: Config): string | undefined {
  const reason = validateHosts(urls);
  const forms = 'must be in the format "host:port", "unix:/path/to/socket" or "unixs:/path/to/socket"';
  return reason && `--advertise-client-urls ${quoted(showUrls(urls))} ${forms} (${reason})`;
}

function validateHosts(urls: readonly Url[]): string | undefined {
  const empty = urls.find((url) => !isUnix(url) && splitHostPort(url.host)?.host === "");
  return empty && `unexpected empty host (${empty.text})`;
}

/** A file can contain any text; for a flag, the text was already checked. */
function validateClusterState({ initialClusterState: state }: Config): string | undefined {
  return state === "new" || state === "existing" ? undefined : `unexpected clusterState ${quoted(state)}`;
}

function validateBackup(config: Config): string | undefined {
  const names = [
    "backup-secret-file",
    "backup-recipients",
    "backup-identity-file",
    "backup-interval",
    "backup-snapshot-interval",
    "backup-retention",
  ] as const;
  const changed = names.find((name) => String(config[settingKey(name)]) !== String(FLAGS[name].initial));
  if (config.backupUrl === "") return changed && `--${changed} requires --backup-url`;
  const isEncrypted = config.backupRecipients.length > 0 || config.backupIdentityFile !== "";
  if (isEncrypted && config.backupSecretFile === "")
    return "an encrypted backup requires --backup-secret-file";
  if (config.backupInterval < 100 * MILLISECOND) return "--backup-interval must be at least 100ms";
  if (config.backupSnapshotInterval < config.backupInterval)
    return "--backup-snapshot-interval must not be less than --backup-interval";
  return config.backupRetention < 0 ? "--backup-retention must not be negative" : undefined;
}

function validateDiscovery(config: Config): string | undefined {
  const { initialCluster, discoverySrv, discoveryToken, discoveryEndpoints } = config;
  const ways = [initialCluster !== "", discoverySrv !== "", discoveryEndpoints.length > 0];
  if (ways.filter(Boolean).length > 1) {
    return 'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"';
  }
  if ((discoveryToken === "") !== (discoveryEndpoints.length === 0)) {
    return "both --discovery-token and --discovery-endpoints must be set";
  }
  if (discoveryEndpoints.includes("")) return "--discovery-endpoints must not contain empty endpoints";
  return undefined;
}

function validateTiming({
  heartbeatInterval: heartbeat,
  electionTimeout: election,
}: Config): string | undefined {
  if (heartbeat === 0) return `--heartbeat-interval must be >0 (set to ${heartbeat}ms)`;
  if (election === 0) return `--election-timeout must be >0 (set to ${election}ms)`;
  if (ELECTION_PER_HEARTBEAT_MIN * heartbeat > election) {
    return `--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`;
  }
  if (election > ELECTION_MS_MAX) {
    return `--election-timeout[${election}ms] is too long, and should be set less than ${ELECTION_MS_MAX}ms`;
  }
  return undefined;
}

function validateAdvertiseIsSet(isSet: IsSet): string | undefined {
  return isSet("listen-client-urls") && !isSet("advertise-client-urls")
    ? UNSET_ADVERTISE_CLIENT_URLS
    : undefined;
}

function validateCompactionMode({ autoCompactionMode: mode }: Config): string | undefined {
  if (mode === "periodic" || mode === "revision") return undefined;
  return mode === "" ? "undefined auto-compaction-mode" : `unknown auto-compaction-mode ${quoted(mode)}`;
}

function validateEmergencyCompaction(config: Config): string | undefined {
  const { emergencyCompactionRetention: retention, autoDefrag } = config;
  if (retention === 0) return undefined;
  // A number in a configuration file counts nanoseconds, and would discard all history.
  if (retention < SECOND)
    return `--emergency-compaction-retention must be 0 or at least 1s (set to ${formatDuration(retention)})`;
  return autoDefrag ? undefined : "--emergency-compaction-retention requires --auto-defrag";
}

function validateTracing({
  enableDistributedTracing,
  distributedTracingSamplingRate: rate,
}: Config): string | undefined {
  if (!enableDistributedTracing) return undefined;
  const reason =
    rate < 0 ? "must be positive" : rate > SAMPLING_RATE_MAX ? "must be less than 1000000" : undefined;
  return reason && `distributed tracing configurition is not valid: (tracing sampling rate ${reason})`;
}

function validateLeaseCheckpoint({ featureGates }: Config): string | undefined {
  if (!featureGates.isOn("LeaseCheckpointPersist") || featureGates.isOn("LeaseCheckpoint")) return undefined;
  return "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint";
}

function validateHashCheck({ compactHashCheckTime: time, corruptCheckTime }: Config): string | undefined {
  if (corruptCheckTime < 0)
    return `--corrupt-check-time must be >=0 (set to ${formatDuration(corruptCheckTime)})`;
  return time <= 0 ? `--compact-hash-check-time must be >0 (set to ${formatDuration(time)})` : undefined;
}

function validateTls({ tlsMinVersion, tlsMaxVersion, cipherSuites }: Config): string | undefined {
  const invalid = [tlsMinVersion, tlsMaxVersion].find(
    (version) => version !== "" && !TLS_VERSIONS.includes(version),
  );
  if (invalid !== undefined)
    return `unexpected TLS version ${quoted(invalid)} (must be one of: ${TLS_VERSIONS.join(", ")})`;
  if (tlsMaxVersion !== "" && tlsMinVersion > tlsMaxVersion) {
    return `min version (${tlsMinVersion}) is greater than max version (${tlsMaxVersion})`;
  }
  if (cipherSuites.length > 0 && tlsMinVersion === "TLS1.3")
    return "cipher suites cannot be configured when only TLS1.3 is enabled";
  return undefined;
}

/** Features of later versions are rejected, not ignored. */
function validateSupported(config: Config): string | undefined {
  const name = FLAG_NAMES.find(
    (candidate) => FLAGS[candidate].unsupported !== undefined && !isInitial(config, candidate),
  );
  return name && `--${name} is not supported yet: ${FLAGS[name].unsupported}`;
}

function isInitial(config: Config, name: FlagName): boolean {
  const [value, initial]: readonly unknown[] = [config[settingKey(name)], FLAGS[name].initial];
  return Array.isArray(value) && Array.isArray(initial) ? value.join() === initial.join() : value === initial;
}

function warn(config: Config, isSet: IsSet, log: Logger): void {
  const { featureGates = NO_GATES, name } = config;
  if (featureGates.isOn("LeaseCheckpoint") && !featureGates.isOn("LeaseCheckpointPersist")) {
    log.warn(
      HERE,
      "Detected that checkpointing is enabled without persistence. Consider enabling feature gate LeaseCheckpointPersist",
    );
  }
  if (isSet("early-election") && config.earlyElection && !config.preVote)
    log.warn(HERE, "--early-election has no effect without --pre-vote");
  for (const flag of FLAG_NAMES.filter((candidate) => isSet(candidate) && !isInitial(config, candidate))) {
    const { noEffect } = FLAGS[flag];
    if (noEffect !== undefined) log.info(HERE, `--${flag} has no effect: ${noEffect}`);
  }
  for (const gate of GATE_NAMES.filter((candidate) => featureGates.isOn(candidate) !== GATES[candidate].on)) {
    const { noEffect }: Gate = GATES[gate];
    if (noEffect !== undefined) log.info(HERE, `feature gate ${gate} has no effect: ${noEffect}`);
  }
  if (name !== FLAGS.name.initial) return;
  log.warn(
    HERE,
    "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
    { name },
  );
}

function quoted(text: string): string {
  return JSON.stringify(text);
}
