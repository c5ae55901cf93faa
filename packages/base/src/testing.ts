/** Support for tests and fuzzers, exported as `@etcd-ts/base/testing`. */

export type { FuzzTarget } from "./fuzz-target.ts";

/**
 * How long the tests take. `npm test` tries a few seeds, images and planted bugs, in seconds.
 * `npm test -- --long` tries all of them, in minutes. CI does both in each run.
 */
export const IS_LONG = process.env.ETCD_TS_LONG === "1";

/** Returns all elements in a long run, and otherwise every `stride`th one. */
export function someOf<T>(all: readonly T[], stride: number): readonly T[] {
  return IS_LONG ? all : all.filter((_, i) => i % stride === 0);
}
