/** The optional features of a server. One that has a flag is imported only if it is set. */

import type { Config } from "../config/config.ts";
import type { Attach, AttachContext, Feature, LoadContext } from "./feature.ts";
import { attachChecksumScan } from "./repair/checksum-scan.ts";
import { attachStallMonitor } from "./stalls/stall-monitor.ts";
import { attachTop } from "./top/usage-service.ts";

/** Features are loaded and attached in this order, and started and stopped in the reverse order. */
const FEATURES: readonly ((config: Config, context: LoadContext) => Promise<Attach | false>)[] = [
  async (config, context) =>
    config.auditLogFile !== "" && (await import("./audit/audit.ts")).loadAudit(context),
  async (config, context) =>
    config.autoRepair && (await import("./repair/auto-repair.ts")).loadAutoRepair(context),
  async (config) =>
    comparesHashes(config) && (await import("./corruption/corruption-monitor.ts")).attachCorruptionChecks,
  async (config) => config.autoDefrag && (await import("./auto-defrag/auto-defrag.ts")).attachAutoDefrag,
  async (config) => config.enableDistributedTracing && (await import("./tracing/tracing.ts")).attachTracing,
  async (config, context) => config.backupUrl !== "" && (await import("./backup.ts")).loadBackup(context),
  async (config) =>
    config.authToken.startsWith("jwt,") && (await import("./jwt-key-rotation.ts")).attachJwtKeyRotation,
  async () => attachChecksumScan,
  async () => attachTop,
  async () => attachStallMonitor,
  async (config) =>
    (config.console || config.consoleReadOnly) && (await import("./web-console.ts")).attachConsole,
];

/**
 * Loads the enabled features. The returned function attaches them, and lists them in start order.
 */
export async function loadFeatures(context: LoadContext) {
  const loaded: (Attach | false)[] = [];
  for (const load of FEATURES) loaded.push(await load(context.config, context));
  return async (member: Omit<AttachContext, keyof LoadContext | "attached">): Promise<Feature[]> => {
    const attached: Feature[] = [];
    for (const attach of loaded) if (attach) attached.push(await attach({ ...context, ...member, attached }));
    return attached.toReversed();
  };
}

function comparesHashes({ featureGates, corruptCheckTime, backupUrl }: Config): boolean {
  const hasGate = featureGates.isOn("InitialCorruptCheck") || featureGates.isOn("CompactHashCheck");
  return hasGate || corruptCheckTime !== 0 || backupUrl !== "";
}
