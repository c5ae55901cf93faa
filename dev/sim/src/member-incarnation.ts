/**
 * One run of a simulated member's process, from a start to the next crash. The shipped host runs
 * the real state machine, log and database engine, on a disk that loses unsynced data and on a
 * virtual clock. Random delays from the seed replace those of threads.
 *
 * Everything that a run has scheduled ends with it.
 */

import { type Random, SeededRandom } from "@etcd-ts/base";
import { Router } from "@etcd-ts/grpc";
import { type CheckpointPace, removeCheckpoint, visitChecked } from "@etcd-ts/mvcc";
import { Message, MessageType } from "@etcd-ts/proto";
import {
  addMethods,
  type CatchUpCommand,
  type HostPorts,
  Logins,
  type Member,
  type MemberEvent,
  MemberHost,
  type MemberLog,
  type MemberSettings,
  methodTable,
  Passwords,
  type PeerPort,
  type Recovery,
  type RestoredState,
  type SnapshotCommand,
  StateRestore,
  startMember,
  TurnLoop,
} from "@etcd-ts/server";
import {
  type InlineStorage,
  prepareDataDirectory,
  RecordChunk,
  RecordLoader,
  readForCatchUp,
  Snapshotter,
} from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import { plantInHost } from "./host-fault.ts";
import { IncarnationClock, type SimulatedProcess, UNDISTURBED } from "./incarnation-clock.ts";
import { plantInHandler, plantInMember } from "./member-fault.ts";
import type { PlantedBug } from "./planted-bugs.ts";
import type { Scheduler } from "./scheduler.ts";
import { mustBeAlike, readSimulatedCheckpoint, SimulatedCheckpoint } from "./simulated-checkpoint.ts";
import { SimulatedDatabase } from "./simulated-database.ts";
import { SimulatedLog } from "./simulated-log.ts";
import { CLUSTER_OF_ONE, type ClusterPlace, DIRECTORY, openSimulatedStorage } from "./simulated-storage.ts";

const HEARTBEAT_MS = 100;
const PASSWORD_MS_MAX = 10;
const CATCH_UP_READ_MS_MAX = 10;
const SNAPSHOTS_MAX = 5;
const SNAPSHOT_MS_MAX = 20;
/**
 * The longest pause between heartbeats from a removed member. It was cut off when it was removed,
 * and still believes that it leads.
 */
const STRAY_HEARTBEAT_MS_MAX = 10;
const STRAY_MEMBER = 0xdeadn;
/** No multiple of a heartbeat, so that the checks fall at different points between two ticks. */
const INVARIANTS_INTERVAL_MS = 173;
/** Short, so that the remaining TTL of short leases is also checkpointed. */
const LEASE_CHECKPOINT_INTERVAL_MS = 700;
/** Often enough for a short run. */
const CHECKPOINT_PACE: CheckpointPace = {
  keysMin: 1,
  changes: 60,
  changesAfterInterval: 10,
  changesAtStop: 10,
  intervalMs: 1500,
  pauseMsMin: 150,
  pauseMsPerKey: 0,
};

/** The member's place in a cluster, and settings that differ from those of a single member. */
export interface MemberPlace extends ClusterPlace {
  readonly settings: Partial<MemberSettings>;
  readonly process: SimulatedProcess;
  readonly peers: PeerPort;
  /** Called when the member starts, so that observers can be attached. */
  onBoot(member: Member): void;
}

export const ALONE: MemberPlace = {
  ...CLUSTER_OF_ONE,
  settings: {},
  process: UNDISTURBED,
  peers: { follow: () => {}, send: () => {}, sendSnapshot: () => {}, callPeer: () => {} },
  onBoot: () => {},
};

export interface IncarnationOptions {
  readonly comparesCheckpoints: boolean;
  readonly defragmentationPauseMs: number;
  readonly valueBytesMax: number;
}

export class MemberIncarnation {
  readonly member: Member;
  readonly loop: TurnLoop;
  /** Whether the index came from a checkpoint, so that the values are not in memory. */
  isCold = false;
  private readonly settings: MemberSettings;
  private readonly clock: IncarnationClock;
  private readonly host: MemberHost;
  readonly storage: InlineStorage;
  private readonly checkpoint: SimulatedCheckpoint;
  private readonly router = new Router();
  private turnIsDue = false;

  constructor(
    scheduler: Scheduler,
    private readonly disk: FaultyDisk,
    private readonly random: Random,
    private readonly bug: PlantedBug | undefined,
    private readonly place: MemberPlace,
    private readonly options: IncarnationOptions,
  ) {
    this.clock = new IncarnationClock(scheduler, random, place.process);
    const { valueBytesMax } = options;
    const usual = settingsOf(random, valueBytesMax);
    this.settings = { ...usual, name: place.name, ...place.settings };
    prepareDataDirectory(disk, DIRECTORY);
    const { storage, log, recovery } = openSimulatedStorage(disk, place);
    this.storage = storage;
    const { pageBytes } = storage.opened;
    this.checkpoint = new SimulatedCheckpoint(disk, DIRECTORY, pageBytes, this.clock, this.emit);
    this.member = this.start(log, recovery);
    if (this.isCold) this.warmLater();
    plantInMember(bug, this.member);
    const services = { member: this.member, passwords: this.passwords() };
    addMethods(
      this.router,
      methodTable(services).map((row) => plantInHandler(bug, row)),
      services,
    );
    place.onBoot(this.member);
    const { heartbeatMs } = this.settings;
    this.loop = new TurnLoop(this.member);
    this.host = new MemberHost(this.loop, { heartbeatMs, onPublished: () => {} });
    plantInHost(bug, this.host, this.member, this.clock);
    this.host.start(this.ports(log));
    this.clock.every(INVARIANTS_INTERVAL_MS, () => this.member.invariants());
    this.defragmentLater();
    if (place === ALONE) this.scheduleStrayMessage();
  }

  end(): void {
    this.clock.end();
  }

  stop(onStopped: () => void): void {
    this.host.stop(() => {
      this.end();
      onStopped();
    });
  }

  dispatch(step: (member: Member, router: Router) => void): void {
    this.clock.run(() => {
      step(this.member, this.router);
      this.expectTurnEnd();
    });
  }

  receive(message: Message): void {
    this.clock.run(() => this.host.receive(message));
  }

  notify(event: MemberEvent): void {
    this.clock.run(() => this.host.emit(event));
  }

  private readonly emit = (event: MemberEvent): void => this.host.emit(event);

  private expectTurnEnd(): void {
    if (this.turnIsDue) return;
    this.turnIsDue = true;
    this.clock.soon(() => {
      this.turnIsDue = false;
      this.host.endTurn();
    });
  }

  /** Stands in for the bcrypt thread: a password is its own hash. */
  private passwords(): Passwords {
    const later = (then: () => void) => this.clock.within(PASSWORD_MS_MAX, () => this.dispatch(then));
    return new Passwords({
      check: (password, hash, then) => later(() => then(password === hash)),
      hash: (password, then) => later(() => then(password)),
    });
  }

  private ports(log: MemberLog): HostPorts {
    const { storage, clock, random, bug, emit } = this;
    return {
      clock,
      log: new SimulatedLog(log.wal, clock, bug, this.host),
      catchUp: { read: (command) => this.readForCatchUp(log, command) },
      database: new SimulatedDatabase(this.disk, DIRECTORY, storage, clock, random, bug, emit),
      snapshots: { save: (command) => clock.withinOfDisk(SNAPSHOT_MS_MAX, () => this.saveSnapshot(command)) },
      checkpoints: this.checkpoint,
      peers: this.place.peers,
      expectTurnEnd: () => this.expectTurnEnd(),
      onFatal: (error) => {
        throw error;
      },
    };
  }

  /** The WAL and the leadership can change before the read, and again before its result arrives. */
  private readForCatchUp({ wal, metadata }: MemberLog, command: CatchUpCommand): void {
    const { clock, disk } = this;
    const source = {
      directory: wal.directory,
      owner: metadata,
      segmentSizeBytes: wal.options.segmentSizeBytes,
    };
    clock.withinOfDisk(CATCH_UP_READ_MS_MAX, () => {
      const result = readForCatchUp(disk, source, command);
      const { follower } = command;
      clock.within(CATCH_UP_READ_MS_MAX, () => this.emit({ kind: "catch-up-read", follower, result }));
    });
  }

  private saveSnapshot({ index, term, confState, data }: SnapshotCommand): void {
    const directory = new Snapshotter(this.disk, DIRECTORY.snap);
    directory.save({ data, metadata: { index, term, confState } });
    directory.purge(SNAPSHOTS_MAX);
    this.emit({ kind: "snapshot-saved", index });
  }

  private start(log: MemberLog, recovery: Recovery): Member {
    const { settings } = this;
    return startMember(settings, log, recovery, this.restore(settings, log, recovery));
  }

  private restore(
    settings: MemberSettings,
    { metadata }: MemberLog,
    { membership }: Recovery,
  ): RestoredState {
    const { opened } = this.storage;
    const owner = { clusterId: metadata.clusterId, memberId: metadata.nodeId };
    const restore = new StateRestore(settings, owner, opened, membership);
    const demand = restore.checkpointDemand(DIRECTORY.database);
    const ready = readSimulatedCheckpoint(
      this.disk,
      DIRECTORY.checkpoint,
      this.random.uint32(),
      demand,
      this.bug,
    );
    if (ready === undefined) {
      const state = this.restoreAll(restore);
      removeCheckpoint(this.disk, DIRECTORY.checkpoint);
      return state;
    }
    this.isCold = true;
    const again = { ...opened, small: [...opened.small] };
    const state = restore.finish(ready);
    if (this.options.comparesCheckpoints) {
      const others = { ...settings, random: new SeededRandom(1) };
      mustBeAlike(state, this.restoreAll(new StateRestore(others, owner, again, membership)));
    }
    return state;
  }

  private restoreAll(restore: StateRestore): RestoredState {
    this.storage.load(this.storage.opened, (chunk) => restore.addRecords(chunk));
    return restore.finish();
  }

  /** Reads the values into memory some time after the start, from the database of that moment. */
  private warmLater(): void {
    this.clock.within(1500, () => {
      const { backend, store } = this.member;
      const pinned = backend.pinCommitted();
      const loader = new RecordLoader(this.storage.fileOf(pinned), pinned);
      const warm = store.warming();
      const warmSlice = (): void => {
        if (loader.isDone || !store.hasValueCacheCapacity) return pinned.release();
        const chunk = new RecordChunk(RecordChunk.memoryFor(loader.nodeBytes));
        loader.fill(chunk);
        this.clock.within(5, () => {
          visitChecked(chunk, warm, this.storage.opened);
          store.reclaim();
          warmSlice();
        });
      };
      warmSlice();
    });
  }

  private defragmentLater(): void {
    this.clock.within(this.options.defragmentationPauseMs, () => {
      if (!this.host.isRunning) return;
      this.dispatch((member) => member.jobs.defragment(() => this.defragmentLater()));
    });
  }

  /** The member responds to such a message although it has nothing to write. */
  private scheduleStrayMessage(): void {
    this.clock.within(STRAY_HEARTBEAT_MS_MAX, () => {
      const heartbeat = new Message(MessageType.Heartbeat, this.member.id, STRAY_MEMBER);
      heartbeat.term = this.member.status.term - 1;
      if (this.member.isLeader) this.host.receive(heartbeat);
      this.scheduleStrayMessage();
    });
  }
}

function settingsOf(random: Random, valueBytesMax: number): MemberSettings {
  return {
    name: "sim",
    clientUrls: ["http://127.0.0.1:2379"],
    heartbeatMs: HEARTBEAT_MS,
    electionMs: 10 * HEARTBEAT_MS,
    preVote: true,
    maxRequestBytes: 1_572_864,
    maxTxnOps: 128,
    strictReconfigCheck: true,
    quotaBackendBytes: 0,
    snapshotCount: 50,
    snapshotCatchupEntries: 20,
    maxLearners: 1,
    checkpointPace: CHECKPOINT_PACE,
    applySliceKeys: 4,
    watchProgressIntervalMs: 600_000,
    leaseCheckpointIntervalMs: LEASE_CHECKPOINT_INTERVAL_MS,
    leaseCheckpointPersist: false,
    downgradeCheckMs: 5000,
    random,
    logins: new Logins(
      { kind: "simple", ttlSeconds: 300 },
      { secrets: random, wallMs: () => 0, takesCertificates: true },
    ),
    pageCacheBytesMax: 16 * 1024,
    valueBytesMax,
  };
}
