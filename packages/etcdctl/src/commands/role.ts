/** `role add|delete|get|list|grant-permission|revoke-permission` */

import { EMPTY_BYTES, equalBytes } from "@etcd-ts/base";
import { prefixEnd, ZERO } from "@etcd-ts/client";
import { type Command, command, type ValuesOf } from "@etcd-ts/command-line";
import {
  AuthRoleAddResponseCodec,
  AuthRoleDeleteResponseCodec,
  type AuthRoleGetResponse,
  AuthRoleGetResponseCodec,
  AuthRoleGrantPermissionResponseCodec,
  AuthRoleListResponseCodec,
  AuthRoleRevokePermissionResponseCodec,
  AuthService,
  type Permission,
  PermissionType,
} from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { field, headerFields } from "../output/fields.ts";
import { headerOutput, messageFormats } from "../output/printable.ts";
import { quoted, type Text } from "../output/text.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments, type KeyRange } from "./arguments.ts";

const TYPES: Readonly<Record<string, PermissionType>> = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
};
const TYPE_NAMES = ["READ", "WRITE", "READWRITE"];

function onlyName(subcommand: string, args: readonly string[]): string {
  if (args.length !== 1) throw badArguments(`role ${subcommand} command requires role name as its argument`);
  return args[0]!;
}

const addCommand = command({
  name: "add",
  alsoCalled: ["create"],
  use: "add <role name> [flags]",
  text: "Adds a new role",
  run: action(async (session, args) => {
    const name = onlyName("add", args);
    const response = await session.unary(AuthService.methods.roleAdd, { name });
    session.print(headerOutput(AuthRoleAddResponseCodec, response, session.hex, `Role ${name} created\n`));
  }),
});

const deleteCommand = command({
  name: "delete",
  alsoCalled: ["remove", "rm"],
  use: "delete <role name> [flags]",
  text: "Deletes a role",
  run: action(async (session, args) => {
    const role = onlyName("delete", args);
    const response = await session.unary(AuthService.methods.roleDelete, { role });
    session.print(headerOutput(AuthRoleDeleteResponseCodec, response, session.hex, `Role ${role} deleted\n`));
  }),
});

const getCommand = command({
  name: "get",
  use: "get <role name> [flags]",
  text: "Gets detailed information of a role",
  run: action(async (session, args) => {
    await printRole(session, onlyName("get", args));
  }),
});

/** Fetches a role and prints it in the requested format. */
export async function printRole(session: Session, role: string): Promise<void> {
  const response = await session.unary(AuthService.methods.roleGet, { role });
  session.print({
    ...messageFormats(AuthRoleGetResponseCodec, response),
    simple: () => roleLines(role, response),
    fields: () => headerFields(response.header, session.hex) + response.perm.map(permissionFields).join(""),
  });
}

function permissionFields({ permType, key, rangeEnd }: Permission): string {
  const type = `"PermType" :  ${TYPE_NAMES[permType] ?? permType}\n`;
  return `${type}${field("Key", quoted(key))}${field("RangeEnd", quoted(rangeEnd))}`;
}

function roleLines(role: string, { perm }: AuthRoleGetResponse): Text {
  const granted = (type: PermissionType): Text =>
    perm
      .filter(({ permType }) => permType === type || permType === PermissionType.READWRITE)
      .flatMap(({ key, rangeEnd }) => ["\t", ...rangeText({ key, rangeEnd }), "\n"]);
  return [
    `Role ${role}\nKV Read:\n`,
    ...granted(PermissionType.READ),
    "KV Write:\n",
    ...granted(PermissionType.WRITE),
  ];
}

function rangeText({ key, rangeEnd }: KeyRange): Text {
  if (rangeEnd.length === 0) return [key];
  if (equalBytes(rangeEnd, ZERO)) return ["[", key, ", <open ended>"];
  const isPrefix = key.length > 0 && equalBytes(prefixEnd(key), rangeEnd);
  return ["[", key, ", ", rangeEnd, ")", ...(isPrefix ? [" (prefix ", key, ")"] : [])];
}

const listCommand = command({
  name: "list",
  text: "Lists all roles",
  run: action(async (session, args) => {
    if (args.length > 0) throw badArguments("role list command requires no arguments");
    const response = await session.unary(AuthService.methods.roleList, {});
    const names = response.roles.map((role) => ` ${quoted(wordBytes(role))}`).join("");
    session.print({
      ...messageFormats(AuthRoleListResponseCodec, response),
      simple: () => response.roles.map((role) => `${role}\n`),
      fields: () => `${headerFields(response.header, session.hex)}"Roles" :${names}\n`,
    });
  }),
});

const rangeFlags = (what: string) =>
  ({
    prefix: ["bool", false, `${what} a prefix permission`],
    "from-key": [
      "bool",
      false,
      `${what} a permission of keys that are greater than or equal to the given key using byte compare`,
    ],
  }) as const;

/** The range given by KEY and END. An empty key with one of the flags means all keys. */
function permittedRange(
  session: Session<ValuesOf<ReturnType<typeof rangeFlags>>>,
  [key = "", end]: readonly string[],
): KeyRange {
  const [prefix, fromKey] = [session.flags.prefix, session.flags["from-key"]];
  if (prefix && fromKey) throw badArguments("--from-key and --prefix flags are mutually exclusive");
  if (prefix && end !== undefined) throw badArguments("unexpected endkey argument with --prefix flag");
  if (fromKey && end !== undefined) throw badArguments("unexpected endkey argument with --from-key flag");
  const bytes = key === "" ? ZERO : wordBytes(key);
  if (fromKey || (prefix && key === "")) return { key: bytes, rangeEnd: ZERO };
  if (prefix) return { key: bytes, rangeEnd: prefixEnd(bytes) };
  return { key: bytes, rangeEnd: end === undefined ? EMPTY_BYTES : wordBytes(end) };
}

const grantCommand = command({
  name: "grant-permission",
  use: "grant-permission [options] <role name> <permission type> <key> [endkey] [flags]",
  text: "Grants a key to a role",
  flags: rangeFlags("grant"),
  run: action(async (session, args) => {
    const [name, type, ...range] = args;
    if (name === undefined || type === undefined || range.length === 0)
      throw badArguments(
        "role grant command requires role name, permission type, and key [endkey] as its argument",
      );
    const permType = TYPES[type.toLowerCase()];
    if (permType === undefined) throw badArguments(`invalid permission type: ${type}`);
    const perm = { permType, ...permittedRange(session, range) };
    const response = await session.unary(AuthService.methods.roleGrantPermission, { name, perm });
    const line = `Role ${name} updated\n`;
    session.print(headerOutput(AuthRoleGrantPermissionResponseCodec, response, session.hex, line));
  }),
});

const revokeCommand = command({
  name: "revoke-permission",
  use: "revoke-permission <role name> <key> [endkey] [flags]",
  text: "Revokes a key from a role",
  flags: rangeFlags("revoke"),
  run: action(async (session, args) => {
    const [role, ...range] = args;
    if (role === undefined || range.length === 0)
      throw badArguments(
        "role revoke-permission command requires role name and key [endkey] as its argument",
      );
    const permission = permittedRange(session, range);
    const response = await session.unary(AuthService.methods.roleRevokePermission, { role, ...permission });
    session.print({
      ...headerOutput(AuthRoleRevokePermissionResponseCodec, response, session.hex, ""),
      simple: () => [
        "Permission of ",
        ...revokedText(range[0]!, permission),
        ` is revoked from role ${role}\n`,
      ],
    });
  }),
});

/** Shows the key as the user has typed it. */
function revokedText(key: string, { rangeEnd }: KeyRange): Text {
  if (rangeEnd.length === 0) return [`key ${key}`];
  return equalBytes(rangeEnd, ZERO) ? [`range [${key}, <open ended>`] : [`range [${key}, `, rangeEnd, ")"];
}

export const roleCommand: Command = command({
  name: "role",
  text: "Role related commands",
  group: "Authentication commands",
  commands: [addCommand, deleteCommand, getCommand, grantCommand, listCommand, revokeCommand],
});
