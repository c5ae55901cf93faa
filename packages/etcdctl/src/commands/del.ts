/** `del KEY [RANGE_END]` */

import { setTimeout as sleep } from "node:timers/promises";
import { type Command, command, type FlagValues } from "@etcd-ts/command-line";
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  DeleteRangeResponseCodec,
  KVService,
} from "@etcd-ts/proto";
import { field, headerFields, keyValueFields } from "../output/fields.ts";
import { messageFormats, type Printable } from "../output/printable.ts";
import { action } from "../session/session.ts";
import { badArguments, checkRangeArguments, keyRange } from "./arguments.ts";
import { keyValueLines } from "./get.ts";

/** Time to cancel before a range is deleted without `--range`. */
const SECOND_THOUGHT_MS = 2000;

export const delCommand: Command = command({
  name: "del",
  alsoCalled: ["delete", "remove", "rm"],
  use: "del [options] <key> [range_end] [flags]",
  text: "Removes the specified key or range of keys [key, range_end)",
  group: "Key-value commands",
  flags: [
    { name: "prefix", kind: "bool", initial: false, text: "delete keys with matching prefix" },
    { name: "prev-kv", kind: "bool", initial: false, text: "return deleted key-value pairs" },
    {
      name: "from-key",
      kind: "bool",
      initial: false,
      text: "delete keys that are greater than or equal to the given key using byte compare",
    },
    { name: "range", kind: "bool", initial: false, text: "delete range of keys" },
  ],
  run: action(async (session, args) => {
    const request = deleteRequest(args, session.invocation.flags);
    if (args.length === 2 && !session.isSet("range")) {
      process.stderr.write(
        `Warning: Keys between ${JSON.stringify(args[0])} and ${JSON.stringify(args[1])} will be deleted. ` +
          "Please interrupt the command within next 2 seconds to cancel. " +
          "You can provide `--range` flag to avoid the delay.\n",
      );
      await sleep(SECOND_THOUGHT_MS);
    }
    session.print(deleteOutput(await session.unary(KVService.methods.deleteRange, request), session.hex));
  }),
});

export function deleteRequest(args: readonly string[], flags: FlagValues): Partial<DeleteRangeRequest> {
  if (args.length === 0 || args.length > 2)
    throw badArguments("del command needs one argument as key and an optional argument as range_end");
  const rangeFlags = { prefix: flags.prefix === true, fromKey: flags["from-key"] === true };
  checkRangeArguments(args, rangeFlags);
  return { ...keyRange(args, rangeFlags), prevKv: flags["prev-kv"] === true };
}

export function deleteOutput(response: DeleteRangeResponse, hex: boolean): Printable {
  const { header, deleted, prevKvs } = response;
  return {
    simple: () => [`${deleted}\n`, ...prevKvs.flatMap((kv) => keyValueLines(kv, hex))],
    fields: () => {
      const keyValues = prevKvs.map((kv) => keyValueFields(kv, hex, "Prev")).join("");
      return `${headerFields(header, hex)}${field("Deleted", deleted)}${keyValues}`;
    },
    ...messageFormats(DeleteRangeResponseCodec, response),
  };
}
