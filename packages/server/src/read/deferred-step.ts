/**
 * A long step of a call that is not a read of the store. It waits in the queue of long reads, so
 * clients' steps run round-robin, and a turn that is already long starts no further one.
 */

import { Code, errorMessage } from "@etcd-ts/base";
import type { Call } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import type { Read, ReadProgress, ReadTurn } from "./read.ts";

/** `step` does not run if the call ends first. */
export class DeferredStep implements Read {
  readonly linearizable = false;
  arrivedAtMs = 0;
  private hasWaited = false;

  constructor(
    readonly call: Call,
    private readonly step: () => void,
  ) {}

  get client(): object {
    return this.call.peer;
  }

  get gone(): boolean {
    return this.call.finished;
  }

  run(turn: ReadTurn): ReadProgress {
    if (!this.hasWaited) {
      this.hasWaited = true;
      return "more";
    }
    try {
      turn.time(this.step);
    } catch (error) {
      // As in a handler that its transport runs, a bug fails the call and not the member.
      this.call.fail(Code.Internal, errorMessage(error));
    }
    return "done";
  }

  fail({ code, message }: Status): void {
    this.call.fail(code, message);
  }

  close(): void {}
}
