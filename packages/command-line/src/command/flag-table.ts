/** Declares flags as a table, from which the types of their values are derived. */

import { formatDuration } from "@etcd-ts/base";
import type { Flag, FlagKind } from "./command.ts";

interface ValueTypes {
  string: string;
  strings: readonly string[];
  bool: boolean;
  uint: number;
  int: number;
  /** In nanoseconds. */
  duration: number;
}

type Row = { [K in FlagKind]: readonly [kind: K, initial: ValueTypes[K], text: string] }[FlagKind];

export type FlagTable = Readonly<Record<string, Row>>;

/** The parsed values of a table's flags. */
export type ValuesOf<T extends FlagTable> = { readonly [Name in keyof T]: ValueTypes[T[Name][0]] };

export function tableFlags(table: FlagTable): Flag[] {
  return Object.entries(table).map(([name, row]) => {
    const [kind, initial, text] = row;
    return { name, kind, initial, text, ...(initial && `${initial}` ? { shown: defaultText(row) } : {}) };
  });
}

function defaultText([kind, initial]: Row): string {
  if (kind === "duration") return formatDuration(initial);
  return kind === "strings" ? `[${initial}]` : JSON.stringify(initial);
}
