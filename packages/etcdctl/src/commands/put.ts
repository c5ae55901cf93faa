/** `put KEY [VALUE]`. Without VALUE, the value is read from standard input. */

import { readFileSync } from "node:fs";
import { EMPTY_BYTES } from "@etcd-ts/base";
import { type Command, command, type ValuesOf } from "@etcd-ts/command-line";
import { KVService, type PutRequest, type PutResponse, PutResponseCodec } from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { headerFields, keyValueFields } from "../output/fields.ts";
import { messageFormats, type Printable } from "../output/printable.ts";
import { action } from "../session/session.ts";
import { badArguments, parseHexId } from "./arguments.ts";
import { keyValueLines } from "./get.ts";

const FLAGS = {
  lease: ["string", "0", "lease ID (in hexadecimal) to attach to the key"],
  "prev-kv": ["bool", false, "return the previous key-value pair before modification"],
  "ignore-value": ["bool", false, "updates the key using its current value"],
  "ignore-lease": ["bool", false, "updates the key using its current lease"],
} as const;

export type PutFlags = ValuesOf<typeof FLAGS>;

export const putCommand: Command = command({
  name: "put",
  alsoCalled: ["set", "update", "mk"],
  use: "put [options] <key> <value> (<value> can also be given from stdin) [flags]",
  text: "Puts the given key into the store",
  more: `If the value is omitted, it is read from standard input:

  cat file | etcdctl put key

An argument that begins with "-" is a flag unless it follows "--":

  etcdctl put -- key -5`,
  group: "Key-value commands",
  flags: FLAGS,
  run: action(async (session, args) => {
    const request = putRequest(args, session.flags);
    session.print(putOutput(await session.unary(KVService.methods.put, request), session.hex));
  }),
});

export function putRequest(args: readonly string[], flags: PutFlags): Partial<PutRequest> {
  const needs = () => badArguments("put command needs 1 argument and input from stdin or 2 arguments");
  if (args.length === 0) throw needs();
  const ignoreValue = flags["ignore-value"];
  if (ignoreValue && args.length > 1)
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
  const value = ignoreValue ? EMPTY_BYTES : args.length > 1 ? wordBytes(args[1]!) : standardInput();
  if (!ignoreValue && args.length === 1 && value.length === 0) throw needs();
  return {
    key: wordBytes(args[0]!),
    value,
    lease: parseHexId(flags.lease, "ParseInt", "bad lease ID"),
    prevKv: flags["prev-kv"],
    ignoreValue,
    ignoreLease: flags["ignore-lease"],
  };
}

function standardInput(): Uint8Array {
  return readFileSync(0);
}

export function putOutput(response: PutResponse, hex: boolean): Printable {
  const { header, prevKv } = response;
  return {
    simple: () => ["OK\n", ...(prevKv === undefined ? [] : keyValueLines(prevKv, hex))],
    fields: () =>
      `${headerFields(header, hex)}${prevKv === undefined ? "" : keyValueFields(prevKv, hex, "Prev")}`,
    ...messageFormats(PutResponseCodec, response),
  };
}
