/** `del KEY [RANGE_END]` */

import { setTimeout as sleep } from "node:timers/promises";
import { type Command, command, type ValuesOf } from "@etcd-ts/command-line";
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
const CANCEL_DELAY_MS = 2000;

const FLAGS = {
  prefix: ["bool", false, "delete keys with matching prefix"],
  "prev-kv": ["bool", false, "return deleted key-value pairs"],
  "from-key": [
    "bool",
    false,
    "delete keys that are greater than or equal to the given key using byte compare",
  ],
  range: ["bool", false, "delete range of keys"],
} as const;

export type DelFlags = ValuesOf<typeof FLAGS>;

export const delCommand: Command = command({
  name: "del",
  alsoCalled: ["delete", "remove", "rm"],
  use: "del [options] <key> [range_end] [flags]",
  text: "Removes the specified key or range of keys [key, range_end)",
  group: "Key-value commands",
  flags: FLAGS,
  run: action(async (session, args) => {
    const request = deleteRequest(args, session.flags);
    if (args.length === 2 && !session.flags.range) {
      process.stderr.write(
        `Warning: Keys between ${JSON.stringify(args[0])} and ${JSON.stringify(args[1])} will be deleted. ` +
          "Please interrupt the command within next 2 seconds to cancel. " +
          "You can provide `--range` flag to avoid the delay.\n",
      );
      await sleep(CANCEL_DELAY_MS);
    }
    session.print(deleteOutput(await session.unary(KVService.methods.deleteRange, request), session.hex));
  }),
});

export function deleteRequest(args: readonly string[], flags: DelFlags): Partial<DeleteRangeRequest> {
  if (args.length === 0 || args.length > 2)
    throw badArguments("del command needs one argument as key and an optional argument as range_end");
  const rangeFlags = { prefix: flags.prefix, fromKey: flags["from-key"] };
  checkRangeArguments(args, rangeFlags);
  return { ...keyRange(args, rangeFlags), prevKv: flags["prev-kv"] };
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
