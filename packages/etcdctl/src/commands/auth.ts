/** `auth enable|disable|status` */

import { type Command, CommandError, command } from "@etcd-ts/command-line";
import { AuthService, AuthStatusResponseCodec, ERRORS } from "@etcd-ts/proto";
import { messageFormats } from "../output/printable.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

const ROOT = "root";

function noArguments(name: string, args: readonly string[]): void {
  if (args.length > 0) throw badArguments(`auth ${name} command does not accept any arguments`);
}

const enableCommand = command({
  name: "enable",
  text: "Enables authentication",
  run: action(async (session, args) => {
    noArguments("enable", args);
    await enable(session);
    process.stdout.write("Authentication Enabled\n");
  }),
});

/** Grants the role root to the user root if only that is missing. */
async function enable(session: Session): Promise<void> {
  const { authEnable, roleAdd, userGrantRole } = AuthService.methods;
  try {
    await session.unary(authEnable, {});
  } catch (error) {
    if (!(error instanceof CommandError) || error.message !== ERRORS.rootRoleNotExist.message) throw error;
    await session.unary(roleAdd, { name: ROOT });
    await session.unary(userGrantRole, { user: ROOT, role: ROOT });
    await session.unary(authEnable, {});
  }
}

const disableCommand = command({
  name: "disable",
  text: "Disables authentication",
  run: action(async (session, args) => {
    noArguments("disable", args);
    await session.unary(AuthService.methods.authDisable, {});
    process.stdout.write("Authentication Disabled\n");
  }),
});

const statusCommand = command({
  name: "status",
  text: "Returns authentication status",
  run: action(async (session, args) => {
    noArguments("status", args);
    const status = await session.unary(AuthService.methods.authStatus, {});
    session.print({
      ...messageFormats(AuthStatusResponseCodec, status),
      simple: () => [`Authentication Status: ${status.enabled}\nAuthRevision: ${status.authRevision}\n`],
    });
  }),
});

export const authCommand: Command = command({
  name: "auth",
  text: "Enable or disable authentication",
  group: "Authentication commands",
  commands: [disableCommand, enableCommand, statusCommand],
});
