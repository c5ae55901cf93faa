/** `put KEY [VALUE]`. Without VALUE, the value is read from standard input. */

import { readFileSync } from "node:fs";
import { EMPTY_BYTES } from "@etcd-ts/base";
import { type Command, command, type FlagValues } from "@etcd-ts/command-line";
import { KVService, type PutRequest, type PutResponse, PutResponseCodec } from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { headerFields, keyValueFields } from "../output/fields.ts";
import { messageFormats, type Printable } from "../output/printable.ts";
import { action } from "../session/session.ts";
import { badArguments, parseHexId } from "./arguments.ts";
import { keyValueLines } from "./get.ts";

export const putCommand: Command = command({
  name: "put",
  alsoCalled: ["set", "update", "mk"],
  use: "put [options] <key> <value> (<value> can also be given from stdin) [flags]",
  text: "Puts the given key into the store",
  more: `Without a value on the command line it is read from standard input:

  cat file | etcdctl put key

What begins with "-" is a flag, unless "--" stands before it:

  etcdctl put -- key -5`,
  group: "Key-value commands",
  flags: [
    {
      name: "lease",
      kind: "string",
      initial: "0",
      shown: '"0"',
      text: "lease ID (in hexadecimal) to attach to the key",
    },
    {
      name: "prev-kv",
      kind: "bool",
      initial: false,
      text: "return the previous key-value pair before modification",
    },
    { name: "ignore-value", kind: "bool", initial: false, text: "updates the key using its current value" },
    { name: "ignore-lease", kind: "bool", initial: false, text: "updates the key using its current lease" },
  ],
  run: action(async (session, args) => {
    const request = putRequest(args, session.invocation.flags);
    session.print(putOutput(await session.unary(KVService.methods.put, request), session.hex));
  }),
});

export function putRequest(args: readonly string[], flags: FlagValues): Partial<PutRequest> {
  const needs = () => badArguments("put command needs 1 argument and input from stdin or 2 arguments");
  if (args.length === 0) throw needs();
  const ignoreValue = flags["ignore-value"] === true;
  if (ignoreValue && args.length > 1)
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
  const value = ignoreValue ? EMPTY_BYTES : args.length > 1 ? wordBytes(args[1]!) : standardInput();
  if (!ignoreValue && args.length === 1 && value.length === 0) throw needs();
  return {
    key: wordBytes(args[0]!),
    value,
    lease: parseHexId(String(flags.lease), "ParseInt", "bad lease ID"),
    prevKv: flags["prev-kv"] === true,
    ignoreValue,
    ignoreLease: flags["ignore-lease"] === true,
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
