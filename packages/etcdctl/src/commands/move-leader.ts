/** `move-leader ID` */

import { errorText } from "@etcd-ts/client";
import { type Command, CommandError, command, EXIT_ERROR } from "@etcd-ts/command-line";
import { MaintenanceService, MoveLeaderResponseCodec } from "@etcd-ts/proto";
import { messageFormats } from "../output/printable.ts";
import { timedAction } from "../session/session.ts";
import { badArguments, parseHex } from "./arguments.ts";

export const moveLeaderCommand: Command = command({
  name: "move-leader",
  use: "move-leader <transferee-member-id> [flags]",
  text: "Transfers leadership to another etcd cluster member.",
  group: "Cluster maintenance commands",
  run: timedAction(async (session, args) => {
    if (args.length !== 1) throw badArguments("move-leader command needs 1 argument");
    const targetId = parseHex(args[0]!, "ParseUint");
    if (typeof targetId === "string") throw badArguments(targetId);
    const timeoutMs = session.timeoutMs;
    const endpoints = await session.endpoints();
    // Only the leader can transfer the leadership.
    for (const endpoint of endpoints) {
      const client = await session.connect([endpoint], await session.credentials());
      try {
        const { header, leader } = await client.unary(MaintenanceService.methods.status, {}, { timeoutMs });
        if (header?.memberId !== leader) continue;
        const response = await client.unary(
          MaintenanceService.methods.moveLeader,
          { targetId: targetId },
          { timeoutMs },
        );
        session.print({
          ...messageFormats(MoveLeaderResponseCodec, response),
          simple: () => [`Leadership transferred from ${leader.toString(16)} to ${targetId.toString(16)}\n`],
        });
        return;
      } catch (error) {
        if (error instanceof CommandError) throw error;
        throw new CommandError(EXIT_ERROR, errorText(error));
      } finally {
        client.close();
      }
    }
    throw badArguments(`no leader endpoint given at [${endpoints.join(" ")}]`);
  }),
});
