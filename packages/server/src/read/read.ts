/**
 * A request that is served from local state. A linearizable one first waits for the read barrier,
 * until everything that was committed when the request arrived is applied. A read may be repeated
 * when pages arrive, and may take several turns.
 */

import type { Status } from "@etcd-ts/proto";
import type { ReadTurn } from "./read-turn.ts";

/**
 * `done`: the caller has the response. `miss`: pages are missing, run it again when they have
 * arrived. `more`: continue in a later turn. `parked`: it waits until the caller has read more of
 * the response, and will then be resumed.
 */
export type ReadProgress = "done" | "miss" | "more" | "parked";

export interface Read {
  readonly linearizable: boolean;
  /** Clock of the turn in which it arrived. */
  arrivedAtMs: number;
  /** Runs one slice of the work. */
  run(turn: ReadTurn): ReadProgress;
  fail(error: Status): void;
  /**
   * Releases everything that the read pins or has collected. If it runs again, it starts from the
   * beginning.
   */
  close(): void;
  /**
   * Whether its last run did much work. If many such reads arrive at once, some begin later.
   * Undefined: it never does.
   */
  readonly tookLong?: boolean | undefined;
  /** The client's connection. Clients take turns with their long reads. */
  readonly client?: object | undefined;
  /** Whether a part of the response was sent, so that the read cannot start again. */
  readonly isPartlySent?: boolean | undefined;
  /** Whether the caller has given up. */
  readonly gone: boolean;
}

/**
 * A read that only waits for the read barrier. After it, this member has applied everything that
 * was committed when the read began.
 */
export class BarrierRead implements Read {
  readonly linearizable = true;
  arrivedAtMs = 0;
  readonly gone = false;
  private readonly onEnd: (error: Status | undefined) => void;

  constructor(onEnd: (error: Status | undefined) => void) {
    this.onEnd = onEnd;
  }

  run(): ReadProgress {
    this.onEnd(undefined);
    return "done";
  }

  fail(error: Status): void {
    this.onEnd(error);
  }

  close(): void {}
}
