/**
 * Assertions. A failed one is a bug, and stops the process. They never check input or I/O.
 *
 * They are always on. `assert` takes a constant text, so it costs only a branch.
 */

export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** For the end of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${String(value)}`);
}
