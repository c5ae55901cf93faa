/**
 * The reads that serve `Range`. Most requests get one key at the current revision, and have a read
 * of their own.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import type { KeyValueStore } from "@etcd-ts/mvcc";
import type { RangeRequest, Status } from "@etcd-ts/proto";
import { READ_RANGE } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { Read, ReadProgress, ReadTurn } from "../read/read.ts";
import { reject, TaskRead } from "./unary.ts";

/** Longer responses to gets wait while a turn is long, so that many of them keep nobody waiting. */
const GET_AT_ONCE_BYTES = 65_536;

export function readOfRange(member: ServedMember, call: UnaryCall, request: RangeRequest): Read {
  call.isRepeatable = true;
  return isPlainGet(request) ? new GetRead(call, member, request) : rangeRead(member, call, request);
}

/**
 * Whether the request reads one key at the current revision with its value. Most reads are like
 * this.
 */
function isPlainGet(request: RangeRequest): boolean {
  return (
    request.rangeEnd.length === 0 &&
    request.revision <= 0 &&
    !request.keysOnly &&
    !request.countOnly &&
    request.minModRevision === 0 &&
    request.maxModRevision === 0 &&
    request.minCreateRevision === 0 &&
    request.maxCreateRevision === 0
  );
}

function rangeRead(member: ServedMember, call: UnaryCall, request: RangeRequest): TaskRead {
  return new TaskRead(call, member, READ_RANGE, !request.serializable, () => member.store.range(request));
}

/** A plain get. It needs no task and no allocation, unless the value must be read from the disk. */
class GetRead implements Read {
  arrivedAtMs = 0;
  private slow: TaskRead | undefined;
  /** Whether it has waited for a turn with more time. */
  private hasWaited = false;

  constructor(
    readonly call: UnaryCall,
    private readonly member: ServedMember,
    private readonly request: RangeRequest,
  ) {}

  get linearizable(): boolean {
    return !this.request.serializable;
  }

  get gone(): boolean {
    return this.call.cancelled;
  }

  run(turn: ReadTurn): ReadProgress {
    if (this.slow !== undefined) return this.slow.run(turn);
    const { store, metrics } = this.member;
    const size = store.prepareGet(this.request.key);
    if (size < 0) return this.runSlow(turn);
    if (size <= GET_AT_ONCE_BYTES) this.call.respondInto(size, writeGet, store);
    else if (this.hasWaited || !turn.isLong) {
      turn.time(() => this.call.respondInto(size, writeGet, store));
    } else {
      this.hasWaited = true;
      this.call.announce(size);
      return "more";
    }
    const waitedMs = this.member.nowMs - this.arrivedAtMs;
    if (waitedMs === 0) metrics.instantRanges++;
    else metrics.countRange(waitedMs / 1000, true);
    return "done";
  }

  fail(error: Status): void {
    if (this.slow !== undefined) this.slow.fail(error);
    else reject(this.call, error);
  }

  close(): void {
    this.slow?.close();
  }

  private runSlow(turn: ReadTurn): ReadProgress {
    this.slow = rangeRead(this.member, this.call, this.request);
    this.slow.arrivedAtMs = this.arrivedAtMs;
    return this.slow.run(turn);
  }
}

function writeGet(store: KeyValueStore, target: Buffer, position: number): number {
  return store.writeGet(target, position);
}
