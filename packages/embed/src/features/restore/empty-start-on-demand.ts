/**
 * With `--backup-url`, a member without a WAL asks its peers and the backup location before it
 * starts. `packages/recovery/src/decisions/empty-start.ts` has the rules.
 */

import { setTimeout as delay } from "node:timers/promises";
import { HERE } from "@etcd-ts/base";
import { PeerClient, parseInitialCluster, validateInitialCluster } from "@etcd-ts/peer";
import { Archive, EmptyStart, type PeerReport } from "@etcd-ts/recovery";
import { decodeMemberList, type InitialMember } from "@etcd-ts/server";
import { dataDirectory, RealDisk } from "@etcd-ts/storage";
import { backupWords } from "../../host/damage-advice.ts";
import { peerDialOptions } from "../../host/peer-dial-options.ts";
import type { LoadContext } from "../feature.ts";

/** A peer that is waiting too accepts the connection, but does not respond. */
const REQUEST_TIMEOUT_MS = 1000;
const RETRY_MS = 1000;
const WARNING_INTERVAL_MS = 30_000;

/** Resolves with how the member starts. Rejects with the reason if it must not. */
export async function prepareEmptyStart(context: LoadContext): Promise<"bootstrap" | "join" | "has-data"> {
  const { config, log } = context;
  const initialCluster = initialClusterOf(context);
  const others = initialCluster
    .filter(({ name }) => name !== config.name)
    .flatMap(({ peerUrls }) => peerUrls);
  const client = new PeerClient(peerDialOptions(config, log));
  const start = new EmptyStart({
    disk: new RealDisk(),
    directory: dataDirectory(config.dataDir, config.walDir),
    member: {
      name: config.name,
      initialCluster,
      token: config.initialClusterToken,
      joins: config.initialClusterState === "existing",
      forcesNewCluster: config.forceNewCluster,
    },
    archive: await Archive.openWithKeyFiles(
      config.backupUrl,
      config.backupSecretFile,
      config.backupIdentityFile,
    ),
    log,
    askPeers: async () => (await Promise.all(others.map((url) => ask(client, url)))).flat(),
    nowMs: Date.now,
  });
  const lacksKey = config.backupRecipients.length > 0 && config.backupIdentityFile === "";
  const keyAdvice = lacksKey ? "restart every member with --backup-identity-file, and " : "";
  try {
    for (let warned: { reason: string; atMs: number } | undefined; ; ) {
      const decision = await start.attempt();
      if (decision.kind === "reject") throw new Error(decision.reason);
      if (decision.kind !== "wait") return decision.kind === "restore" ? "has-data" : decision.kind;
      const { reason, command } = decision;
      // Peers can have begun the backup since they were asked, so the first attempt is repeated.
      if (warned === undefined) {
        warned = { reason: "", atMs: 0 };
        continue;
      }
      if (reason !== warned.reason || performance.now() - warned.atMs > WARNING_INTERVAL_MS) {
        warned = { reason, atMs: performance.now() };
        const advice =
          command &&
          `${CONDITIONS[command]}, ${command === "init" ? "" : keyAdvice}run "etcdutl backup ${command} ${backupWords(config, command)}"`;
        log.warn(HERE, "waiting for an operator, or for a volume", { reason, ...(advice && { advice }) });
        context.onOperatorNeeded?.(advice ? `${reason}; ${advice}` : reason);
      }
      await delay(RETRY_MS);
    }
  } finally {
    client.close();
  }
}

const CONDITIONS = {
  init: "mount the location, or if it is a new one",
  "restore-cluster": "mount the data volume, or start the other members; if the cluster is lost",
} as const;

function initialClusterOf({ config }: LoadContext): InitialMember[] {
  const cluster = parseInitialCluster(config.initialCluster);
  if (!cluster.ok) throw new Error(cluster.reason);
  const error = validateInitialCluster(cluster.value, config.name);
  if (error !== undefined) throw new Error(error);
  return [...cluster.value].map(([name, urls]) => ({ name, peerUrls: urls.map(({ text }) => text) }));
}

async function ask(client: PeerClient, url: string): Promise<PeerReport[]> {
  const response = await client.request(url, { path: "/members", timeoutMs: REQUEST_TIMEOUT_MS });
  if (!response.ok) return [];
  const clusterId = response.headers["x-etcd-cluster-id"];
  const members = decodeMemberList(response.body.toString());
  return members !== undefined && typeof clusterId === "string" ? [{ url, clusterId, members }] : [];
}
