/** `user add|delete|get|list|passwd|grant-role|revoke-role` */

import { type Command, command, type ValuesOf } from "@etcd-ts/command-line";
import {
  AuthService,
  AuthUserAddResponseCodec,
  AuthUserChangePasswordResponseCodec,
  AuthUserDeleteResponseCodec,
  AuthUserGetResponseCodec,
  AuthUserGrantRoleResponseCodec,
  AuthUserListResponseCodec,
  AuthUserRevokeRoleResponseCodec,
} from "@etcd-ts/proto";
import { nextLine } from "../input/lines.ts";
import { headerOutput, messageFormats } from "../output/printable.ts";
import { askPassword } from "../session/prompt.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";
import { printRole } from "./role.ts";

const INTERACTIVE = ["bool", true, "Read password from stdin instead of interactive terminal"] as const;

function onlyName(subcommand: string, args: readonly string[]): string {
  if (args.length !== 1) throw badArguments(`user ${subcommand} command requires user name as its argument`);
  return args[0]!;
}

const ADD_FLAGS = {
  interactive: INTERACTIVE,
  "new-user-password": ["string", "", "Supply password from the command line flag"],
  "no-password": ["bool", false, "Create a user without password (CN based auth only)"],
} as const;

const addCommand = command({
  name: "add",
  alsoCalled: ["create"],
  use: "add <user name or user:password> [options] [flags]",
  text: "Adds a new user",
  flags: ADD_FLAGS,
  run: action(async (session, args) => {
    const { name, password } = await newUser(session, onlyName("add", args));
    const options = { noPassword: session.flags["no-password"] };
    const response = await session.unary(AuthService.methods.userAdd, { name, password, options });
    session.print(headerOutput(AuthUserAddResponseCodec, response, session.hex, `User ${name} created\n`));
  }),
});

/** The password comes from the argument, from a flag, from standard input, or from a prompt. */
async function newUser(
  { flags }: Session<ValuesOf<typeof ADD_FLAGS>>,
  argument: string,
): Promise<{ name: string; password: string }> {
  const given = flags["new-user-password"];
  const colon = argument.indexOf(":");
  const inline = given === "" && !flags["no-password"] && colon >= 0;
  const name = inline ? argument.slice(0, colon) : argument;
  if (flags["no-password"]) return { name, password: "" };
  if (name === "") throw badArguments("empty user name is not allowed");
  if (inline) return { name, password: argument.slice(colon + 1) };
  return { name, password: given === "" ? await readPassword(flags.interactive, name) : given };
}

async function readPassword(isInteractive: boolean, name: string): Promise<string> {
  if (!isInteractive) return firstWord();
  const password = await askPassword(`Password of ${name}: `);
  if (password === "") throw badArguments("empty password");
  const again = await askPassword(`Type password of ${name} again for confirmation: `);
  if (again !== password) throw badArguments("given passwords are different");
  return password;
}

async function firstWord(): Promise<string> {
  return /\S+/.exec((await nextLine()) ?? "")?.[0] ?? "";
}

const deleteCommand = command({
  name: "delete",
  alsoCalled: ["remove", "rm"],
  use: "delete <user name> [flags]",
  text: "Deletes a user",
  run: action(async (session, args) => {
    const name = onlyName("delete", args);
    const response = await session.unary(AuthService.methods.userDelete, { name });
    session.print(headerOutput(AuthUserDeleteResponseCodec, response, session.hex, `User ${name} deleted\n`));
  }),
});

const getCommand = command({
  name: "get",
  use: "get <user name> [options] [flags]",
  text: "Gets detailed information of a user",
  flags: {
    detail: ["bool", false, "Show permissions of roles granted to the user"],
  },
  run: action(async (session, args) => {
    const name = onlyName("get", args);
    const response = await session.unary(AuthService.methods.userGet, { name });
    if (session.flags.detail) return printDetails(session, name, response.roles);
    session.print({
      ...messageFormats(AuthUserGetResponseCodec, response),
      simple: () => [`User: ${name}\nRoles:${response.roles.map((role) => ` ${role}`).join("")}\n`],
    });
  }),
});

/** As upstream, only the roles are in the requested format. */
async function printDetails(session: Session, name: string, roles: readonly string[]): Promise<void> {
  process.stdout.write(`User: ${name}\n`);
  for (const role of roles) {
    process.stdout.write("\n");
    await printRole(session, role);
  }
}

const listCommand = command({
  name: "list",
  text: "Lists all users",
  run: action(async (session, args) => {
    if (args.length > 0) throw badArguments("user list command requires no arguments");
    const response = await session.unary(AuthService.methods.userList, {});
    session.print({
      ...messageFormats(AuthUserListResponseCodec, response),
      simple: () => response.users.map((user) => `${user}\n`),
    });
  }),
});

const passwdCommand = command({
  name: "passwd",
  use: "passwd <user name> [options] [flags]",
  text: "Changes password of user",
  flags: { interactive: INTERACTIVE },
  run: action(async (session, args) => {
    const name = onlyName("passwd", args);
    const password = await readPassword(session.flags.interactive, name);
    const response = await session.unary(AuthService.methods.userChangePassword, { name, password });
    session.print(
      headerOutput(AuthUserChangePasswordResponseCodec, response, session.hex, "Password updated\n"),
    );
  }),
});

const grantCommand = command({
  name: "grant-role",
  use: "grant-role <user name> <role name> [flags]",
  text: "Grants a role to a user",
  run: action(async (session, args) => {
    const [user, role] = args;
    if (args.length !== 2)
      throw badArguments("user grant command requires user name and role name as its argument");
    const response = await session.unary(AuthService.methods.userGrantRole, { user: user!, role: role! });
    const line = `Role ${role} is granted to user ${user}\n`;
    session.print(headerOutput(AuthUserGrantRoleResponseCodec, response, session.hex, line));
  }),
});

const revokeCommand = command({
  name: "revoke-role",
  use: "revoke-role <user name> <role name> [flags]",
  text: "Revokes a role from a user",
  run: action(async (session, args) => {
    const [name, role] = args;
    if (args.length !== 2)
      throw badArguments("user revoke-role requires user name and role name as its argument");
    const response = await session.unary(AuthService.methods.userRevokeRole, { name: name!, role: role! });
    const line = `Role ${role} is revoked from user ${name}\n`;
    session.print(headerOutput(AuthUserRevokeRoleResponseCodec, response, session.hex, line));
  }),
});

export const userCommand: Command = command({
  name: "user",
  text: "User related commands",
  group: "Authentication commands",
  commands: [addCommand, deleteCommand, getCommand, grantCommand, listCommand, passwdCommand, revokeCommand],
});
