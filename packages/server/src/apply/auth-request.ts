/**
 * Applies requests about users, roles and logins (`api-semantics.md`). Upstream's logs also
 * contain requests that only read; this server serves those without the log, and applying them
 * changes nothing.
 */

import { unreachable } from "@etcd-ts/base";
import {
  type AuthUserAddRequest,
  ERRORS,
  encodeAuthenticateResponse,
  type InternalAuthenticateRequest,
  type RaftCommand,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import type { AuthStore } from "../auth/auth-store.ts";
import type { Logins } from "../auth/logins.ts";
import { changedUser, logAuthChange } from "../log/auth-logging.ts";
import type { MemberLogger } from "../log/member-logger.ts";
import type { Headers } from "./responses.ts";

export interface AuthContext {
  readonly auth: AuthStore;
  readonly logins: Logins;
  readonly headers: Headers;
  readonly memberLogger: MemberLogger;
  /** Index of the entry that is being applied. */
  readonly applyingIndex: number;
  readonly nowMs: number;
}

type Fields = typeof RaftRequestField;

export type AuthCommand = RaftCommand<Fields[Extract<keyof Fields, `auth${string}`>]>;

/**
 * Returns the reason if it failed, or the response if the request has its own kind. Undefined means
 * success, with a plain header as the response.
 */
export function applyAuthRequest(
  context: AuthContext,
  command: AuthCommand,
): Status | Uint8Array | undefined {
  switch (command.field) {
    case RaftRequestField.authStatus:
    case RaftRequestField.authUserGet:
    case RaftRequestField.authUserList:
    case RaftRequestField.authRoleGet:
    case RaftRequestField.authRoleList:
      return undefined;
    case RaftRequestField.authenticate:
      return logIn(context, command.request);
  }
  const { auth, memberLogger } = context;
  const user = changedUser(command);
  const roles = () => (user === undefined ? [] : (auth.user(user)?.roles ?? []));
  const [before, wasEnabled] = [roles(), auth.enabled];
  // The proposer has checked this, but may have lagged. The entry must take effect as in upstream,
  // so only the response differs.
  const ineffective =
    command.field === RaftRequestField.authRoleGrantPermission
      ? auth.loweringError(command.request.name, command.request.perm)
      : undefined;
  const rejection = change(auth, command);
  if (rejection === undefined)
    logAuthChange(memberLogger.logger, command, { before, after: roles() }, wasEnabled);
  return rejection ?? ineffective;
}

type AuthChange = Exclude<
  AuthCommand,
  {
    field: Fields[
      | "authenticate"
      | "authStatus"
      | "authUserGet"
      | "authUserList"
      | "authRoleGet"
      | "authRoleList"];
  }
>;

function change(auth: AuthStore, { field, request }: AuthChange): Status | undefined {
  switch (field) {
    case RaftRequestField.authEnable:
      return auth.enable();
    case RaftRequestField.authDisable:
      auth.disable();
      return undefined;
    case RaftRequestField.authUserAdd:
      return addUser(auth, request);
    case RaftRequestField.authUserDelete:
      return auth.deleteUser(request.name);
    case RaftRequestField.authUserChangePassword: {
      const { name, hashedPassword } = request;
      return auth.changePassword(name, isBase64(hashedPassword) ? storedPassword(hashedPassword) : undefined);
    }
    case RaftRequestField.authUserGrantRole: {
      const { user, role } = request;
      return auth.grantRole(user, role);
    }
    case RaftRequestField.authUserRevokeRole: {
      const { name, role } = request;
      return auth.revokeRole(name, role);
    }
    case RaftRequestField.authRoleAdd:
      return auth.addRole(request.name);
    case RaftRequestField.authRoleDelete:
      return auth.deleteRole(request.role);
    case RaftRequestField.authRoleGrantPermission: {
      const { name, perm } = request;
      return auth.grantPermission(name, perm);
    }
    case RaftRequestField.authRoleRevokePermission: {
      const { role, key, rangeEnd } = request;
      return auth.revokePermission(role, key, rangeEnd);
    }
    default:
      return unreachable(field);
  }
}

function addUser(auth: AuthStore, { name, options, hashedPassword }: AuthUserAddRequest): Status | undefined {
  const noPassword = options?.noPassword ?? false;
  return auth.addUser(name, storedPassword(noPassword ? "" : hashedPassword), noPassword);
}

/** The log contains the bcrypt string in base64; the database stores it decoded. */
function storedPassword(base64: string): Uint8Array {
  return new Uint8Array(Buffer.from(base64, "base64"));
}

/**
 * The password was checked before the request was proposed, but the user may have been deleted
 * or replaced since.
 */
function logIn(
  context: AuthContext,
  { name, simpleToken }: InternalAuthenticateRequest,
): Status | Uint8Array {
  const { auth, logins } = context;
  if (!auth.enabled) return ERRORS.authNotEnabled;
  const user = auth.user(name);
  if (user === undefined || user.options?.noPassword) return ERRORS.authFailed;
  const token = logins.add(name, simpleToken, context.applyingIndex, auth.revision, context.nowMs);
  if (token === undefined) return ERRORS.verifyOnlyKey;
  return encodeAuthenticateResponse({ header: context.headers.current(), token });
}

/** As upstream, this requires the padding and ignores newlines. */
function isBase64(text: string): boolean {
  const letters = text.replace(/[\r\n]/g, "");
  const end = letters.search(/[^A-Za-z0-9+/]/);
  const padding = end < 0 ? "" : letters.slice(end);
  return letters.length % 4 === 0 && ["", "=", "=="].includes(padding);
}
