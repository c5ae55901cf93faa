/** Declares flags as a table, from which the types of their values are derived. */

interface ValueTypes {
  string: string;
  /** A list separated by commas. If it is given several times, the lists are joined. */
  strings: readonly string[];
  bool: boolean;
  uint: number;
  int: number;
  /** In nanoseconds. */
  duration: number;
}

export type FlagKind = keyof ValueTypes;
export type FlagValue = ValueTypes[FlagKind];
export type FlagValues = Readonly<Record<string, FlagValue>>;

interface FlagOptions {
  readonly short?: string;
  readonly required?: boolean;
  /** Values that shells offer. Undefined: files. */
  readonly choices?: readonly string[];
  /** A flag of an earlier release: it works, but help does not show it. */
  readonly isHidden?: boolean;
}

type Row = {
  [K in FlagKind]: readonly [kind: K, initial: ValueTypes[K], text: string, options?: FlagOptions];
}[FlagKind];

/**
 * Flags by name. A table outside of a `command` call needs `as const`.
 *
 * @example { listen: ["bool", false, "observation mode", { short: "l" }] }
 */
export type FlagTable = Readonly<Record<string, Row>>;

/** The parsed values of a table's flags. */
export type ValuesOf<T extends FlagTable> = { readonly [Name in keyof T]: ValueTypes[T[Name][0]] };

/** A row of a table, as parsing, help and completion read it. */
export interface Flag extends FlagOptions {
  readonly name: string;
  readonly kind: FlagKind;
  /** The default value. */
  readonly initial: FlagValue;
  readonly text: string;
}

export function tableFlags(table: FlagTable): Flag[] {
  return Object.entries(table).map(([name, [kind, initial, text, options]]) => ({
    name,
    kind,
    initial,
    text,
    ...options,
  }));
}

export function defaultsOf<T extends FlagTable>(table: T): ValuesOf<T> {
  return Object.fromEntries(Object.entries(table).map(([name, row]) => [name, row[1]])) as ValuesOf<T>;
}
