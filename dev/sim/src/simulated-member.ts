/**
 * A simulated member, which starts, stops and crashes many times on the same disk.
 *
 * `crash` is a power failure: everything in memory is lost, and everything that was not synced may
 * be lost.
 */

import { assert, type Random } from "@etcd-ts/base";
import type { Router } from "@etcd-ts/grpc";
import type { Message } from "@etcd-ts/proto";
import type { Member, MemberEvent, TurnLoop } from "@etcd-ts/server";
import type { CommittedRoot, NodeFile, PageStream } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import { ALONE, MemberIncarnation, type MemberPlace } from "./member-incarnation.ts";
import type { PlantedBug } from "./planted-bugs.ts";
import type { Scheduler } from "./scheduler.ts";

/** A stop that takes longer has failed. */
const STOP_MS_MAX = 10_000;

export class SimulatedMember {
  private incarnation: MemberIncarnation | undefined;
  /** An incarnation that is stopping and can no longer be reached. */
  private ending: MemberIncarnation | undefined;
  /** Number of starts that used a checkpoint of the index. */
  startsFromCheckpoint = 0;
  /** If false, the database may be damaged at places that only a read of all records finds. */
  comparesCheckpoints = true;
  /** The longest time from a start, or from the last defragmentation, to the next one. */
  defragmentationPauseMs = 2000;
  /** How many bytes of current values are kept in memory. */
  valueBytesMax = Number.POSITIVE_INFINITY;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly disk: FaultyDisk,
    private readonly random: Random,
    private readonly bug: PlantedBug | undefined,
    private readonly place: MemberPlace = ALONE,
  ) {}

  /** Undefined while it is down. */
  get member(): Member | undefined {
    return this.incarnation?.member;
  }

  get loop(): TurnLoop | undefined {
    return this.incarnation?.loop;
  }

  boot(): void {
    assert(this.incarnation === undefined && this.ending === undefined, "a member is booted when it is down");
    this.incarnation = new MemberIncarnation(
      this.scheduler,
      this.disk,
      this.random,
      this.bug,
      this.place,
      this,
    );
    if (this.incarnation.isCold) this.startsFromCheckpoint++;
  }

  crash(): void {
    this.end();
    this.disk.crash(this.random);
  }

  /** Like SIGKILL: the process ends, and the disk loses nothing. */
  kill(): void {
    this.end();
    this.disk.kill();
  }

  private end(): void {
    for (const incarnation of [this.incarnation, this.ending]) incarnation?.end();
    this.incarnation = undefined;
    this.ending = undefined;
  }

  /**
   * Like SIGTERM: everything is written to the disk. Returns false if the stop has not ended in
   * time.
   */
  stopCleanly(): boolean {
    const { scheduler } = this;
    let isStopped = false;
    this.beginStop(() => {
      isStopped = true;
    });
    const endMs = scheduler.nowMs + STOP_MS_MAX;
    while (!isStopped && scheduler.nowMs < endMs) scheduler.runUntil(scheduler.nowMs + 1);
    this.end();
    return isStopped;
  }

  /** From now on the member cannot be reached. */
  beginStop(onStopped: () => void): void {
    const { incarnation } = this;
    this.incarnation = undefined;
    this.ending = incarnation;
    if (incarnation === undefined) return onStopped();
    incarnation.stop(() => {
      this.ending = undefined;
      onStopped();
    });
  }

  /** Delivers a peer's message. */
  receive(message: Message): void {
    this.incarnation?.receive(message);
  }

  /** Delivers any other event from the network. */
  emit(event: MemberEvent): void {
    this.incarnation?.notify(event);
  }

  /** Opens the database at this root for sending. Undefined if the member is down. */
  openSnapshot(root: CommittedRoot): PageStream | undefined {
    return this.incarnation?.storage.snapshot(root);
  }

  fileOf(root: CommittedRoot): NodeFile | undefined {
    return this.incarnation?.storage.fileOf(root);
  }

  /** Runs `step` in the member's process. A turn follows. */
  dispatch(step: (member: Member, router: Router) => void): void {
    this.incarnation?.dispatch(step);
  }
}
