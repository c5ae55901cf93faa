/**
 * A limit on what others can make the process do. `docs/reference/limits.md` is generated from
 * these objects, so each says why it exists and what happens when it is reached.
 */
export interface Limit {
  /** The name for operators, such as "bytes held for clients". */
  readonly name: string;
  readonly value: number;
  /** The value in words, if it depends on the machine. `value` is the highest then. */
  readonly valueText?: string;
  readonly unit: "bytes" | "connections" | "count" | "count/s" | "levels" | "ms" | "requests";
  /** What goes wrong without the limit. */
  readonly reason: string;
  /** What happens to a client that exceeds it. */
  readonly whenFull: string;
  /** The flag that sets the limit, if there is one. */
  readonly flag?: string;
}
