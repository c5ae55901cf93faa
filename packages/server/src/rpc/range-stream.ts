/**
 * A RangeStream call. It sends a range at one revision in chunks, at the speed at which the client
 * reads them. While the client is slow the read is suspended, and uses only the memory of the
 * connection's queue.
 */

import type { ServerStreamListener, StreamCall } from "@etcd-ts/grpc";
import type { EncodedMessage, RangeStreamTask } from "@etcd-ts/mvcc";
import type { RangeRequest, Status } from "@etcd-ts/proto";
import { statusOfStoreError } from "../apply/settle.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { Read, ReadProgress, ReadTurn } from "../read/read.ts";
import { readFor } from "./authorization.ts";
import { CallMemory } from "./unary.ts";

export class RangeStreamRead implements Read, ServerStreamListener {
  tookLong = false;
  readonly linearizable: boolean;
  arrivedAtMs = 0;
  private task: RangeStreamTask | undefined;
  private suspended = false;
  private lastChunkBytes = 0;
  /** What the member runs, and resumes when the client has read more. */
  private checked: Read = this;
  isPartlySent = false;
  private readonly memory: CallMemory;

  constructor(
    readonly call: StreamCall,
    private readonly member: ServedMember,
    private readonly request: RangeRequest,
  ) {
    this.memory = new CallMemory(call);
    this.linearizable = !request.serializable;
  }

  begin(): void {
    this.checked = readFor(this.member, this.call, this, (permissions) => permissions.range(this.request));
  }

  get gone(): boolean {
    return this.call.cancelled;
  }

  get client(): object {
    return this.call.peer;
  }

  get neededBytes(): number {
    return Math.max(this.task?.heldBytes ?? 0, this.lastChunkBytes);
  }

  /** Once a chunk is sent the revision is fixed, and only the current chunk is read again. */
  setAside(): void {
    if (!this.isPartlySent) return this.close();
    this.task?.close();
    this.task?.next();
    this.memory.set(0);
  }

  run(turn: ReadTurn): ReadProgress {
    this.task ??= this.member.store.rangeStream(this.request, this.member.maxRequestBytes);
    const progress = turn.run(this.task);
    this.memory.set(progress === "done" ? 0 : this.task.heldBytes);
    this.tookLong = progress === "more";
    return progress === "done" ? this.sendChunk(this.task) : progress;
  }

  close(): void {
    this.task?.close();
    this.task = undefined;
    this.memory.set(0);
  }

  fail(error: Status): void {
    this.close();
    this.call.end(error.code, error.message);
  }

  onDrain(): void {
    if (!this.suspended) return;
    this.suspended = false;
    this.member.resumeRead(this.checked);
  }

  onCancel(): void {
    this.close();
    this.onDrain();
  }

  private sendChunk(task: RangeStreamTask): ReadProgress {
    const outcome = task.outcome!;
    if (outcome.error !== undefined) {
      this.fail(statusOfStoreError(outcome.error));
      return "done";
    }
    this.isPartlySent = true;
    this.lastChunkBytes = outcome.response.size;
    const taken = this.call.sendInto(outcome.response.size, writeChunk, outcome.response);
    if (task.ended) {
      this.call.end();
      return "done";
    }
    task.next();
    this.suspended = !taken;
    return taken ? "sent" : "suspended";
  }
}

function writeChunk(chunk: EncodedMessage, target: Buffer, position: number): number {
  return chunk.writeTo(target, position);
}
