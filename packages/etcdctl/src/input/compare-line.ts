/** Parses a comparison of a txn: `TARGET("KEY") OP "VALUE"`, for example `mod("a") > "3"`. */

import { CommandError } from "@etcd-ts/command-line";
import { type Compare, CompareResult, CompareTarget, createCompare } from "@etcd-ts/proto";
import { parseHex } from "../commands/arguments.ts";
import { EXIT_BAD_INPUT } from "../exit-codes.ts";
import { wordBytes } from "./word-bytes.ts";
import { unquoted } from "./words.ts";

const STRING = '"(?:\\\\.|[^"\\\\])*"|`[^`]*`';
/** Each part is valid only after the previous ones. */
const LINE = new RegExp(`^(.*?)\\((?:(${STRING})(?:\\)(?:\\s+(\\S+)(?:\\s+(${STRING}))?)?)?)?`);

const RESULTS: Readonly<Record<string, CompareResult>> = {
  "=": CompareResult.EQUAL,
  "!=": CompareResult.NOT_EQUAL,
  ">": CompareResult.GREATER,
  "<": CompareResult.LESS,
};

export function compareOf(line: string): Compare {
  const malformed = (more = "") => new CommandError(EXIT_BAD_INPUT, `malformed comparison: ${line}${more}`);
  const [, target, quotedKey, operator = "", quotedValue] = LINE.exec(line) ?? [];
  if (target === undefined) throw malformed();
  const key = unquoted(quotedKey ?? "") ?? "";
  const value = unquoted(quotedValue ?? "");
  if (quotedKey === undefined || value === undefined) {
    throw malformed(`; got ${target}(${JSON.stringify(key)}) ${operator} ${JSON.stringify(value ?? "")}`);
  }
  const union = unionOf(target, value, line);
  if (union === undefined) throw malformed(` (unknown target ${target})`);
  const result = RESULTS[operator];
  if (operator === "==") throw malformed(" (write = instead of ==)");
  if (result === undefined) throw malformed(` (unknown operator ${operator})`);
  return createCompare({ key: wordBytes(key), result, ...union });
}

/** Returns the fields for the target and its value. Undefined if the target is unknown. */
function unionOf(target: string, text: string, line: string): Partial<Compare> | undefined {
  switch (target) {
    case "ver":
    case "version":
      return { target: CompareTarget.VERSION, targetUnion: "version", version: whole(text, line) };
    case "c":
    case "create":
      return {
        target: CompareTarget.CREATE,
        targetUnion: "createRevision",
        createRevision: whole(text, line),
      };
    case "m":
    case "mod":
      return { target: CompareTarget.MOD, targetUnion: "modRevision", modRevision: whole(text, line) };
    case "val":
    case "value":
      return { target: CompareTarget.VALUE, targetUnion: "value", value: wordBytes(text) };
    case "lease":
      return { target: CompareTarget.LEASE, targetUnion: "lease", lease: leaseOf(text, line) };
    default:
      return undefined;
  }
}

function whole(text: string, line: string): number {
  if (!/^[-+]?\d+$/.test(text)) throw invalidValue(line);
  return Number(text);
}

/** Hexadecimal, like every lease ID that etcdctl reads or prints. */
function leaseOf(text: string, line: string): bigint {
  const id = parseHex(text, "ParseInt");
  if (typeof id === "string") throw invalidValue(line);
  return id;
}

function invalidValue(line: string): CommandError {
  return new CommandError(EXIT_BAD_INPUT, `invalid txn compare request: ${line}`);
}
