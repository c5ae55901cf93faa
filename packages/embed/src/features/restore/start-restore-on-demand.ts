/**
 * Decides what a member without a WAL does about an existing backup: bootstrap, restore, or refuse.
 *
 * The token of a restored cluster is derived from the restored point, so members that chose
 * different points have different cluster IDs, and reject each other. A member restores only when
 * every other one has named the same cluster ID, as a member of that cluster or as an empty member
 * that is about to create it. Nothing is stored before, so each start decides anew.
 */

import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import {
  Archive,
  type Catalog,
  currentTimeline,
  hasFailedVerification,
  identitiesIn,
  lastFile,
} from "@etcd-ts/backup";
import { errorMessage, HERE, type Logger, toError } from "@etcd-ts/base";
import { PeerClient, parseInitialCluster } from "@etcd-ts/peer";
import {
  bootstrapCluster,
  decodeMemberList,
  hex,
  type InitialMember,
  type MemberRecord,
} from "@etcd-ts/server";
import type { Config } from "../../config/config.ts";
import { peerDialOptions } from "../../host/peer-dial-options.ts";
import { BY_HAND, RestoredDirectory, type RestorePoint } from "./restored-directory.ts";

/** In the responses of an empty member: `CLUSTER_ID/MEMBER_ID` after its restore. Permanent. */
const RESTORING = "x-etcd-restoring";
const REQUEST_TIMEOUT_MS = 3000;
const RETRY_MS = 500;
const WARNING_INTERVAL_MS = 30_000;

/** A cluster that this member could belong to. Without a point, it is a new and empty one. */
interface Plan {
  readonly token: string;
  readonly point?: RestorePoint;
}

type Reply =
  | { readonly kind: "member"; readonly clusterId: string; readonly members: readonly MemberRecord[] }
  | { readonly kind: "empty"; readonly ids: string }
  | { readonly kind: "unknown"; readonly reason: string };

/** Sets a header for all responses on the peer port. */
type Announce = (header: [string, string]) => void;

/** Rejects with the reason if the member must not start. */
export async function restoreIfLost(config: Config, log: Logger, announce: Announce): Promise<void> {
  const directory = new RestoredDirectory(config, log);
  if (directory.finishInterrupted()) return;
  const client = new PeerClient(peerDialOptions(config, log));
  try {
    await new EmptyStart(config, log, client, directory).run(announce);
  } finally {
    client.close();
  }
}

class EmptyStart {
  private readonly config: Config;
  private readonly log: Logger;
  private readonly client: PeerClient;
  private readonly directory: RestoredDirectory;
  private readonly members: readonly InitialMember[];
  private warned = { peers: "", atMs: 0 };

  constructor(config: Config, log: Logger, client: PeerClient, directory: RestoredDirectory) {
    this.config = config;
    this.log = log;
    this.client = client;
    this.directory = directory;
    const cluster = parseInitialCluster(config.initialCluster);
    if (!cluster.ok) throw new Error(cluster.reason);
    this.members = [...cluster.value].map(([name, urls]) => ({
      name,
      peerUrls: urls.map(({ text }) => text),
    }));
  }

  async run(announce: Announce): Promise<void> {
    const { config, members } = this;
    const others = members.filter(({ name }) => name !== config.name);
    let announced: string | undefined;
    // The backup is listed first: peers that have begun it then show a running cluster.
    for (let listed = await this.listPlans(); listed instanceof Error || listed.length > 0; ) {
      const replies = await Promise.all(others.map(({ peerUrls }) => this.ask(peerUrls)));
      const { token, point } = this.choose(listed, replies);
      if (point === undefined) return;
      const own = this.idsOf(config.name, token);
      if (own !== announced) announce([RESTORING, own]);
      announced = own;
      const objections = others.flatMap(({ name }, i) => {
        const text = objectionIn(replies[i]!, this.idsOf(name, token));
        return text === undefined ? [] : { text: `${name}: ${text}`, kind: replies[i]!.kind };
      });
      if (objections.length === 0) {
        const cluster = { name: config.name, members, token };
        const isSilent = async (urls: readonly string[]) => (await this.ask(urls)).kind === "unknown";
        return await this.directory.restore(await this.openArchive(), point, cluster, isSilent);
      }
      this.warn(objections.map(({ text }) => text).join("; "));
      await delay(RETRY_MS);
      // The lost cluster may have uploaded more since the listing.
      if (objections.some(({ kind }) => kind !== "unknown")) listed = await this.listPlans();
    }
  }

  /** What a restore chose before each later timeline began, and last what it chooses now. */
  private async listPlans(): Promise<Plan[] | Error> {
    try {
      const catalogs = await (await Archive.open(this.config.backupUrl)).nonemptyCatalogs();
      return catalogs.map((_, i) => planOf(catalogs.slice(0, i + 1)));
    } catch (error) {
      return toError(error);
    }
  }

  private async ask(urls: readonly string[]): Promise<Reply> {
    let reason = "";
    for (const url of urls) {
      const result = await this.client.request(url, { path: "/members", timeoutMs: REQUEST_TIMEOUT_MS });
      reason = result.ok ? `status ${result.status}` : result.reason;
      if (!result.ok) continue;
      const { [RESTORING]: ids, "x-etcd-cluster-id": clusterId } = result.headers;
      if (typeof ids === "string") return { kind: "empty", ids };
      const members = decodeMemberList(result.body.toString());
      if (members !== undefined && typeof clusterId === "string")
        return { kind: "member", clusterId, members };
    }
    return { kind: "unknown", reason };
  }

  /** Throws if the member can neither bootstrap nor restore. */
  private choose(listed: readonly Plan[] | Error, replies: readonly Reply[]): Plan {
    const { config } = this;
    const plans = listed instanceof Error ? [] : listed;
    const ownUrls = this.members.find(({ name }) => name === config.name)?.peerUrls ?? [];
    // Publishing takes a quorum. A cluster that never had one cannot have written the backup.
    const running = replies
      .filter((reply) => reply.kind === "member")
      .filter(({ members }) => members.some(isPublished));
    const own = running
      .flatMap(({ members }) => members)
      .find((member) => isPublished(member) && member.peerUrls.some((url) => ownUrls.includes(url)));
    if (own !== undefined) throw new Error(`member ${hex(own.id)} has already been bootstrapped`);
    const [cluster] = running;
    const awaitsThisMember = ({ token }: Plan) =>
      cluster?.members.some(({ id }) => `${cluster.clusterId}/${hex(id)}` === this.idsOf(config.name, token));
    const unrestored = { token: config.initialClusterToken };
    if (awaitsThisMember(unrestored)) return unrestored;
    if (listed instanceof Error)
      throw new Error(`cannot tell whether --backup-url holds a backup: ${errorMessage(listed)}`);
    const plan = cluster === undefined ? plans.at(-1) : plans.find(awaitsThisMember);
    if (plan === undefined)
      throw new Error(
        `the peers belong to the running cluster ${cluster!.clusterId}; to join it, add this member with "etcdctl member add" and set --initial-cluster-state=existing`,
      );
    const refusal =
      (this.directory.hasFiles && `the data directory has files but no WAL. Move them away, or ${BY_HAND}`) ||
      (config.forceNewCluster && "--force-new-cluster is set for a member without data. Remove that flag") ||
      (!config.autoRestore &&
        "a new cluster would start without its data. To restore it, start all members with --auto-restore; to start empty, use another --backup-url");
    if (refusal) throw new Error(`--backup-url holds a backup, and ${refusal}`);
    return plan;
  }

  private idsOf(name: string, token: string): string {
    const { clusterId, memberId } = bootstrapCluster(name, this.members, token);
    return `${hex(clusterId)}/${hex(memberId)}`;
  }

  private warn(peers: string): void {
    const atMs = performance.now();
    if (peers === this.warned.peers && atMs - this.warned.atMs < WARNING_INTERVAL_MS) return;
    this.warned = { peers, atMs };
    this.log.warn(HERE, "waiting for all members to confirm the restore", { peers });
  }

  private openArchive(): Promise<Archive> {
    const { backupUrl, backupIdentityFile: path } = this.config;
    return Archive.open(backupUrl, {
      identities: path === "" ? [] : identitiesIn(readFileSync(path, "utf8")),
    });
  }
}

/** The point that `backup check` examines. */
function planOf(catalogs: readonly Catalog[]): Plan {
  let catalog = catalogs.at(-1)!;
  let doubt: RestorePoint["doubt"];
  try {
    catalog = currentTimeline(catalogs);
    doubt = hasFailedVerification(catalog) && "its last verification failed";
  } catch (error) {
    doubt = errorMessage(error);
  }
  const { timeline } = catalog;
  const { last, fingerprint } = lastFile(catalog);
  const highestRevision = Math.max(...catalogs.map((each) => lastFile(each).revision));
  const token = ["restored", timeline, last, fingerprint, highestRevision].join("-");
  return { token, point: { timeline, index: last, highestRevision, doubt } };
}

function isPublished({ clientUrls }: MemberRecord): boolean {
  return clientUrls.length > 0;
}

/** Undefined if the peer confirms that it has, or will have, these IDs. */
function objectionIn(reply: Reply, ids: string): string | undefined {
  if (reply.kind === "unknown") return reply.reason;
  if (reply.kind === "member")
    return ids.startsWith(`${reply.clusterId}/`) ? undefined : `it has data of cluster ${reply.clusterId}`;
  return reply.ids === ids ? undefined : "it sees another backup, or has another --initial-cluster";
}
