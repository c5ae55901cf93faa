/** The program and its commands. */

import { releaseLine } from "@etcd-ts/base";
import { command, completionCommand, type Program } from "@etcd-ts/command-line";
import { SERVER_VERSION } from "@etcd-ts/server";
import { backupCommand } from "./backup.ts";
import { defragCommand } from "./defrag.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { hashKvCommand } from "./hashkv.ts";
import { migrateCommand } from "./migrate.ts";
import { repairCommand } from "./repair.ts";
import { restoreCommand } from "./snapshot-restore.ts";
import { salvageCommand } from "./snapshot-salvage.ts";
import { statusCommand } from "./snapshot-status.ts";
import { undoSourceCommand } from "./undo-source.ts";

export const versionCommand = command({
  name: "version",
  text: "Prints the version of etcdutl",
  run: () => {
    const api = SERVER_VERSION.split(".").slice(0, 2).join(".");
    process.stdout.write(`etcdutl version: ${SERVER_VERSION}\nAPI version: ${api}\n${releaseLine()}`);
  },
});

export const ROOT: Program = {
  repeatsUsageErrors: true,
  hasOptionsCommand: false,
  ...command({
    name: "etcdutl",
    text: "An administrative command line tool for etcd3.",
    flags: GLOBAL_FLAGS,
    commands: [
      backupCommand,
      completionCommand("etcdutl"),
      defragCommand,
      hashKvCommand,
      migrateCommand,
      repairCommand,
      command({
        name: "snapshot",
        text: "Manages etcd node snapshots",
        commands: [restoreCommand, salvageCommand, statusCommand],
      }),
      undoSourceCommand,
      versionCommand,
    ],
  }),
};
