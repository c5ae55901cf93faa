/**
 * Members with the shipped host, and the network between them. Each one has its own disk, process
 * and clock.
 *
 * A power failure ends only its member. Any other failure of a member ends the run:
 * {@link SimulatedCluster.failure}.
 */

import { errorStack, type Random, SeededRandom } from "@etcd-ts/base";
import type { Message } from "@etcd-ts/proto";
import {
  computeClusterId,
  initialMemberRecords,
  type Member,
  type MemberRecord,
  type PeerCall,
  type PeerPort,
  type PeerResponse,
  type SnapshotToSend,
} from "@etcd-ts/server";
import { DiskError, type PageStream, Snapshotter } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import type { MemberPlace } from "../member-incarnation.ts";
import type { PlantedBug } from "../planted-bugs.ts";
import { type Cancellable, PowerCut, type Scheduler } from "../scheduler.ts";
import { SimulatedMember } from "../simulated-member.ts";
import { CLUSTER_TOKEN, type ClusterPlace, DIRECTORY } from "../simulated-storage.ts";
import { plantInClusterMember } from "./cluster-fault.ts";
import type { ClusterObserver } from "./cluster-observer.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import type { FaultCounts } from "./fault-counts.ts";
import { MemberProcess } from "./member-process.ts";
import { respondToPeer } from "./peer-responses.ts";
import { SimulatedNetwork } from "./simulated-network.ts";

/** The longest time that a member is down after a power failure. */
const DOWN_MS_MAX = 1500;
/** The longest time until a sender notices that a message was lost. */
const LOSS_MS_MAX = 200;
/** The longest time until a member notices that another refuses connections. */
const CONNECTION_REFUSED_MS_MAX = 20;

export interface ClusterContext {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly plan: ClusterPlan;
  readonly counts: FaultCounts;
  readonly observer: ClusterObserver;
  readonly bug: PlantedBug | undefined;
  /** `--initial-cluster-token`. A restored cluster has its own. */
  readonly token?: string;
}

export class SimulatedCluster {
  readonly members: ClusterMember[];
  readonly network: SimulatedNetwork;
  /** The reason why the run has ended: a member has failed without a planned fault. */
  failure: string | undefined;
  private lastNumber = 0;
  readonly clusterId: bigint;
  /** Removed members, which never run again. */
  private readonly retired = new Set<bigint>();

  constructor(private readonly context: ClusterContext) {
    const { scheduler, random, plan, counts, observer, token = CLUSTER_TOKEN } = context;
    this.network = new SimulatedNetwork(scheduler, random, counts, {
      onSent: (message) => observer.onSent(message),
      onLost: ({ from, to }) => this.reportLoss(from, to),
    });
    this.network.conditions = plan.conditions;
    const initialCluster = Array.from({ length: plan.members }, (_, i) => ({
      name: `m${i + 1}`,
      peerUrls: [`http://m${i + 1}:2380`],
    }));
    const ids = initialMemberRecords(initialCluster, token);
    this.clusterId = computeClusterId(ids.map(({ id }) => id));
    this.members = initialCluster.map(({ name }) => {
      const { id } = ids.find((record) => record.name === name)!;
      return new ClusterMember(id, { name, initialCluster, token }, this, context);
    });
  }

  /** The members that run, including paused ones. */
  get running(): readonly ClusterMember[] {
    return this.members.filter(({ simulated }) => simulated.member !== undefined);
  }

  get leader(): ClusterMember | undefined {
    return this.running.find(({ simulated }) => simulated.member!.isLeader);
  }

  memberOf(id: bigint): ClusterMember | undefined {
    return this.members.find((member) => member.id === id);
  }

  /** Whether both members run and messages can pass in both directions. */
  areConnected(a: bigint, b: bigint): boolean {
    const areRunning = [a, b].every((id) => this.memberOf(id)?.isRunning === true);
    return areRunning && !this.network.isCut(a, b) && !this.network.isCut(b, a);
  }

  /** Cuts all links of a member. */
  isolate(member: ClusterMember): void {
    for (const { id } of this.members) {
      this.network.cut(member.id, id);
      this.network.cut(id, member.id);
    }
  }

  /** Tells `observers` that the member refuses connections, whether or not that is true. */
  refuse({ id }: ClusterMember, observers: readonly ClusterMember[] = this.members): void {
    for (const { peers } of observers) this.soon(CONNECTION_REFUSED_MS_MAX, () => peers.onRefused(id));
  }

  /** Cuts the links between the member and `others`, like a firewall that resets connections. */
  reject(member: ClusterMember, others: readonly ClusterMember[]): void {
    for (const { id } of others) {
      this.network.cut(member.id, id);
      this.network.cut(id, member.id);
    }
    this.refuse(member, others);
  }

  /** Starts an added member if it has not been started. */
  join(id: bigint): void {
    if (this.memberOf(id) !== undefined || this.retired.has(id)) return;
    const joins = { metadata: { nodeId: id, clusterId: this.clusterId } };
    const place = { name: `added${this.nextNumber()}`, initialCluster: [], joins };
    const member = new ClusterMember(id, place, this, this.context);
    this.members.push(member);
    member.boot();
  }

  /** Stops a removed member for ever. */
  retire(id: bigint): void {
    const member = this.memberOf(id);
    if (member === undefined) return;
    this.retired.add(id);
    this.members.splice(this.members.indexOf(member), 1);
    member.retire();
  }

  after(delayMs: number, then: () => void): void {
    this.context.scheduler.after(delayMs, then);
  }

  soon(delayMsMax: number, then: () => void): void {
    const { scheduler, random } = this.context;
    scheduler.after(random.below(delayMsMax), then);
  }

  nextNumber(): number {
    return ++this.lastNumber;
  }

  private reportLoss(from: bigint, to: bigint): void {
    this.soon(LOSS_MS_MAX, () => this.memberOf(from)?.simulated.emit({ kind: "unreachable", member: to }));
  }

  /** Called when a member's process has ended with an error. */
  onFailure(member: ClusterMember, error: unknown): void {
    const fault = faultBehind(error);
    if (fault !== undefined) {
      this.context.counts.add(fault);
      member.crash();
      member.bootWithin(DOWN_MS_MAX);
      return;
    }
    const text = errorStack(error);
    this.failure ??= `${member.name} has failed: ${text}`;
    member.kill();
  }
}

/**
 * The simulated fault that ended a process. After an error of its disk, a member ends, as it
 * should, and is started again. What it had not synced may be lost. Undefined: none of them.
 */
function faultBehind(error: unknown): string | undefined {
  if (error instanceof PowerCut) return "power cuts amid writes";
  if (error instanceof DiskError && error.code === "ENOSPC") return "ends on a full disk";
  if (error instanceof DiskError && error.code === "EROFS") return "ends on a read-only disk";
  if (error instanceof DiskError && error.code === "EIO") return "ends on a failing disk";
  return error instanceof Error && error.cause !== undefined ? faultBehind(error.cause) : undefined;
}

export class ClusterMember {
  readonly name: string;
  readonly disk = new FaultyDisk();
  readonly process: MemberProcess;
  readonly simulated: SimulatedMember;
  readonly peers: SimulatedPeers;
  /** Number of changes to its disk before the power fails. */
  private changesLeft = Number.POSITIVE_INFINITY;
  /** Whether all changes of its disk fail. */
  isDiskFailing = false;
  isStopping = false;
  /** Runs before each start. Returns false if the member cannot start yet. */
  beforeBoot = (): boolean => true;
  /** Runs at each start, before the member applies its log. */
  onBoot = (_member: Member): void => {};
  private readonly place: MemberPlace;
  private isRetired = false;
  private plannedBoot: Cancellable | undefined;

  constructor(
    readonly id: bigint,
    own: ClusterPlace,
    private readonly cluster: SimulatedCluster,
    private readonly context: ClusterContext,
  ) {
    const { name } = own;
    this.name = name;
    const { scheduler, random, plan, observer, bug } = context;
    const drift = random.below(2 * plan.clockDrift + 1) - plan.clockDrift;
    this.process = new MemberProcess(1 + drift / 1000, (error) => cluster.onFailure(this, error));
    const peers = new SimulatedPeers(this, cluster);
    this.peers = peers;
    const place: MemberPlace = {
      ...own,
      settings: plan.settings,
      segmentSizeBytes: plan.segmentSizeBytes,
      process: this.process,
      peers,
      onBoot: (member: Member) => {
        peers.reset();
        plantInClusterMember(bug, name, member);
        observer.onBoot(name, member);
        this.onBoot(member);
      },
    };
    this.place = place;
    this.simulated = new SimulatedMember(scheduler, this.disk, new SeededRandom(random.uint32()), bug, place);
    this.simulated.valueBytesMax = plan.valueBytesMax;
    cluster.network.join(this.id, (message) => {
      this.simulated.receive(message);
      return this.isRunning;
    });
    this.disk.intercept = () => {
      if (this.changesLeft-- <= 0) throw new PowerCut();
      if (this.isDiskFailing) throw new DiskError("EIO", this.name, "the simulated disk fails");
      return undefined;
    };
  }

  get isRunning(): boolean {
    return this.simulated.member !== undefined;
  }

  /** Without a WAL, the member joins the running cluster instead of bootstrapping it. */
  joinAgain(): void {
    Object.assign(this.place, {
      joins: { metadata: { nodeId: this.id, clusterId: this.cluster.clusterId } },
    });
  }

  /** Like SIGTERM. */
  stop(): void {
    if (!this.isRunning) return;
    this.isStopping = true;
    this.simulated.beginStop(() => {
      this.isStopping = false;
      this.closePort();
    });
  }

  boot(): void {
    this.plannedBoot?.cancel();
    if (this.isStopping) return this.bootWithin(DOWN_MS_MAX);
    if (this.isRetired || this.isRunning || this.cluster.failure !== undefined) return;
    try {
      if (this.beforeBoot()) this.simulated.boot();
      else this.bootWithin(DOWN_MS_MAX);
    } catch (error) {
      this.cluster.onFailure(this, error);
    }
  }

  bootWithin(delayMsMax: number): void {
    this.plannedBoot?.cancel();
    this.plannedBoot = this.context.scheduler.after(this.context.random.below(delayMsMax), () => {
      if (this.isStopping) this.bootWithin(delayMsMax);
      else this.boot();
    });
  }

  /** Cuts the power after this many further changes of its disk. */
  armPowerCut(changes: number): void {
    this.changesLeft = changes;
  }

  /** Stops the member for ever. */
  retire(): void {
    this.kill();
    this.plannedBoot?.cancel();
    this.isRetired = true;
  }

  /** Starts an election as if the member had lost its leader. */
  campaign(): void {
    this.simulated.dispatch((member) => member.raft.campaign());
  }

  /** Leaves so many bytes free. Infinity: the disk is large enough again. */
  limitDisk(freeBytes: number): void {
    this.disk.capacityBytes = this.disk.usedBytes() + freeBytes;
  }

  disarmPowerCut(): void {
    this.changesLeft = Number.POSITIVE_INFINITY;
  }

  crash(): void {
    this.disarmPowerCut();
    this.isStopping = false;
    this.process.end();
    this.simulated.crash();
  }

  kill(): void {
    this.disarmPowerCut();
    this.isStopping = false;
    this.process.end();
    this.simulated.kill();
    this.closePort();
  }

  /** Unlike a power failure, the end of a process is noticed by those that reach its machine. */
  private closePort(): void {
    const { cluster } = this;
    // A stream ends after its last message, which would otherwise make the hint void.
    for (const other of cluster.members.filter(({ id }) => !cluster.network.isCut(this.id, id)))
      cluster.after(cluster.network.drainMs(this.id, other.id), () => cluster.refuse(this, [other]));
  }
}

const POLL_MS = 150;
const CHUNK_BYTES = 32 * 1024;
const CHUNK_MS_MAX = 20;
const SILENCE_MS = 200;
const RESPONSE_MS_MAX = 10;
const CALL_TIMEOUT_MS = 2000;

/**
 * Connects a member to the others. Its messages use the simulated network. The database of a
 * snapshot is sent in chunks, and the message follows. The member is notified which others it can
 * reach.
 *
 * A snapshot fails if either member stops or the link is cut before all of it is on the receiver's
 * disk.
 */
class SimulatedPeers implements PeerPort {
  private active = new Set<bigint>();
  private others: readonly bigint[] = [];

  constructor(
    private readonly own: ClusterMember,
    private readonly cluster: SimulatedCluster,
  ) {
    this.schedulePoll();
  }

  follow(members: readonly MemberRecord[]): void {
    this.others = members.map(({ id }) => id).filter((id) => id !== this.own.id);
  }

  send(messages: readonly Message[]): void {
    this.cluster.network.send(this.own.id, messages);
  }

  sendSnapshot({ message, root }: SnapshotToSend): void {
    const receiver = this.cluster.memberOf(message.to);
    const { simulated } = this.own;
    const { member: incarnation } = simulated;
    const stream = simulated.openSnapshot(root);
    const end = (failed: boolean) => {
      if (simulated.member === incarnation) simulated.emit({ kind: "snapshot-sent", to: message.to, failed });
    };
    if (receiver === undefined || stream === undefined) return this.cluster.soon(SILENCE_MS, () => end(true));
    const transfer = new SnapshotTransfer(this.cluster, this.own, receiver, message, stream, end);
    this.cluster.soon(CHUNK_MS_MAX, () => transfer.proceed());
  }

  callPeer({ job, to, request }: PeerCall): void {
    const { own, cluster } = this;
    const incarnation = own.simulated.member;
    let isCompleted = false;
    const respond = (reply: PeerResponse) => {
      if (isCompleted) return;
      isCompleted = true;
      cluster.soon(RESPONSE_MS_MAX, () => {
        if (own.simulated.member === incarnation)
          own.simulated.emit({ kind: "peer-response", job, response: reply });
      });
    };
    cluster.soon(RESPONSE_MS_MAX, () => {
      if (!cluster.areConnected(own.id, to)) return respond({ kind: "unavailable" });
      cluster.memberOf(to)!.simulated.dispatch((member) => respondToPeer(member, request, respond));
    });
    cluster.after(CALL_TIMEOUT_MS, () => respond({ kind: "unavailable" }));
  }

  onRefused(member: bigint): void {
    if (!this.own.isRunning || !this.others.includes(member)) return;
    const { simulated } = this.own;
    if (this.active.delete(member)) simulated.emit({ kind: "peer-active", member, isActive: false });
    simulated.emit({ kind: "peer-refused", member });
  }

  /** Called for a new process, which does not know yet who can be reached. */
  reset(): void {
    this.active = new Set();
  }

  private schedulePoll(): void {
    this.cluster.soon(POLL_MS, () => {
      if (this.own.isRunning) this.poll();
      this.schedulePoll();
    });
  }

  private poll(): void {
    for (const member of this.others) {
      const isActive = this.cluster.areConnected(this.own.id, member);
      if (isActive === this.active.has(member)) continue;
      if (isActive) this.active.add(member);
      else this.active.delete(member);
      this.own.simulated.emit({ kind: "peer-active", member, isActive });
    }
  }
}

/** A database that is being sent. */
class SnapshotTransfer {
  private readonly senderIncarnation: unknown;
  private readonly receiverIncarnation: unknown;
  private readonly name: string;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly sender: ClusterMember,
    private readonly receiver: ClusterMember,
    private readonly message: Message,
    private readonly stream: PageStream,
    private readonly end: (failed: boolean) => void,
  ) {
    this.senderIncarnation = sender.simulated.member;
    this.receiverIncarnation = receiver.simulated.member;
    this.name = `tmp-received-${cluster.nextNumber()}`;
  }

  proceed(): void {
    const { stream, receiver, cluster } = this;
    if (!this.isPossible) return this.end(true);
    if (receiver.process.isPaused) return cluster.soon(CHUNK_MS_MAX, () => this.proceed());
    const { position } = stream;
    const chunk = stream.next(CHUNK_BYTES);
    receiver.process.run(() => {
      this.write(chunk, position);
      if (stream.position === stream.bytes) this.finish();
      else cluster.soon(CHUNK_MS_MAX, () => this.proceed());
    });
    // The power may have failed during this chunk.
    if (!receiver.isRunning) this.end(true);
  }

  private get isPossible(): boolean {
    const { cluster, sender, receiver } = this;
    if (
      sender.simulated.member !== this.senderIncarnation ||
      receiver.simulated.member !== this.receiverIncarnation
    )
      return false;
    return receiver.isRunning && cluster.areConnected(sender.id, receiver.id);
  }

  private write(chunk: Uint8Array, position: number): void {
    const file = this.receiver.disk.open(
      `${DIRECTORY.snap}/${this.name}`,
      position === 0 ? "create" : "write",
    );
    file.write(chunk, 0, chunk.length, position);
    if (this.stream.position === this.stream.bytes) file.sync();
    file.close();
  }

  private finish(): void {
    const { receiver, message } = this;
    new Snapshotter(receiver.disk, DIRECTORY.snap).keepDatabase(this.name, message.snapshot!.metadata.index);
    this.cluster.network.deliverNow(message);
    this.end(false);
  }
}
