/** `downgrade validate|enable|cancel` */

import { type Command, command } from "@etcd-ts/command-line";
import { DowngradeAction, DowngradeResponseCodec, MaintenanceService } from "@etcd-ts/proto";
import { messageFormats } from "../output/printable.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

async function requestDowngrade(session: Session, name: string, act: number, version: string): Promise<void> {
  const response = await session.unary(MaintenanceService.methods.downgrade, { action: act, version });
  session.print({
    ...messageFormats(DowngradeResponseCodec, response),
    simple: () => [`Downgrade ${name} success, cluster version ${response.version}\n`],
  });
}

function target(args: readonly string[]): string {
  if (args.length === 0) throw badArguments("TARGET_VERSION not provided");
  if (args.length > 1) throw badArguments("too many arguments");
  if (args[0] === "") throw badArguments("target version not provided");
  return args[0]!;
}

const validateCommand = command({
  name: "validate",
  use: "validate <TARGET_VERSION> [flags]",
  text: "Validate downgrade capability before starting downgrade",
  run: action((session, args) =>
    requestDowngrade(session, "validate", DowngradeAction.VALIDATE, target(args)),
  ),
});

const enableCommand = command({
  name: "enable",
  use: "enable <TARGET_VERSION> [flags]",
  text: "Start a downgrade action to cluster",
  run: action((session, args) => requestDowngrade(session, "enable", DowngradeAction.ENABLE, target(args))),
});

const cancelCommand = command({
  name: "cancel",
  text: "Cancel the ongoing downgrade action to cluster",
  run: action((session) => requestDowngrade(session, "cancel", DowngradeAction.CANCEL, "")),
});

export const downgradeCommand: Command = command({
  name: "downgrade",
  text: "Downgrade related commands",
  group: "Cluster maintenance commands",
  commands: [cancelCommand, enableCommand, validateCommand],
});
