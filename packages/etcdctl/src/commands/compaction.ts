/** `compaction REVISION` */

import { type Command, CommandError, command, EXIT_ERROR, parseFlagValue } from "@etcd-ts/command-line";
import { KVService } from "@etcd-ts/proto";
import { timedAction } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

export const compactionCommand: Command = command({
  name: "compaction",
  use: "compaction [options] <revision> [flags]",
  text: "Compacts the event history in etcd",
  group: "Key-value commands",
  flags: {
    physical: ["bool", false, "'true' to wait for compaction to physically remove all old revisions"],
  },
  run: timedAction(async (session, args) => {
    if (args.length !== 1) throw badArguments("compaction command needs 1 argument");
    const revision = parseFlagValue("int", args[0]!);
    if (!revision.ok) throw new CommandError(EXIT_ERROR, revision.reason);
    const physical = session.flags.physical;
    await session.unary(KVService.methods.compact, { revision: Number(revision.value), physical });
    process.stdout.write(`compacted revision ${revision.value}\n`);
  }),
});
