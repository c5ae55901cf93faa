/**
 * `--auto-repair`: before a member starts, verifies its database, and replaces a damaged one from
 * the leader, another peer, the continuous backup or the WAL alone, in this order.
 */

import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { Archive, identitiesIn } from "@etcd-ts/backup";
import { errorMessage, HERE, type Logger } from "@etcd-ts/base";
import { PeerClient, parseInitialCluster } from "@etcd-ts/peer";
import {
  fetchBackup,
  fetchStream,
  findDamage,
  type Provenance,
  planText,
  Repair,
  startEmpty,
} from "@etcd-ts/repair";
import { hex } from "@etcd-ts/server";
import { dataDirectory, RealDisk, WalError, walExists } from "@etcd-ts/storage";
import type { Config } from "../../config/config.ts";
import { peerDialOptions } from "../../host/peer-dial-options.ts";
import { logWalRepair } from "../../host/start-logger.ts";
import type { LoadContext } from "../feature.ts";
import { DATABASE_PATH } from "./database-endpoint.ts";

/** Damage that returns within this time comes from a failing disk. */
const REPAIR_INTERVAL_MS = 24 * 3_600_000;
/** In election timeouts: for how long only a leader is accepted, and then any peer. */
const LEADER_WAIT = 5;
const PEER_WAIT = 10;
const RETRY_MS = 200;
const IDLE_TIMEOUT_MS = 30_000;

/** Resolves with the reason if the member must not start. */
export async function repairIfDamaged({
  config,
  log,
  onDirectoryLocked,
}: LoadContext): Promise<string | undefined> {
  const disk = new RealDisk();
  const directory = dataDirectory(config.dataDir, config.walDir);
  if (!walExists(disk, directory.wal)) return undefined;
  let repair: Repair | undefined;
  try {
    repair = Repair.open(disk, directory);
    if (repair === undefined) {
      log.warn(HERE, "waiting for another process to release the data directory");
      onDirectoryLocked?.();
    }
    for (; repair === undefined; repair = Repair.open(disk, directory)) await delay(RETRY_MS);
  } catch (error) {
    // The start that follows finds and reports a damaged WAL.
    if (error instanceof WalError) return undefined;
    throw error;
  }
  try {
    logWalRepair(log, repair.opened.repair);
    const search = findDamage(repair);
    let step = search.next();
    for (; !step.done; step = search.next()) await nextTurn();
    if (step.value === undefined) return undefined;
    log.error(HERE, "found a damaged database", { error: step.value });
    const marker = `${directory.member}/auto-repair`;
    const repairedAtMs = statSync(marker, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (Math.abs(Date.now() - repairedAtMs) < REPAIR_INTERVAL_MS)
      return `${step.value}. It was already repaired at ${new Date(repairedAtMs).toISOString()}, so check the disk`;
    if (!(await new AutoRepair(repair, config, log).run())) return `${step.value}. No source could repair it`;
    writeFileSync(marker, `${step.value}\n`, { mode: 0o600 });
    return undefined;
  } finally {
    repair.close();
  }
}

class AutoRepair {
  private readonly repair: Repair;
  private readonly config: Config;
  private readonly log: Logger;
  /** The last failure of each source. A repeated one is not logged again. */
  private readonly failures = new Map<string, string>();

  constructor(repair: Repair, config: Config, log: Logger) {
    this.repair = repair;
    this.config = config;
    this.log = log;
  }

  /** Resolves with false if every source has failed. */
  async run(): Promise<boolean> {
    const { repair, config } = this;
    return (
      (await this.fromPeers()) ||
      (config.backupUrl !== "" && (await this.from("the backup", () => this.fetchBackup()))) ||
      (await this.from("the WAL", async () => startEmpty(repair)))
    );
  }

  private async fromPeers(): Promise<boolean> {
    const { nodeId, clusterId } = this.repair.log.metadata;
    const headers = { "X-Etcd-Cluster-Id": hex(clusterId), "X-Server-From": hex(nodeId) };
    const client = new PeerClient(peerDialOptions(this.config, this.log), headers);
    const urls = this.peerUrls();
    const beganAtMs = performance.now();
    const hasWaited = (timeouts: number) =>
      performance.now() - beganAtMs > timeouts * this.config.electionTimeout;
    try {
      for (let isLast = false; urls.size > 0 && !isLast; await delay(RETRY_MS)) {
        const path = hasWaited(LEADER_WAIT) ? DATABASE_PATH : `${DATABASE_PATH}?leader`;
        isLast = hasWaited(PEER_WAIT);
        for (const url of urls) {
          const fetch = () => this.fetchPeer(client, url, path, () => urls.delete(url));
          if (await this.from(url, fetch)) return true;
        }
      }
      return false;
    } finally {
      client.close();
    }
  }

  /** From the WAL and its snapshot file, and from the flags in case those are outdated or lost. */
  private peerUrls(): Set<string> {
    const { log } = this.repair;
    const { members } = log.membersAt(Infinity);
    const initial = parseInitialCluster(this.config.initialCluster);
    const flagged = initial.ok ? [...initial.value].filter(([name]) => name !== this.config.name) : [];
    return new Set([
      ...members.flatMap(({ id, peerUrls }) => (id === log.metadata.nodeId ? [] : peerUrls)),
      ...flagged.flatMap(([, urls]) => urls.map(({ text }) => text)),
    ]);
  }

  /** `onFinal` is called when another request to this peer would not help. */
  private async fetchPeer(
    client: PeerClient,
    url: string,
    path: string,
    onFinal: () => void,
  ): Promise<Provenance> {
    const request = client.open(url, "GET", path, {});
    // A peer that is repairing itself accepts the connection, but does not respond.
    const timer = setTimeout(
      () => request.destroy(new Error("i/o timeout")),
      2 * this.config.electionTimeout,
    );
    request
      .on("error", () => {})
      .setTimeout(IDLE_TIMEOUT_MS, () => request.destroy(new Error("i/o timeout")));
    try {
      const [response] = (await once(request.end(), "response")) as [IncomingMessage];
      clearTimeout(timer);
      const { statusCode = 0, headers } = response;
      if (statusCode >= 400 && statusCode < 500) onFinal();
      if (statusCode !== 200) throw new Error(REJECTIONS[statusCode] ?? `status ${statusCode}`);
      await fetchStream(this.repair, response, true);
      onFinal();
      const idIn = (name: string) => BigInt(`0x${headers[name]}`);
      return { kind: "peer", memberId: idIn("x-server-from"), clusterId: idIn("x-etcd-cluster-id") };
    } finally {
      clearTimeout(timer);
      request.destroy();
    }
  }

  private async fetchBackup(): Promise<Provenance> {
    const { backupUrl, backupIdentityFile } = this.config;
    const identities =
      backupIdentityFile === "" ? [] : identitiesIn(readFileSync(backupIdentityFile, "utf8"));
    const onDamage = (error: string) => this.log.warn(HERE, "found damage in the backup", { error });
    return fetchBackup(this.repair, await Archive.open(backupUrl, { identities }), { onDamage });
  }

  private async from(source: string, fetch: () => Promise<Provenance>): Promise<boolean> {
    const { repair, config, log } = this;
    const warn = (reason: unknown) => {
      const error = errorMessage(reason);
      if (this.failures.get(source) !== error)
        log.warn(HERE, "cannot repair from this source", { source, error });
      this.failures.set(source, error);
      repair.discardSource();
    };
    const plan = await fetch()
      .then((provenance) => repair.plan(provenance))
      .catch(warn);
    if (plan === undefined) return false;
    log.info(HERE, "repairing the database", { source, plan: planText(repair.log, plan).join(" ") });
    // A failure from here on ends the start, since the WAL may have changed.
    const kept = repair.install(plan, {
      heartbeatMs: config.heartbeatInterval,
      electionMs: config.electionTimeout,
      learnersMax: config.maxLearners,
    });
    log.warn(HERE, "repaired the database", { source, "damaged-file": kept ?? "" });
    return true;
  }
}

const REJECTIONS: Readonly<Record<number, string>> = {
  403: "the peer does not know this member",
  404: "the peer does not run with --auto-repair",
  412: "cluster ID mismatch",
  503: "the peer is not a leader with a quorum",
};
