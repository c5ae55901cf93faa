/**
 * Creates a member from a data directory and a configuration (`formats.md`). It locks the
 * directory, opens or creates the database and then the log, and restores the state machine. Files
 * of an earlier run, of any release, are checked before anything is changed.
 *
 * At the first start, the database is created and synced first. Then a log with the cluster's first
 * entries is renamed into place. After a crash before the rename, the next start begins again;
 * after a crash behind it, the member restarts normally.
 */

import { statSync } from "node:fs";
import type { Worker } from "node:worker_threads";
import { HERE, type Logger } from "@etcd-ts/base";
import {
  CheckpointReader,
  type CheckpointRequirements,
  INDEX_SHAPE,
  type ReadCheckpoint,
  removeCheckpoint,
} from "@etcd-ts/mvcc";
import {
  forceNewCluster,
  type LogSettings,
  type Member,
  type MemberLog,
  type MemberSettings,
  openMemberLog,
  type Recovery,
  recoverDatabase,
  StateRestore,
  startMember,
  TurnLoop,
} from "@etcd-ts/server";
import {
  type DataDirectory,
  type Disk,
  dataDirectory,
  prepareDataDirectory,
  RealDisk,
  Snapshotter,
  type Wal,
  WalThread,
  walExists,
} from "@etcd-ts/storage";
import { type DatabaseListener, DatabaseThreads } from "./database.ts";
import { logWalRepair, type StartLogger } from "./start-logger.ts";

export interface MemberConfig extends MemberSettings, Omit<LogSettings, "wal"> {
  readonly dataDir: string;
  /** Empty: `member/wal` in the data directory. */
  readonly walDir: string;
  readonly maxWals: number;
  readonly unsafeNoFsync: boolean;
  readonly defragmentBytesMin: number;
  readonly forceNewCluster: boolean;
  /** The advertised URLs. */
  readonly peerUrls: readonly string[];
  readonly onDirectoryLocked?: (() => void) | undefined;
}

export interface OpenedMember {
  readonly member: Member;
  readonly loop: TurnLoop;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly wal: Wal;
  /** The thread for the log, which has already been started. */
  readonly walThread: Worker;
  readonly database: DatabaseThreads;
  readonly directory: DataDirectory;
  /** Whether the index came from a checkpoint, so that the values are not in memory. */
  readonly isCold: boolean;
  /** Whether this is the first start of the member. */
  readonly isNew: boolean;
}

interface OpenedStorage {
  /** Whether there was no log. */
  readonly isNew: boolean;
  readonly log: MemberLog;
  readonly recovery: Recovery;
  readonly database: DatabaseThreads;
  /** Whether the database came from a leader, and has replaced the old one at this start. */
  readonly isReceived: boolean;
  readonly walThread: Worker;
}

/** `listener` gets the database's events from now on. */
export async function openMember(
  config: MemberConfig,
  listener: DatabaseListener,
  logger: Logger,
  startLogger: StartLogger,
): Promise<OpenedMember> {
  const disk = new RealDisk();
  const directory = dataDirectory(config.dataDir, config.walDir);
  prepareDataDirectory(disk, directory);
  let checkpoint = new StartCheckpoint(disk, directory.checkpoint, config, logger);
  const hold = new DirectoryWait(startLogger, directory.database);
  const storage = await openStorage(disk, directory, config, listener, startLogger, hold);
  const { isNew, recovery, database, isReceived, walThread } = storage;
  const log =
    config.forceNewCluster && !isNew
      ? forceNewCluster(storage.log, database.opened, recovery, config)
      : storage.log;
  if (hold.hasWaited) {
    // The other process may have written a newer checkpoint before it ended.
    checkpoint.abandon();
    checkpoint = new StartCheckpoint(disk, directory.checkpoint, config, logger);
  }
  logWalRepair(logger, log.repair);
  if (log.v2Data !== undefined) startLogger.droppingV2Data(log.v2Data);
  new Snapshotter(disk, directory.snap).removeLeftovers();
  const settings = { ...config, databasePath: directory.database };
  const { nodeId: memberId, clusterId } = log.metadata;
  const restore = new StateRestore(settings, { clusterId, memberId }, database.opened, recovery.membership);
  const ready = await checkpoint.complete(isReceived, () => restore.checkpointDemand(directory.database));
  if (ready === undefined && !database.opened.created)
    await database.load((chunk) => restore.addRecords(chunk));
  // A rejected checkpoint could match later, when this database has caught up with it.
  const isRejected = config.checkpointPace !== undefined || database.opened.writerId !== memberId;
  if (ready === undefined && isRejected) removeCheckpoint(disk, directory.checkpoint);
  startLogger.restored(isNew, log, database.opened, restore.membership, restore.backend);
  const member = startMember(settings, log, recovery, restore.finish(ready));
  const loop = new TurnLoop(member);
  if (isNew) loop.applyFirst();
  startLogger.memberCreated(member, log);
  return {
    member,
    loop,
    memberId,
    clusterId,
    wal: log.wal,
    walThread,
    database,
    directory,
    isNew,
    isCold: ready !== undefined,
  };
}

/**
 * If there is a log but no database, the database is created or put in place only after the log was
 * checked.
 */
async function openStorage(
  disk: Disk,
  directory: DataDirectory,
  config: MemberConfig,
  listener: DatabaseListener,
  startLogger: StartLogger,
  hold: DirectoryWait,
): Promise<OpenedStorage> {
  const path = directory.database;
  const open = async (received?: string) => {
    const beganAtMs = performance.now();
    const sizeBefore = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    startLogger.databaseOpening(path);
    const { unsafeNoFsync, defragmentBytesMin } = config;
    const onWait = () => {
      hold.begin();
      config.onDirectoryLocked?.();
    };
    const options = { path, sync: !unsafeNoFsync, onWait, defragmentBytesMin, received };
    const database = await DatabaseThreads.open(options, listener);
    hold.end();
    startLogger.databaseOpened(path, performance.now() - beganAtMs);
    const { size, sizeInUse } = database.opened;
    if (defragmentBytesMin > 0 && size >= sizeBefore)
      startLogger.defragmentationSkipped({ bytes: size, bytesInUse: sizeInUse }, defragmentBytesMin);
    return database;
  };
  const settings = { ...config, wal: { segmentsMax: config.maxWals, syncs: !config.unsafeNoFsync } };
  const hasDatabase = !walExists(disk, directory.wal) || disk.exists(directory.database);
  // The two threads start at the same time.
  const walThread = WalThread.begin();
  const found = hasDatabase ? await open() : undefined;
  const isNew = !walExists(disk, directory.wal);
  const log = openMemberLog(disk, directory, settings, found?.opened);
  if (log.recovery !== undefined) {
    const database = found ?? (await open());
    return { isNew, log, recovery: log.recovery, database, isReceived: false, walThread };
  }
  await found?.close();
  removeCheckpoint(disk, directory.checkpoint);
  const database = await open(new Snapshotter(disk, directory.snap).databasePath(log.snapshot.index));
  return {
    isNew,
    log,
    recovery: recoverDatabase(disk, directory, log, database.opened),
    database,
    isReceived: true,
    walThread,
  };
}

const LOG_AGAIN_MS = 10_000;

/**
 * Waits while another process has the data directory locked, for as long as it takes. It is logged
 * at once, and after ten seconds with upstream's line. Everything that was read from the
 * directory before must be read again.
 */
class DirectoryWait {
  hasWaited = false;
  private timer: NodeJS.Timeout | undefined;

  /** `path` is that of the database, whose lock protects the whole directory. */
  constructor(
    private readonly startLogger: StartLogger,
    private readonly path: string,
  ) {}

  begin(): void {
    this.hasWaited = true;
    this.startLogger.directoryInUse(this.path);
    const beganAtMs = performance.now();
    const warn = () => this.startLogger.directoryStillInUse(this.path, performance.now() - beganAtMs);
    this.timer = setTimeout(warn, LOG_AGAIN_MS);
  }

  end(): void {
    clearTimeout(this.timer);
  }
}

/**
 * The index checkpoint at a start. Its own thread reads it while database and log are opened, and
 * then adds the newer records of the database. If there is no checkpoint, or if it does not match,
 * all records are read.
 */
class StartCheckpoint {
  private readonly reader: CheckpointReader | undefined;
  private readonly log: Logger;

  constructor(disk: Disk, path: string, settings: MemberSettings, log: Logger) {
    this.log = log;
    const hashSeed = settings.random.uint32();
    if (settings.checkpointPace !== undefined && disk.exists(path))
      this.reader = new CheckpointReader(path, { ...INDEX_SHAPE, hashSeed });
  }

  abandon(): void {
    this.reader?.abandon();
  }

  /** Returns undefined if all records must be read. */
  async complete(
    isReceived: boolean,
    demand: () => CheckpointRequirements,
  ): Promise<ReadCheckpoint | undefined> {
    if (this.reader === undefined) return undefined;
    if (isReceived) {
      this.abandon();
      return undefined;
    }
    const { ready, reason } = await this.reader.complete(demand());
    if (ready === undefined)
      this.log.info(HERE, "ignored the index checkpoint; reading the whole database", {
        reason,
      });
    else
      this.log.debug(HERE, "restored the index from its checkpoint", {
        "added-records": ready.added,
      });
    return ready;
  }
}
