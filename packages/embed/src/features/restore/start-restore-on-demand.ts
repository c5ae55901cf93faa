/**
 * Decides what a member without a WAL does about an existing backup: bootstrap, restore, or refuse.
 *
 * The token of a restored cluster is derived from the restored point, so members that chose
 * different points have different cluster IDs, and reject each other. A member restores only when
 * every other one has named the same cluster ID, as a member of that cluster or as an empty member
 * that is about to create it. Nothing is stored before, so each start decides anew.
 *
 * `--initial-cluster-state=existing` outlives the join that it was set for, so such a member takes
 * part under the same rule. Where another would bootstrap or refuse, it tries to join.
 */

import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import {
  Archive,
  type Catalog,
  currentTimeline,
  hasFailedVerification,
  identitiesIn,
  lastFile,
} from "@etcd-ts/backup";
import { errorMessage, HERE, type Logger, toError, type Url } from "@etcd-ts/base";
import { advertisedUrlsError, PeerClient, parseInitialCluster, validateInitialCluster } from "@etcd-ts/peer";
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
const ADVICE =
  "if the cluster is running, check the connection to it; if it is lost, start all members with --auto-restore and the same --initial-cluster, which must list the current members and no removed one";

/** A cluster that this member could belong to. Without a point, nothing is restored. */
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

/** Resolves with whether it has restored. Rejects with the reason if the member must not start. */
export async function restoreIfLost(config: Config, log: Logger, announce: Announce): Promise<boolean> {
  const directory = new RestoredDirectory(config, log);
  if (directory.finishInterrupted()) return true;
  const client = new PeerClient(peerDialOptions(config, log));
  try {
    return await new EmptyStart(config, log, client, directory).run(announce);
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
  /** As `--initial-cluster` spells them. */
  private readonly ownUrls: readonly Url[];
  private warned = { peers: "", atMs: 0 };

  constructor(config: Config, log: Logger, client: PeerClient, directory: RestoredDirectory) {
    this.config = config;
    this.log = log;
    this.client = client;
    this.directory = directory;
    const cluster = parseInitialCluster(config.initialCluster);
    if (!cluster.ok) throw new Error(cluster.reason);
    const invalid = validateInitialCluster(cluster.value, config.name);
    if (invalid !== undefined) throw new Error(invalid);
    this.ownUrls = cluster.value.get(config.name)!;
    this.members = [...cluster.value].map(([name, urls]) => ({
      name,
      peerUrls: urls.map(({ text }) => text),
    }));
  }

  async run(announce: Announce): Promise<boolean> {
    const { config, members } = this;
    const others = members.filter(({ name }) => name !== config.name);
    const askOthers = () => Promise.all(others.map(({ peerUrls }) => this.ask(peerUrls)));
    const joins = config.initialClusterState === "existing";
    // Joining a running cluster must not wait for the storage.
    if (joins && this.mustJoin(await askOthers())) return false;
    let announced: string | undefined;
    // The backup is listed first: peers that have begun it then show a running cluster.
    for (let listed = await this.listPlans(); listed instanceof Error || listed.length > 0; ) {
      const replies = await askOthers();
      const { token, point } = joins
        ? await this.chooseOrJoin(listed, replies)
        : this.choose(listed, replies);
      if (point === undefined) return false;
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
        await this.directory.restore(await this.openArchive(), point, cluster, isSilent);
        return true;
      }
      this.warn(objections.map(({ text }) => text).join("; "));
      await delay(RETRY_MS);
      // The lost cluster may have uploaded more since the listing.
      if (objections.some(({ kind }) => kind !== "unknown")) listed = await this.listPlans();
    }
    return false;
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

  /** Whether a cluster runs that does not await this member as one of its initial members. */
  private mustJoin(replies: readonly Reply[]): boolean {
    // A member that was added later has no name until it starts.
    const isAwaited = (member: MemberRecord) =>
      this.isOwn(member) && member.name !== "" && !isPublished(member);
    return runningIn(replies).some(({ members }) => !members.some(isAwaited));
  }

  private async chooseOrJoin(listed: readonly Plan[] | Error, replies: readonly Reply[]): Promise<Plan> {
    const { config, log } = this;
    const join = { token: config.initialClusterToken };
    if (this.mustJoin(replies)) return join;
    try {
      // A new member has passed this check before it gets here.
      const error = await advertisedUrlsError(
        config.name,
        this.ownUrls,
        config.initialAdvertisePeerUrls,
        log,
      );
      if (error !== undefined) throw new Error(error);
      return this.choose(listed, replies);
    } catch (error) {
      log.warn(HERE, "cannot restore from the backup; trying to join", { error: errorMessage(error) });
      return join;
    }
  }

  /** Throws if the member can neither bootstrap nor restore. */
  private choose(listed: readonly Plan[] | Error, replies: readonly Reply[]): Plan {
    const { config } = this;
    const plans = listed instanceof Error ? [] : listed;
    const running = runningIn(replies);
    const own = running
      .flatMap(({ members }) => members)
      .find((member) => isPublished(member) && this.isOwn(member));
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

  private isOwn({ peerUrls }: MemberRecord): boolean {
    return this.ownUrls.some(({ text }) => peerUrls.includes(text));
  }

  private idsOf(name: string, token: string): string {
    const { clusterId, memberId } = bootstrapCluster(name, this.members, token);
    return `${hex(clusterId)}/${hex(memberId)}`;
  }

  private warn(peers: string): void {
    const atMs = performance.now();
    if (peers === this.warned.peers && atMs - this.warned.atMs < WARNING_INTERVAL_MS) return;
    this.warned = { peers, atMs };
    this.log.warn(HERE, "waiting for all members to confirm the restore", { peers, advice: ADVICE });
  }

  /** Does not block on the file, because peers may still need this member's confirmation. */
  private async openArchive(): Promise<Archive> {
    const { backupUrl, backupIdentityFile: path } = this.config;
    return await Archive.open(backupUrl, {
      identities: path === "" ? [] : identitiesIn(await readFile(path, "utf8")),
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

/** Publishing takes a quorum. A cluster that never had one cannot have written the backup. */
function runningIn(replies: readonly Reply[]) {
  return replies
    .filter((reply) => reply.kind === "member")
    .filter(({ members }) => members.some(isPublished));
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
