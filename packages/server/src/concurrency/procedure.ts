/**
 * A procedure is work in several steps, each of which waits for the member. It is written as a
 * generator that yields an operation and is resumed with its result. A failed operation throws an
 * {@link EtcdError} at the `yield`. The code therefore reads as if it ran in a client.
 *
 * Invariants: a procedure is resumed at the end of a turn, never while an entry is applied or an
 * event is delivered. It ends once. After {@link Running.cancel} it reports nothing more, and its
 * `finally` blocks have run; these can start operations but not wait for them.
 */

import { EtcdError, type Status } from "@etcd-ts/proto";

export type Outcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: Status };

/**
 * Starts an operation. `settle` is called once, at any time. The returned function cancels the
 * wait.
 */
export type Operation<T> = (settle: (outcome: Outcome<T>) => void) => () => void;

export type Procedure<T> = Generator<Operation<unknown>, T, unknown>;

/** Waits for an operation within a procedure. */
export function* result<T>(operation: Operation<T>): Procedure<T> {
  return (yield operation) as T; // `yield` returns the value that this operation settled with.
}

/** Schedules work at the end of turns. */
export interface Turns {
  /** Runs `then` at the end of this turn, or of the next turn if this one is ending. */
  atTurnEnd(then: () => void): void;
}

export class Running<T> {
  private giveUp: () => void = nothing;
  private ended = false;

  /** Runs the procedure up to its first wait. */
  constructor(
    private readonly procedure: Procedure<T>,
    private readonly turns: Turns,
    private readonly onEnd: (outcome: Outcome<T>) => void,
  ) {
    this.advance(() => procedure.next());
  }

  /** Called when nobody needs the result any more. */
  cancel(): void {
    if (this.ended) return;
    this.ended = true;
    this.giveUp();
    // This runs the procedure's `finally` blocks.
    this.procedure.return(undefined as T);
  }

  private advance(step: () => IteratorResult<Operation<unknown>, T>): void {
    let result: IteratorResult<Operation<unknown>, T>;
    try {
      result = step();
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      return this.end({ ok: false, error: error.status });
    }
    if (result.done === true) return this.end({ ok: true, value: result.value });
    this.giveUp = result.value((outcome) => this.turns.atTurnEnd(() => this.onSettled(outcome)));
  }

  private onSettled(outcome: Outcome<unknown>): void {
    if (this.ended) return;
    this.giveUp = nothing;
    if (outcome.ok) this.advance(() => this.procedure.next(outcome.value));
    else this.advance(() => this.procedure.throw(new EtcdError(outcome.error)));
  }

  private end(outcome: Outcome<T>): void {
    this.ended = true;
    this.onEnd(outcome);
  }
}

function nothing(): void {}
