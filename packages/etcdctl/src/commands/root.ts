/** The program and its commands. */

import { command, completionCommand, optionsText, type Program } from "@etcd-ts/command-line";
import { GLOBAL_FLAGS } from "../session/global-flags.ts";
import { alarmCommand } from "./alarm.ts";
import { authCommand } from "./auth.ts";
import { checkCommand } from "./check.ts";
import { compactionCommand } from "./compaction.ts";
import { consoleCommand } from "./console.ts";
import { defragCommand } from "./defrag.ts";
import { delCommand } from "./del.ts";
import { doctorCommand } from "./doctor.ts";
import { downgradeCommand } from "./downgrade.ts";
import { electCommand } from "./elect.ts";
import { endpointCommand } from "./endpoint.ts";
import { getCommand } from "./get.ts";
import { leaseCommand } from "./lease.ts";
import { lockCommand } from "./lock.ts";
import { makeMirrorCommand } from "./make-mirror.ts";
import { memberCommand } from "./member.ts";
import { moveLeaderCommand } from "./move-leader.ts";
import { putCommand } from "./put.ts";
import { roleCommand } from "./role.ts";
import { snapshotCommand } from "./snapshot.ts";
import { topCommand } from "./top.ts";
import { txnCommand } from "./txn.ts";
import { undoCommand } from "./undo.ts";
import { userCommand } from "./user.ts";
import { versionCommand } from "./version.ts";
import { watchCommand } from "./watch.ts";

const UTILITY = { group: "Utility commands" };

export const ROOT: Program = {
  repeatsUsageErrors: false,
  hasOptionsCommand: true,
  ...command({
    name: "etcdctl",
    text: "A simple command line client for etcd3.",
    flags: GLOBAL_FLAGS,
    commands: [
      getCommand,
      putCommand,
      delCommand,
      txnCommand,
      undoCommand,
      compactionCommand,
      leaseCommand,
      watchCommand,
      alarmCommand,
      defragCommand,
      doctorCommand,
      downgradeCommand,
      endpointCommand,
      memberCommand,
      moveLeaderCommand,
      snapshotCommand,
      topCommand,
      electCommand,
      lockCommand,
      authCommand,
      roleCommand,
      userCommand,
      checkCommand,
      consoleCommand,
      makeMirrorCommand,
      { ...completionCommand("etcdctl"), ...UTILITY },
      command({
        name: "options",
        text: "Show the global command-line flags",
        ...UTILITY,
        run: () => {
          process.stdout.write(optionsText(ROOT));
        },
      }),
      versionCommand,
    ],
  }),
};
