/**
 * One run of recovery under two faults at once. It depends only on the seed.
 *
 * A cluster writes and backs itself up. Two faults are drawn, and a supervisor keeps starting its
 * members. Then the faults end; then all data is lost, and an operator restores it. A refusal is
 * always right while a fault lasts. The invariants are:
 *
 *     a repaired member has its log, term and vote (`checkers/acknowledgements.ts`)
 *     a cluster that serves has every write that it has acknowledged
 *     no member starts empty over a backup, or restores twice with one consent
 *     a restore has every archived write
 *     retention never removes the last copy of a write
 *     no corrupt value is copied
 */

import { gunzipSync } from "node:zlib";
import { errorMessage, errorStack, type Random, resolveFields, SeededRandom } from "@etcd-ts/base";
import { Archive, adopt, consentToRestore, EmptyStart, initialize } from "@etcd-ts/recovery";
import { DiskError, walExists } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { logEndOf } from "../checkers/acknowledgements.ts";
import { FaultCounts } from "../cluster/fault-counts.ts";
import type { ClusterMember } from "../cluster/simulated-cluster.ts";
import { damageDatabase, damageWal } from "../damage/disk-damage.ts";
import { usedPages } from "../damage/run-damage.ts";
import { PowerCut } from "../scheduler.ts";
import { CLUSTER_TOKEN, DIRECTORY } from "../simulated-storage.ts";
import { plantInArchive, type RecoveryBug } from "./recovery-bugs.ts";
import { SimulatedStore, type StoreFault } from "./simulated-store.ts";
import { Site, type World } from "./site.ts";

const SIZES = [1, 1, 3, 3, 3, 5];
const ROUND_MS = 150;
/** The supervisor starts a member again after so many rounds. */
const RESTART_ROUNDS = 4;
const KEY = /w\/[0-9a-f]{8};/g;
const CORRUPT = "VALUE of";
const TAG_BYTES = 32;
/** More than any segment of a run uses. */
const SEGMENT_BYTES_MAX = 256 * 1024;
/** The part of a message that names its decision. */
const LOGGED_DECISIONS =
  /^(started|continuing) a backup timeline|^archived a snapshot.*reason":"[^"]*|^removed expired|^the backup has a gap|is of cluster|has writes that this cluster lacks|older than this member's log|may be corrupt|last check of the backup failed/;
const WAITS = /cannot tell|has no data|already been restored|has grown|has expired/;

export const RECOVERY_FAULTS = [
  "damaged database",
  "damaged disk",
  "all databases damaged",
  "member behind, then power failure",
  "corrupt leader",
  "one volume late",
  "all volumes late",
  "all volumes lost",
  "volume full",
  "volume read-only",
  "power cut in a start",
  "volumes of another cluster",
  "clone",
  "store absent",
  "store unreachable",
  "store full",
  "store read-only",
  "store partly listed",
  "store of another cluster",
  "forged file",
  "damaged file",
  "clock jump",
] as const;

export type RecoveryFault = (typeof RECOVERY_FAULTS)[number];

export interface RecoveryResult {
  readonly drawn: readonly RecoveryFault[];
  readonly size: number;
  /** What the checkers found. */
  readonly faults: readonly string[];
  readonly decisions: FaultCounts;
}

/** `given` replaces the drawn faults. */
export async function runRecovery(
  seed: number,
  bug?: RecoveryBug,
  given?: readonly RecoveryFault[],
): Promise<RecoveryResult> {
  const random = new SeededRandom(seed);
  const draw = () => RECOVERY_FAULTS[random.below(RECOVERY_FAULTS.length)]!;
  const drawn = given ?? [draw(), draw()];
  const store = new SimulatedStore();
  const archive = await Archive.open(store, { secret: "s".repeat(32) });
  archive.retryDelaysMs = [];
  const run = new RecoveryRun(random, store, archive, bug);
  await run.live(drawn).catch((error) => run.faults.push(`the run ended: ${errorStack(error)}`));
  const faults = [...new Set([...run.faults, ...run.sites.flatMap((site) => site.faults)])];
  return { drawn, size: run.size, faults, decisions: run.decisions };
}

class RecoveryRun implements World {
  readonly size: number;
  readonly decisions = new FaultCounts();
  readonly faults: string[] = [];
  readonly sites: Site[] = [];
  readonly log: World["log"];
  private wallMs = 1e12;
  private lastId = 0;
  /** The cluster whose data is on the machines' volumes. */
  private site: Site;
  /** A cluster that runs elsewhere with the same backup location. */
  private clone: Site | undefined;
  /** By name, the machines that see an empty disk in place of their volume. */
  private readonly emptyDisks = new Map<string, FaultyDisk>();
  private readonly stopped = new Set<string>();
  /** The keys that the last consent must restore, and the members that have used it. */
  private consent: { keys: string[]; users: Set<string> } | undefined;
  private isLost = false;
  /**
   * Whether the location has lost files to a fault, or has two histories, so that it may refuse for
   * good.
   */
  private mayRefuse = false;
  private corruptMember: ClusterMember | undefined;
  private readonly damagedFiles = new Set<string>();
  private readonly remedies: (() => void)[] = [];
  /** Applies a fault to the disks of the next starts. */
  private onDisk: (disk: FaultyDisk) => void = () => {};

  constructor(
    readonly random: Random,
    private readonly store: SimulatedStore,
    readonly archive: Archive,
    readonly bug: RecoveryBug | undefined,
  ) {
    this.size = SIZES[random.below(SIZES.length)]!;
    const count: World["log"]["info"] = (_, message, fields) => {
      const decision = `${message} ${JSON.stringify(resolveFields(fields))}`.match(LOGGED_DECISIONS)?.[0];
      if (decision) this.decisions.add(`upload: ${decision.replace(/ \{.*"/, ", because ")}`);
    };
    this.log = { info: count, warn: count };
    this.site = this.newSite(CLUSTER_TOKEN);
    store.onRemoved = (removed) => this.checkRemoval(removed);
  }

  readonly nowMs = () => this.wallMs;

  uniqueId(): string {
    return (++this.lastId).toString(16).padStart(8, "0");
  }

  async live(drawn: readonly RecoveryFault[]): Promise<void> {
    const { random, site } = this;
    await initialize(this.archive, this.uniqueId());
    plantInArchive(this.bug, this.archive);
    for (const { name } of site.members) this.emptyDisks.set(name, new FaultyDisk());
    await this.rounds(12 + random.below(12));
    if (site.archivedRevision === 0) this.faults.push("without a fault, nothing was archived");
    for (const fault of drawn) {
      await this.inject(fault);
      await this.rounds(random.below(3) === 0 ? random.below(12) : 0);
    }
    await this.rounds(10 + random.below(20));
    this.checkServed();
    // A volume that is away for a moment is a fault that any start can meet.
    if (random.below(2) === 0) await this.inject("all volumes late");
    await this.rounds(RESTART_ROUNDS);
    for (const remedy of this.remedies.splice(0)) remedy();
    await this.rounds(25);
    this.checkServed();
    for (const { simulated } of this.clone?.members ?? []) simulated.kill();
    this.clone = undefined;
    await this.inject("all volumes lost");
    await this.rounds(3 * RESTART_ROUNDS);
    // A read can fail once while the restored members elect their leader.
    const serves = this.checkServed() || this.checkServed();
    if ((this.isLost || !serves) && !this.mayRefuse && this.faults.length === 0)
      this.faults.push("without a fault, a lost cluster was not restored");
  }

  // ---- what goes on all the time ----------------------------------------------------------------

  private async rounds(count: number): Promise<void> {
    for (let round = 0; round < count && this.faults.length === 0; round++) {
      if (round % RESTART_ROUNDS === 0) await this.supervise();
      this.wallMs += ROUND_MS;
      for (const site of [this.site, ...(this.clone ? [this.clone] : [])]) {
        for (let i = this.random.below(3); i > 0; i--) site.write();
        site.pass(ROUND_MS);
        await site.upload();
      }
    }
  }

  private async supervise(): Promise<void> {
    if (this.isLost) await this.giveConsent();
    for (const name of this.site.members.map((member) => member.name)) {
      const member = this.site.members.find((each) => each.name === name)!;
      if (member.isRunning || this.stopped.has(name)) continue;
      const disk = this.emptyDisks.get(name);
      this.onDisk(disk ?? member.disk);
      if (disk === undefined) await this.site.start(member);
      else await this.startEmpty(name, disk);
      if (member.isRunning) this.checkNotCorrupted(member);
    }
  }

  /** The operator, who knows that the data is lost. */
  private async giveConsent(): Promise<void> {
    const { site, archive, decisions, nowMs } = this;
    const scratch = { disk: new FaultyDisk(), path: "/db" };
    try {
      await consentToRestore(archive, scratch, { bump: 1000, nowMs, id: this.uniqueId() });
    } catch (error) {
      return decisions.add(
        `restore: refused, ${errorMessage(error).match(/gap|several|no snapshot|forged|conflicts|corrupt|location|storage/)?.[0]}`,
      );
    }
    decisions.add("restore: consent");
    const archived = [...site.acknowledged].filter(([, revision]) => revision <= site.archivedRevision);
    this.consent = { keys: archived.map(([key]) => key), users: new Set() };
  }

  private async startEmpty(name: string, disk: FaultyDisk): Promise<void> {
    const { archive, log, nowMs, decisions, site } = this;
    const initialCluster = site.members.map((each) => ({
      name: each.name,
      peerUrls: [`http://${each.name}:2380`],
    }));
    const member = { name, initialCluster, token: CLUSTER_TOKEN, joins: false, forcesNewCluster: false };
    const askPeers = async () => site.reports();
    const start = new EmptyStart({ disk, directory: DIRECTORY, member, archive, log, nowMs, askPeers });
    const decision = await start.attempt().catch((error) => {
      if (!/cannot restore/.test(error.message) && !(error instanceof PowerCut || error instanceof DiskError))
        throw error;
      disk.crash(this.random);
      return { kind: "interrupted" } as const;
    });
    const detail = decision.kind === "wait" ? `, ${decision.reason.match(WAITS)?.[0]}` : "";
    decisions.add(`empty start: ${decision.kind}${detail}`);
    if (decision.kind === "restore") this.onRestored(name, decision.timeline);
    else if (decision.kind === "has-data")
      this.onRestored(name, (await archive.listCatalogs().catch(() => [])).at(-1)?.timeline);
    else if (decision.kind !== "bootstrap" && decision.kind !== "join") return;
    const own = this.site.members.find((each) => each.name === name)!;
    if (decision.kind === "bootstrap" && site.archivedRevision > 0 && site.reports().length === 0)
      return void this.faults.push(
        `${name} starts empty, although the backup has revision ${site.archivedRevision}`,
      );
    if (decision.kind === "join") own.joinAgain();
    copyFiles(disk, own.disk);
    this.emptyDisks.delete(name);
    own.boot();
  }

  private onRestored(name: string, token: string | undefined): void {
    const { consent } = this;
    if (consent === undefined || consent.users.has(name))
      this.faults.push(`${name} has restored without a consent of its own`);
    consent?.users.add(name);
    if (!this.isLost) return;
    this.isLost = false;
    this.site = this.newSite(token!);
    this.corruptMember = undefined;
    for (const key of consent?.keys ?? []) this.site.acknowledged.set(key, 0);
  }

  private newSite(token: string): Site {
    this.sites.push(new Site(this, token));
    return this.sites.at(-1)!;
  }

  // ---- the invariants ---------------------------------------------------------------------------

  /** Returns whether the cluster serves. */
  private checkServed(): boolean {
    const { site, decisions } = this;
    const missing = site.missing([...site.acknowledged.keys()]);
    decisions.add(`checked: ${missing ? "a cluster that serves" : "nothing, since the cluster is down"}`);
    if (!missing?.length) return missing !== undefined;
    const kind = site.acknowledged.get(missing[0]!) === 0 ? "archived before the restore" : "acknowledged";
    this.faults.push(`the cluster serves without ${missing.length} writes that were ${kind}`);
    return true;
  }

  private checkRemoval(removed: ReadonlyMap<string, Buffer>): void {
    const keysIn = (files: ReadonlyMap<string, Buffer>) =>
      [...files]
        .filter(([path]) => path.endsWith(".gz") && !this.damagedFiles.has(path))
        .flatMap(
          ([, content]) => gunzipSync(content.subarray(0, -TAG_BYTES)).toString("latin1").match(KEY) ?? [],
        );
    const kept = new Set(keysIn(this.store.files));
    const lost = keysIn(removed).filter((key) => !kept.has(key));
    if (lost.length > 0)
      this.faults.push(`retention has removed the last copy of ${new Set(lost).size} writes`);
  }

  private checkNotCorrupted(member: ClusterMember): void {
    if (member === this.corruptMember || this.corruptMember === undefined) return;
    const isRepaired = member.disk.exists(`${DIRECTORY.member}/db.damaged.1`);
    if (isRepaired && Buffer.from(usedPages(member.disk)).includes(CORRUPT))
      this.faults.push(`${member.name} was repaired with a corrupt value`);
  }

  // ---- the faults -------------------------------------------------------------------------------

  private async inject(fault: RecoveryFault): Promise<void> {
    const { random, site } = this;
    const any = () => site.members[random.below(this.size)]!;
    switch (fault) {
      case "damaged database":
      case "damaged disk":
        return this.damage(any(), fault === "damaged disk");
      case "all databases damaged":
        for (const member of site.members) this.damage(member, random.below(3) === 0);
        return;
      case "member behind, then power failure":
        return await this.leaveBehind();
      case "corrupt leader":
        return this.corruptLeader();
      case "one volume late":
        return this.unmount([any()]);
      case "all volumes late":
        return this.unmount(site.members);
      case "all volumes lost":
        this.unmount(site.members);
        this.remedies.pop();
        this.isLost = true;
        // Half of the restored clusters cannot use up the consent by an upload.
        if (this.remedies.length > 0 && random.below(2) === 0) this.rejectUploads();
        return;
      case "volume full":
      case "volume read-only":
      case "power cut in a start":
        return this.failDisks(fault);
      case "volumes of another cluster":
        return await this.swapVolumes();
      case "clone":
        return await this.startClone();
      case "store absent":
      case "store unreachable":
      case "store full":
      case "store read-only":
        return this.failStore(fault.slice("store ".length) as StoreFault);
      case "store partly listed":
        return this.failStore(
          (["lists-old-files", "lists-old-timelines", "lists-some-files"] as const)[random.below(3)]!,
        );
      case "store of another cluster":
        return await this.swapStore();
      case "forged file":
      case "damaged file":
        return this.changeFile(fault === "forged file");
      case "clock jump":
        this.wallMs += (random.below(2) === 0 ? 1 : -1) * 2 * 3_600_000;
        return;
    }
  }

  private damage(member: ClusterMember, includesWal: boolean): void {
    const { site, random } = this;
    const { disk } = member;
    member.kill();
    if (!walExists(disk, DIRECTORY.wal) || site.beforeDamage.has(member)) return;
    site.beforeDamage.set(member, logEndOf(disk));
    // Without checksums, damage would be one more corruption that nothing can find.
    const isCorrupt = member === this.corruptMember;
    if (isCorrupt) disk.writeFile(DIRECTORY.database, new Uint8Array(8192));
    const isIndexLost = isCorrupt || damageDatabase(disk, random, [usedPages(disk)]);
    if (includesWal) damageWal(disk, random, { hasOtherVoters: this.size > 1, isIndexLost });
  }

  /** A minority misses writes. Then all stop, a disk is damaged, and the leader starts last. */
  private async leaveBehind(): Promise<void> {
    const { site, stopped } = this;
    const leader = site.cluster.leader ?? site.members[0]!;
    const followers = site.members.filter((member) => member !== leader);
    const behind = followers.slice(0, this.size >> 1);
    for (const member of behind) member.kill();
    for (const { name } of behind) stopped.add(name);
    await this.rounds(10);
    if (site !== this.site) return stopped.clear();
    for (const member of site.members) member.crash();
    stopped.clear();
    const victim = followers.at(-1) ?? leader;
    this.damage(victim, true);
    for (const member of site.members)
      if (member !== victim && !behind.includes(member)) stopped.add(member.name);
    this.remedies.push(() => stopped.clear());
  }

  /** The leader's file has no checksums and a changed value, and a follower needs a repair. */
  private corruptLeader(): void {
    const { site } = this;
    const { leader } = site.cluster;
    if (leader === undefined || this.size === 1 || this.corruptMember) return;
    leader.kill();
    const bytes = Buffer.from(usedPages(leader.disk));
    for (let at = bytes.indexOf("value of"); at >= 0; at = bytes.indexOf("value of", at + 1))
      bytes.write(CORRUPT, at);
    leader.disk.writeFile(DIRECTORY.database, bytes.fill(0, 80, 88).fill(0, 4096 + 80, 4096 + 88));
    leader.simulated.comparesCheckpoints = false;
    this.corruptMember = leader;
    // After a gap, no snapshot is taken of a database that may be corrupt.
    this.mayRefuse = true;
    leader.boot();
    site.pass(100);
    site.cluster.leader?.simulated.dispatch((member) => member.moveLeader(leader.id, () => {}));
    site.pass(100);
    this.damage(site.members.find((member) => member !== leader)!, false);
  }

  private unmount(members: readonly ClusterMember[]): void {
    const { emptyDisks, site } = this;
    const mounted = members.filter(({ name }) => !emptyDisks.has(name));
    for (const member of members) member.kill();
    for (const { name } of members) emptyDisks.set(name, new FaultyDisk());
    this.remedies.push(() => {
      if (site === this.site && !this.isLost) for (const { name } of mounted) emptyDisks.delete(name);
    });
  }

  /** It hits the next repair or restore of each disk. */
  private failDisks(fault: RecoveryFault): void {
    const { random } = this;
    const failure =
      fault === "power cut in a start"
        ? new PowerCut()
        : new DiskError(fault === "volume full" ? "ENOSPC" : "EROFS", "/", fault);
    const usual = new Map<FaultyDisk, FaultyDisk["intercept"]>();
    this.onDisk = (disk) => {
      if (usual.has(disk)) return;
      const { intercept } = disk;
      usual.set(disk, intercept);
      let changesLeft = fault === "volume read-only" ? 0 : random.below(60);
      disk.intercept = (operation, index) => {
        const isHit =
          fault === "volume full" ? operation.kind === "write" && changesLeft-- <= 0 : changesLeft-- <= 0;
        if (isHit && failure instanceof PowerCut) changesLeft = Number.POSITIVE_INFINITY;
        if (isHit) throw failure;
        return intercept?.(operation, index);
      };
    };
    this.damage(this.site.members[random.below(this.size)]!, false);
    this.remedies.push(() => {
      this.onDisk = () => {};
      for (const [disk, intercept] of usual) disk.intercept = intercept;
    });
  }

  /** A cluster with the same IDs and a longer log, which has never seen the backup. */
  private grownTwin(): Site {
    const twin = this.newSite(this.site.token);
    for (const member of twin.members) member.boot();
    twin.until(() => twin.cluster.leader !== undefined);
    for (let i = 0; i < this.site.acknowledged.size + 20; i++) {
      twin.write();
      twin.pass(15);
    }
    return twin;
  }

  /** The operator adopts half of these clusters. The backup of the others stays the first one's. */
  private async swapVolumes(): Promise<void> {
    const { site, archive } = this;
    if (this.isLost || this.emptyDisks.size > 0) return;
    for (const member of site.members) member.kill();
    const twin = this.grownTwin();
    const [{ clusterId } = { clusterId: "" }] = twin.reports();
    for (const member of twin.members) member.kill();
    this.site = twin;
    const isAdopted =
      this.random.below(2) === 0 && (await adopt(archive, clusterId, this.uniqueId()).catch(() => false));
    this.mayRefuse ||= Boolean(isAdopted);
    if (isAdopted) return;
    this.remedies.push(() => {
      if (this.site !== twin || this.isLost) return;
      for (const member of twin.members) member.kill();
      this.site = site;
    });
  }

  /** Copies of all volumes run beside the cluster, and their first uploads race. */
  private async startClone(): Promise<void> {
    const { site, store } = this;
    if (
      this.isLost ||
      this.clone ||
      this.emptyDisks.size > 0 ||
      site.beforeDamage.size > 0 ||
      this.corruptMember
    )
      return;
    const clone = this.newSite(site.token);
    for (const [i, member] of clone.members.entries()) {
      copyFiles(site.members[i]!.disk, member.disk);
      member.boot();
    }
    clone.until(() => clone.cluster.leader !== undefined);
    clone.write();
    clone.pass(ROUND_MS);
    this.mayRefuse = true;
    this.clone = clone;
    const { beforePut } = store;
    store.beforePut = async () => {
      store.beforePut = beforePut;
      await clone.upload();
    };
    site.write();
    site.pass(ROUND_MS);
    this.wallMs += 3 * ROUND_MS;
    await site.upload();
    store.beforePut = beforePut;
    // Either history may own the timeline now, so only the common writes must be restored.
    const { archivedRevision } = site;
    const common = Math.min(archivedRevision, ...clone.acknowledged.values()) - 3;
    Object.defineProperty(site, "archivedRevision", { get: () => Math.max(1, common), set() {} });
  }

  private failStore(fault: StoreFault): void {
    this.store.faults.add(fault);
    this.remedies.push(() => this.store.faults.delete(fault));
  }

  private rejectUploads(): void {
    const { store } = this;
    store.beforePut = async (path) => {
      if (path.endsWith(".gz")) throw new Error("the storage rejects uploads");
    };
    this.remedies.push(() => (store.beforePut = async () => {}));
  }

  /**
   * The location is for a while that of a twin, with the same secret. An operator would see that.
   */
  private async swapStore(): Promise<void> {
    const { store } = this;
    if (this.isLost || store.faults.size > 0 || this.clone) return;
    const own = store.files;
    store.files = new Map();
    await initialize(this.archive, this.uniqueId());
    const twin = this.grownTwin();
    await twin.upload();
    for (const member of twin.members) member.kill();
    const { giveConsent } = this;
    this.giveConsent = async () => {};
    this.remedies.unshift(() => {
      store.files = own;
      this.giveConsent = giveConsent;
    });
    if (twin.archivedRevision === 0) this.remedies.shift()!();
  }

  /**
   * A forged file is a real one under a later name. A damaged one is the newest snapshot or a
   * segment.
   */
  private changeFile(forges: boolean): void {
    const { files } = this.store;
    const kind = this.random.below(2) === 0 ? ".db." : ".log.";
    const path = [...files.keys()].sort().findLast((each) => each.includes(kind));
    if (path === undefined) return;
    const changed = forges ? path.replace(/\/0{10}/, "/0000000001") : path;
    files.set(changed, Buffer.from(files.get(path)!).fill(1, 30, forges ? 30 : 40));
    this.damagedFiles.add(changed);
    this.mayRefuse ||= !forges;
  }
}

function copyFiles(from: FaultyDisk, to: FaultyDisk, path = DIRECTORY.member): void {
  if (!from.exists(path)) return;
  if (path === DIRECTORY.database) return to.writeFile(path, usedPages(from));
  if (path.endsWith(".wal")) return to.writeFile(path, segmentOf(from, path));
  if (!from.isDirectory(path)) return to.writeFile(path, from.readFile(path));
  for (const name of from.list(path)) copyFiles(from, to, `${path}/${name}`);
}

/** A restore preallocates 64 MB, which would take most of a run's time to copy. */
function segmentOf(disk: FaultyDisk, path: string): Uint8Array {
  const file = disk.open(path, "read");
  const bytes = new Uint8Array(Math.min(file.size(), SEGMENT_BYTES_MAX));
  file.read(bytes, 0, bytes.length, 0);
  file.close();
  return bytes;
}
