/** Support for tests and fuzzers, exported as `@etcd-ts/base/testing`. */

/**
 * How long the tests take. `npm test` tries a few seeds, images and planted bugs, in seconds.
 * `npm test -- --long` tries all of them, in minutes. CI does both in each run.
 */
export const IS_LONG = process.env.ETCD_TS_LONG === "1";

/** Returns all elements in a long run, and otherwise every `stride`th one. */
export function someOf<T>(all: readonly T[], stride: number): readonly T[] {
  return IS_LONG ? all : all.filter((_, i) => i % stride === 0);
}

/**
 * Code that `npm run fuzz` feeds with arbitrary bytes. A target lies beside the code that reads
 * them, as `NAME.fuzz.ts`, and exports itself as `target`. NAME selects it on the command line.
 */
export interface FuzzTarget<T> {
  /** Valid inputs, from which the search starts. */
  seeds(): Iterable<Uint8Array>;
  /**
   * Reads what an untrusted client sent or a broken disk returned. Returns undefined if the code
   * rejected it in the documented way. Any other exception is a finding, and so is a read that
   * takes long or much memory.
   */
  read(bytes: Buffer): T | undefined;
  /**
   * True for results that no seed has and only a search can find. The test of the fuzzer plants a
   * bug there.
   */
  isDeep(result: T): boolean;
  /** Words of the format that random changes would hardly produce. */
  readonly words?: readonly string[];
  /** The longest input to try. Default: 4096. */
  readonly bytesMax?: number;
}
