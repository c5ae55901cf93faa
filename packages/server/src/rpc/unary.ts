/**
 * The two ways to serve a unary call: through the log, or with a read. Both write the response
 * directly into the connection's output.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import type { EncodedMessage, ReadTask } from "@etcd-ts/mvcc";
import type { RaftBodies, RaftCommand, RaftField, Status, UnencodedBody } from "@etcd-ts/proto";
import { statusOfStoreError, tooLargeToSend } from "../apply/settle.ts";
import { type Identity, NOBODY } from "../auth/permission-check.ts";
import type { ServedMember } from "../node/served-member.ts";
import { bodyOf, type Proposal } from "../proposal/proposal.ts";
import type { Read, ReadProgress, ReadTurn } from "../read/read.ts";

/** Larger responses are sent in chunks, because writing them at once would block the event loop. */
const CHUNKED_BYTES = 512 * 1024;

export function respond(call: UnaryCall, response: EncodedMessage): void {
  if (isTooLarge(call, response.size)) return;
  if (response.size > CHUNKED_BYTES && response.chunks !== undefined) call.respondParts(response.chunks());
  else call.respondInto(response.size, writeResponse, response);
}

/**
 * Rejects a response that cannot be sent, before it is encoded. A small txn can request the same
 * large value thousands of times.
 */
function isTooLarge(call: UnaryCall, size: number): boolean {
  const { responseBytesMax } = call;
  if (size <= responseBytesMax) return false;
  reject(call, tooLargeToSend(size, responseBytesMax));
  return true;
}

export function reject(call: Pick<UnaryCall, "fail">, status: Status): void {
  call.fail(status.code, status.message);
}

function writeResponse(response: EncodedMessage, target: Buffer, position: number): number {
  return response.writeTo(target, position);
}

export class UnaryProposal implements Proposal {
  readonly field: RaftField;
  readonly request: RaftBodies[RaftField];
  readonly body: UnencodedBody;
  id = 0;
  proposedAtMs = 0;
  settled = false;
  applied = false;
  responseBytes = -1;
  rejection = "";
  readonly username: string;
  readonly authRevision: number;
  readonly call: UnaryCall;

  constructor(call: UnaryCall, { field, request }: RaftCommand, { user, authRevision }: Identity = NOBODY) {
    this.username = user;
    this.authRevision = authRevision;
    this.call = call;
    this.field = field;
    this.request = request;
    this.body = bodyOf(field, request);
  }

  get gone(): boolean {
    return this.call.cancelled;
  }

  get isRepeatable(): boolean {
    return !this.detached && this.call.isCleanup !== true;
  }

  get detached(): boolean {
    return this.call.detached === true;
  }

  get client(): object {
    return this.call.peer;
  }

  succeed(result: EncodedMessage): void {
    this.responseBytes = result.size;
    respond(this.call, result);
  }

  fail(error: Status): void {
    this.rejection = error.message;
    reject(this.call, error);
  }
}

/**
 * A read that runs a task of the store. The task is created when the barrier is passed, and pins
 * the revision of that moment.
 */
export class TaskRead implements Read {
  tookLong = false;
  arrivedAtMs = 0;
  private task: ReadTask | undefined;
  private readonly memory: CallMemory;
  /** The metrics count the read as this type: READ_RANGE or READ_TXN. */
  private readonly kind: number;

  constructor(
    readonly call: UnaryCall,
    private readonly member: ServedMember,
    kind: number,
    readonly linearizable: boolean,
    private readonly begin: () => ReadTask,
  ) {
    this.memory = new CallMemory(call);
    this.kind = kind;
  }

  get gone(): boolean {
    return this.call.cancelled;
  }

  get client(): object {
    return this.call.peer;
  }

  get neededBytes(): number {
    return this.task?.heldBytes ?? 0;
  }

  setAside(): void {
    this.close();
  }

  run(turn: ReadTurn): ReadProgress {
    this.task ??= this.begin();
    const progress = turn.run(this.task);
    if (isTooLarge(this.call, this.task.readBytes)) {
      this.close();
      return "done";
    }
    this.memory.set(progress === "done" ? 0 : this.task.heldBytes);
    this.tookLong = progress === "more" || this.task.readBytes > CHUNKED_BYTES;
    if (progress !== "done") return progress;
    const outcome = this.task.outcome!;
    this.count(outcome.error === undefined);
    const { error, response } = outcome;
    if (error !== undefined) reject(this.call, statusOfStoreError(error));
    // A long response is copied, which takes as long as reading it.
    else if (this.tookLong) turn.time(() => respond(this.call, response));
    else respond(this.call, response);
    return "done";
  }

  close(): void {
    this.task?.close();
    this.task = undefined;
    this.memory.set(0);
  }

  private count(success: boolean): void {
    const seconds = (this.member.nowMs - this.arrivedAtMs) / 1000;
    this.member.metrics.countRead(this.kind, seconds, success);
  }

  fail(error: Status): void {
    this.close();
    this.count(false);
    reject(this.call, error);
  }
}

/**
 * Counts the memory that a call's work uses between its slices, on the account of its client.
 * Without this, many long reads at once could fill the memory.
 */
export class CallMemory {
  private bytes = 0;

  constructor(private readonly call: { hold(bytes: number): void }) {}

  /** If the client holds too much, this can end the call. */
  set(bytes: number): void {
    const more = bytes - this.bytes;
    this.bytes = bytes;
    if (more !== 0) this.call.hold(more);
  }
}
