/** A member on a real machine: its configuration, threads, listeners and HTTP endpoints. */

export { type Config, compactionRetention, effective, type IsSet } from "./config/config.ts";
export { defaultHost, fillDefaults, fillInitialCluster } from "./config/defaults.ts";
export { LoggedStartError } from "./config/start-checks.ts";
export { UNSET_ADVERTISE_CLIENT_URLS, validate } from "./config/validate.ts";
export { SERVER_VERSION, versionText } from "./config/version.ts";
export { FeatureGates } from "./flags/feature-gates.ts";
export type { Flag } from "./flags/flag.ts";
export { FlagSet, parseArguments, setFromVariable } from "./flags/flag-set.ts";
export { helpText, USAGE } from "./flags/help.ts";
export {
  BOOL,
  DURATION,
  FEATURE_GATES,
  FILE_NUMBER_LIMITS,
  type FileType,
  type FileValue,
  INT,
  type Kind,
  ORIGINS,
  UINT32,
  URLS,
} from "./flags/kind.ts";
export {
  BECAME_GATE,
  conflictingNamesError,
  flagAndGate,
  GONE,
  IGNORED,
  oldNameWarning,
  RENAMED,
} from "./flags/old-flags.ts";
export { FILE_SETTINGS } from "./flags/security-flags.ts";
export {
  FLAG_NAMES,
  FLAGS,
  type FlagName,
  initialSettings,
  isFlagName,
  type SettingKey,
  type Settings,
  settingKey,
} from "./flags/server-flags.ts";
export { type RunningServer, runServer } from "./host/run-server.ts";
export { type EtcdCluster, startCluster } from "./library/cluster.ts";
export { type EtcdServer, startEtcd } from "./library/server.ts";
