/**
 * How a member without data learns its cluster: from `--initial-cluster`, from DNS SRV records or
 * from a discovery service. The code for the last two is loaded only when it is used.
 */

import { errorMessage, HERE, type Logger } from "@etcd-ts/base";
import { findCluster, type JoinedCluster, showInitialCluster, validateInitialCluster } from "@etcd-ts/peer";
import { computeMemberId } from "@etcd-ts/server";
import { dataDirectory, RealDisk, walExists } from "@etcd-ts/storage";
import type { Config } from "../config/config.ts";
import { LoggedStartError, logStartFailure, type StartFailure } from "../config/start-checks.ts";
import type { LoadContext } from "../features/feature.ts";
import { peerDialOptions } from "./peer-dial-options.ts";

/**
 * Only a WAL shows that a member has run. `member/` can be emptied, or be left by a failed start.
 */
export function hasWal({ dataDir, walDir }: Config): boolean {
  return walExists(new RealDisk(), dataDirectory(dataDir, walDir).wal);
}

/** Fills in `initialCluster`. With a discovery service, it lists only this member at first. */
export async function withInitialCluster(config: Config, log: Logger): Promise<Config> {
  if (config.discoveryEndpoints.length > 0) {
    const initialCluster = showInitialCluster(new Map([[config.name, config.initialAdvertisePeerUrls]]));
    return { ...config, initialCluster, initialClusterToken: config.discoveryToken };
  }
  if (config.discoverySrv === "") return config;
  const { clusterFromSrv } = await import("../discovery/srv.ts");
  const cluster = await clusterFromSrv(config, log);
  if (!cluster.ok)
    failStart({ stage: "start", reason: `error setting up initial cluster: ${cluster.reason}` }, log);
  return { ...config, initialCluster: cluster.value };
}

/** Returns the final configuration, and the running cluster if the member joins one. */
export async function prepareStart(
  context: LoadContext,
): Promise<{ config: Config; found: JoinedCluster | undefined }> {
  const { log } = context;
  let { config } = context;
  let asksPeers = !hasWal(config);
  if (asksPeers && config.discoveryEndpoints.length > 0)
    config = { ...config, initialCluster: await discover(config, log) };
  if (asksPeers && config.backupUrl !== "") {
    const { prepareEmptyStart } = await import("../features/restore/empty-start-on-demand.ts");
    const outcome = await prepareEmptyStart({ ...context, config }).catch((error) =>
      failStart({ stage: "bootstrap", reason: errorMessage(error) }, log),
    );
    if (outcome === "join") config = { ...config, initialClusterState: "existing" };
    asksPeers = outcome !== "has-data";
  }
  if (!asksPeers) return { config, found: undefined };
  const found = await findCluster(config, peerDialOptions(config, log), log);
  if (found !== undefined && "reason" in found) failStart(found, log);
  return { config, found };
}

async function discover(config: Config, log: Logger): Promise<string> {
  const fail = (reason: string) => failStart({ stage: "bootstrap", reason }, log);
  if (config.initialClusterState === "existing")
    fail("discovery URL should not be set when joining existing initial cluster");
  log.info(HERE, "Bootstrapping cluster using v3 discovery.");
  const { clusterFromService } = await import("../discovery/discovery-service.ts");
  const id = computeMemberId(
    config.initialAdvertisePeerUrls.map(({ text }) => text),
    config.discoveryToken,
  );
  const cluster = await clusterFromService(config, id, config.initialCluster, log);
  if (!cluster.ok) {
    const error = `failed to join discovery cluster (${cluster.reason})`;
    log.error(HERE, "bootstrap failed", { error });
    log.warn(HERE, "failed to bootstrap; discovery token was already used", {
      "discovery-token": config.discoveryToken,
      "discovery-endpoints": config.discoveryEndpoints,
      error,
    });
    log.warn(HERE, "do not reuse discovery token; generate a new one to bootstrap a cluster");
    throw new LoggedStartError(error);
  }
  const initialCluster = showInitialCluster(cluster.value);
  const error = validateInitialCluster(cluster.value, config.name);
  if (error !== undefined) fail(error.replace(/^initial/, "discovery"));
  // Members that share a name would also share an ID.
  if (cluster.value.get(config.name)!.length !== config.initialAdvertisePeerUrls.length)
    fail(`discovery cluster ${initialCluster} has duplicate name`);
  return initialCluster;
}

/** Logs why the member cannot start, and throws. */
export function failStart(problem: StartFailure, log: Logger): never {
  logStartFailure(log, problem);
  throw new LoggedStartError(problem.reason);
}
