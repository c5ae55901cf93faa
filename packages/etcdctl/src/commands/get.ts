/** `get KEY [RANGE_END]` */

import { type Command, CommandError, command, EXIT_BAD_FEATURE, type ValuesOf } from "@etcd-ts/command-line";
import {
  decodeKeyValue,
  KVService,
  type RangeRequest,
  type RangeResponse,
  RangeResponseCodec,
} from "@etcd-ts/proto";
import { field, headerFields, keyValueFields } from "../output/fields.ts";
import { messageFormats, type Printable } from "../output/printable.ts";
import { byteLine, type Text } from "../output/text.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments, checkRangeArguments, keyRange } from "./arguments.ts";

const ORDERS: Readonly<Record<string, number>> = { "": 0, ASCEND: 1, DESCEND: 2 };
const TARGETS: Readonly<Record<string, number>> = {
  "": 0,
  KEY: 0,
  VERSION: 1,
  CREATE: 2,
  MODIFY: 3,
  VALUE: 4,
};

const FLAGS = {
  consistency: ["string", "l", "Linearizable(l) or Serializable(s)", { choices: ["l", "s"] }],
  order: [
    "string",
    "",
    "Order of results; ASCEND or DESCEND (ASCEND by default)",
    { choices: ["ASCEND", "DESCEND"] },
  ],
  "sort-by": [
    "string",
    "",
    "Sort target; CREATE, KEY, MODIFY, VALUE, or VERSION",
    { choices: ["CREATE", "KEY", "MODIFY", "VALUE", "VERSION"] },
  ],
  limit: ["int", 0, "Maximum number of results"],
  prefix: ["bool", false, "Get keys with matching prefix"],
  "from-key": ["bool", false, "Get keys that are greater than or equal to the given key using byte compare"],
  rev: ["int", 0, "Specify the kv revision"],
  "keys-only": ["bool", false, "Get only the keys"],
  "count-only": ["bool", false, "Get only the count"],
  "print-value-only": ["bool", false, 'Only write values when using the "simple" output format'],
  stream: ["bool", false, "Use the RangeStream RPC"],
  "min-create-rev": ["int", 0, "Minimum create revision"],
  "max-create-rev": ["int", 0, "Maximum create revision"],
  "min-mod-rev": ["int", 0, "Minimum modification revision"],
  "max-mod-rev": ["int", 0, "Maximum modification revision"],
} as const;

export type GetFlags = ValuesOf<typeof FLAGS>;

export const getCommand: Command = command({
  name: "get",
  alsoCalled: ["ls", "range", "read"],
  use: "get [options] <key> [range_end] [flags]",
  text: "Gets the key or a range of keys",
  group: "Key-value commands",
  flags: FLAGS,
  run: action(async (session, args) => {
    const request = rangeRequest(args, session.flags);
    const response = session.flags.stream
      ? await streamed(session, request)
      : await session.unary(KVService.methods.range, request);
    if (session.flags["count-only"] && session.format !== "fields")
      throw badArguments("--count-only is only for `--write-out=fields`");
    if (session.flags["print-value-only"] && session.format !== "simple")
      throw badArguments("print-value-only is only for `--write-out=simple`");
    session.print(rangeOutput(response, session.hex, session.flags["print-value-only"]));
  }),
});

/** Throws if arguments or flags are invalid. Also used for the `get` lines of a txn. */
export function rangeRequest(args: readonly string[], flags: GetFlags): Partial<RangeRequest> {
  if (args.length === 0)
    throw badArguments("get command needs one argument as key and an optional argument as range_end");
  const rangeFlags = { prefix: flags.prefix, fromKey: flags["from-key"] };
  if (rangeFlags.prefix && rangeFlags.fromKey) checkRangeArguments(args, rangeFlags);
  const [keysOnly, countOnly] = [flags["keys-only"], flags["count-only"]];
  if (keysOnly && countOnly)
    throw badArguments("`--keys-only` and `--count-only` cannot be set at the same time, choose one");
  checkRangeArguments(args, rangeFlags);
  return {
    serializable: isSerializable(flags.consistency),
    ...keyRange(args, rangeFlags),
    limit: flags.limit,
    revision: Math.max(flags.rev, 0),
    sortOrder: choice(ORDERS, flags.order, "bad sort order"),
    sortTarget: choice(TARGETS, flags["sort-by"], "bad sort target"),
    keysOnly,
    countOnly,
    ...revisionBounds(flags),
  };
}

function isSerializable(consistency: string): boolean {
  if (consistency === "s") return true;
  if (consistency === "l") return false;
  throw new CommandError(EXIT_BAD_FEATURE, `unknown consistency flag ${JSON.stringify(consistency)}`);
}

function choice(choices: Readonly<Record<string, number>>, text: string, what: string): number {
  const value = choices[text.toUpperCase()];
  if (value === undefined) throw new CommandError(EXIT_BAD_FEATURE, `${what} ${text}`);
  return value;
}

function revisionBounds(flags: GetFlags) {
  const [minCreateRevision, maxCreateRevision] = bounds(flags, "create", "Create");
  const [minModRevision, maxModRevision] = bounds(flags, "mod", "Mod");
  return { minCreateRevision, maxCreateRevision, minModRevision, maxModRevision };
}

function bounds(flags: GetFlags, flag: "create" | "mod", name: string): readonly [number, number] {
  const [min, max] = [flags[`min-${flag}-rev`], flags[`max-${flag}-rev`]];
  if (max > 0 && min > max)
    throw new CommandError(EXIT_BAD_FEATURE, `getMin${name}Rev(=${min}) > getMax${name}Rev(=${max})`);
  return [min, max];
}

/** Joins the parts of a streamed range. The last one has the fields about the whole range. */
async function streamed(session: Session, request: Partial<RangeRequest>): Promise<RangeResponse> {
  const parts = await session.messages(KVService.methods.rangeStream, request);
  const whole = RangeResponseCodec.create();
  for (const { rangeResponse } of parts) {
    if (rangeResponse === undefined) continue;
    const { header, kvs, more, count } = rangeResponse;
    Object.assign(whole, { header: header ?? whole.header, more, count: count || whole.count });
    whole.kvs.push(...kvs);
  }
  return whole;
}

export function rangeOutput(response: RangeResponse, hex: boolean, valuesOnly = false): Printable {
  return {
    simple: () => response.kvs.flatMap((kv) => keyValueLines(kv, hex, valuesOnly)),
    fields: () => `${headerFields(response.header, hex)}${rangeFields(response, hex)}`,
    ...messageFormats(RangeResponseCodec, response),
  };
}

function rangeFields({ kvs, more, count }: RangeResponse, hex: boolean): string {
  const keyValues = kvs.map((kv) => keyValueFields(kv, hex)).join("");
  return `${keyValues}${field("More", more)}${field("Count", count)}`;
}

export function keyValueLines(kv: Uint8Array, hex: boolean, valuesOnly = false): Text {
  const { key, value } = decodeKeyValue(kv);
  return [...(valuesOnly ? [] : byteLine(key, hex)), ...byteLine(value, hex)];
}
