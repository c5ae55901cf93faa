/**
 * Runs a member on this machine: connects the ports of its host to the threads of log and database,
 * to files and to timers.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import { PeerNetwork } from "@etcd-ts/peer";
import {
  type HostPorts,
  type MemberEvent,
  MemberHost,
  type MemberRecord,
  type SnapshotPort,
} from "@etcd-ts/server";
import { CatchUpThread, WalThread } from "@etcd-ts/storage";
import { type Config, effective } from "../config/config.ts";
import { CheckpointFile } from "./checkpoint-file.ts";
import { loopClock, type TurnClock } from "./clock.ts";
import type { DatabaseListener } from "./database.ts";
import { ThreadedDatabase } from "./database-port.ts";
import type { OpenedMember } from "./open-member.ts";
import { peerDialOptions } from "./peer-dial-options.ts";
import { milliseconds } from "./server-config.ts";
import { SnapshotFiles } from "./snapshot-files.ts";
import { warmValues } from "./warm-values.ts";

export interface HostedMemberOptions {
  readonly clock: TurnClock;
  /** Leads to a call of `endTurn`, when everything that has already arrived is handled. */
  readonly expectTurnEnd: () => void;
  readonly log: Logger;
  /** Called when the member cannot continue. */
  readonly onFatal: (error: Error) => void;
  readonly config: Config;
  /** The members that were found when this one joined. */
  readonly found: readonly MemberRecord[];
  /** The cluster has removed this member. */
  readonly onRemoved: () => void;
}

/** Passes events of the database's threads to the host, which is created later than the threads. */
export class DatabaseEvents implements DatabaseListener {
  host: MemberHost | undefined;

  constructor(private readonly onFatal: (error: Error) => void) {}

  emit(event: MemberEvent): void {
    this.host?.emit(event);
  }

  onFailure(error: Error): void {
    if (this.host === undefined) this.onFatal(error);
    else this.host.onFailure(error);
  }
}

export class HostedMember {
  readonly network: PeerNetwork;
  private readonly host: MemberHost;
  private readonly opened: OpenedMember;
  private readonly catchUpThread: CatchUpThread;
  private readonly published: Promise<void>;
  /** Settles when the last {@link warmValues} has ended. The reader thread does one at a time. */
  private warming: Promise<void> = Promise.resolve();

  constructor(opened: OpenedMember, events: DatabaseEvents, options: HostedMemberOptions) {
    let onPublished = () => {};
    this.published = new Promise((resolve) => {
      onPublished = resolve;
    });
    this.opened = opened;
    this.host = new MemberHost(opened.loop, { heartbeatMs: options.config.heartbeatInterval, onPublished });
    events.host = this.host;
    this.network = networkOf(opened, this.host, options);
    const { wal, memberId: nodeId, clusterId } = opened;
    const { segmentSizeBytes } = wal.options;
    const owner = { nodeId, clusterId };
    this.catchUpThread = new CatchUpThread({ directory: wal.directory, owner, segmentSizeBytes });
    this.host.start(
      portsOf(opened, this.host, this.network, this.catchUpThread, options, () => this.warmValues()),
    );
  }

  /**
   * Must be called when everything that arrived in this turn of the event loop has been passed to
   * the member.
   */
  endTurn(): void {
    this.host.endTurn();
  }

  /** Resolves when the cluster knows the member, so that clients can be served. */
  whenPublished(): Promise<void> {
    return this.published;
  }

  /**
   * Reads values into memory in the background, after a start from a checkpoint, or when a leader's
   * database has arrived.
   */
  warmValues(): void {
    this.warming = this.warming
      .then(() => this.warmNow())
      .catch((error: Error) => this.host.onFailure(error));
  }

  private warmNow(): Promise<void> {
    const { member, database } = this.opened;
    const source = { path: database.opened.path, pageBytes: database.pageBytes };
    const root = member.backend.pinCommitted();
    return warmValues(database.reader, root, source, member.store, () => !this.host.isRunning);
  }

  /**
   * Responds to all waiting callers, brings log and database into the state that makes the next
   * start quick, and closes both.
   */
  async stop(): Promise<void> {
    await new Promise<void>((resolve) => this.host.stop(resolve));
    this.network.stop();
    this.catchUpThread.close();
  }
}

function networkOf(
  { member, clusterId, database }: OpenedMember,
  host: MemberHost,
  { config, log, found, onRemoved }: HostedMemberOptions,
): PeerNetwork {
  return new PeerNetwork({
    connecting: peerDialOptions(config, log),
    peerUrls: config.initialAdvertisePeerUrls.map(({ text }) => text),
    readTimeoutMs: milliseconds(effective(config).raftReadTimeout),
    log,
    member,
    clusterId,
    reader: database.reader,
    found,
    receive: (message) => host.receive(message),
    emit: (event) => host.emit(event),
    onRemoved,
  });
}

function portsOf(
  opened: OpenedMember,
  host: MemberHost,
  peers: PeerNetwork,
  catchUpThread: CatchUpThread,
  options: HostedMemberOptions,
  onDatabaseReceived: () => void,
): HostPorts {
  const { database, directory } = opened;
  const emit = (event: MemberEvent) => {
    host.emit(event);
    if (event.kind === "database-received") onDatabaseReceived();
  };
  return {
    clock: loopClock(options.clock),
    log: new WalThread(opened.wal, host, opened.walThread),
    catchUp: {
      read: ({ follower, ...read }) =>
        void catchUpThread.read(read).then((result) => emit({ kind: "catch-up-read", follower, result })),
    },
    database: new ThreadedDatabase(database, directory, emit, (error) => host.onFailure(error)),
    snapshots: snapshotPort(opened, host, options),
    checkpoints: new CheckpointFile(
      {
        path: directory.checkpoint,
        databasePath: directory.database,
        get pageBytes() {
          return database.pageBytes;
        },
        log: options.log,
      },
      emit,
    ),
    peers,
    expectTurnEnd: options.expectTurnEnd,
    onFatal: options.onFatal,
  };
}

function snapshotPort(
  { member, directory }: OpenedMember,
  host: MemberHost,
  { config, log }: HostedMemberOptions,
): SnapshotPort {
  const files = new SnapshotFiles(directory.snap, config.maxSnapshots, member.metrics, (error) =>
    host.onFailure(error),
  );
  const onSaved = (index: number) => {
    log.info(HERE, "saved snapshot to disk", { "snapshot-index": index });
    host.emit({ kind: "snapshot-saved", index });
  };
  return {
    save(command) {
      files.save(command).then(
        () => onSaved(command.index),
        (error: Error) => host.onFailure(error),
      );
    },
  };
}
