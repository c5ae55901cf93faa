/** The clocks that the core may read. It never waits: timers belong to its host. */

export interface Clock {
  /** Monotonic, in milliseconds. */
  nowMs(): number;
  /** The same clock, read once in each turn of the event loop. For frequent uses. */
  turnMs(): number;
  /** Wall clock, in seconds. */
  unixSeconds(): number;
  /** Runs `then` when the responses of this turn have been written to the sockets. */
  afterTurn(then: () => void): void;
}

/** A clock on which no time passes. */
export const FROZEN_CLOCK: Clock = {
  nowMs: () => 0,
  turnMs: () => 0,
  unixSeconds: () => 0,
  afterTurn: (then) => then(),
};

/**
 * The longest delay that Node's timers accept, 24 days. They fire at once if they get a longer one.
 */
export const TIMER_MS_MAX = 2 ** 31 - 1;
