/** Log lines about users, roles and logins, with upstream's wording. */

import { AssertionError, HERE, type LogFields, type Logger, utf8String } from "@etcd-ts/base";
import { ERRORS, type RaftCommand, RaftRequestField, type Status } from "@etcd-ts/proto";

/** By the numbers of `authpb.Permission.Type`. */
const PERMISSIONS = ["READ", "WRITE", "READWRITE"];

/** Which user a request changes, if it changes one. */
export function changedUser({ field, request }: RaftCommand): string | undefined {
  switch (field) {
    case RaftRequestField.authUserDelete:
    case RaftRequestField.authUserChangePassword:
    case RaftRequestField.authUserRevokeRole:
      return request.name;
    case RaftRequestField.authUserGrantRole:
      return request.user;
    default:
      return undefined;
  }
}

/** The roles of the changed user, before the change and after it. */
export interface ChangedRoles {
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** Called when a request has been applied. `wasEnabled`: whether auth was on before. */
export function logAuthChange(
  logger: Logger,
  command: RaftCommand,
  roles: ChangedRoles,
  wasEnabled: boolean,
): void {
  const { field, request } = command;
  const { before } = roles;
  if (field === RaftRequestField.authEnable && wasEnabled)
    return logger.info(HERE, "authentication is already enabled; ignored auth enable request");
  if (field === RaftRequestField.authDisable && !wasEnabled) return;
  if (field === RaftRequestField.authUserGrantRole) {
    const { user, role } = request;
    const fields = { "user-name": user, "user-roles": before, "duplicate-role-name": role };
    if (before.includes(role)) return logger.warn(HERE, "ignored grant role request to a user", fields);
  }
  const [text, fields] = changeLine(command, roles);
  logger.info(HERE, text, fields);
}

function changeLine(
  { field, request }: RaftCommand,
  { before, after }: ChangedRoles,
): readonly [string, LogFields?] {
  switch (field) {
    case RaftRequestField.authEnable:
      return ["enabled authentication"];
    case RaftRequestField.authDisable:
      return ["disabled authentication"];
    case RaftRequestField.authUserAdd:
      return ["added a user", { "user-name": request.name }];
    case RaftRequestField.authUserDelete:
      return ["deleted a user", { "user-name": request.name, "user-roles": before }];
    case RaftRequestField.authUserChangePassword:
      return ["changed a password of a user", { "user-name": request.name, "user-roles": after }];
    case RaftRequestField.authUserGrantRole: {
      const { user, role } = request;
      return [
        "granted a role to a user",
        { "user-name": user, "user-roles": after, "added-role-name": role },
      ];
    }
    case RaftRequestField.authUserRevokeRole: {
      const { name, role } = request;
      const fields = { "old-user-roles": before, "new-user-roles": after, "revoked-role-name": role };
      return ["revoked a role from a user", { "user-name": name, ...fields }];
    }
    case RaftRequestField.authRoleAdd:
      return ["created a role", { "role-name": request.name }];
    case RaftRequestField.authRoleDelete:
      return ["deleted a role", { "role-name": request.role }];
    case RaftRequestField.authRoleGrantPermission: {
      const { name, perm } = request;
      const { permType, key, rangeEnd } = perm!;
      // Upstream calls the role a user here.
      const fields = { "user-name": name, "permission-name": PERMISSIONS[permType], ...range(key, rangeEnd) };
      return ["granted/updated a permission to a user", fields];
    }
    case RaftRequestField.authRoleRevokePermission: {
      const { role, key, rangeEnd } = request;
      return ["revoked a permission on range", { "role-name": role, ...range(key, rangeEnd) }];
    }
    default:
      throw new AssertionError("only changes of users and roles are logged here");
  }
}

function range(key: Uint8Array, rangeEnd: Uint8Array): LogFields {
  return { key: utf8String(key), "range-end": utf8String(rangeEnd) };
}

/** In characters. The name in a failed login comes from an unauthenticated client. */
const LOGGED_NAME_MAX = 256;

/** `isPasswordWrong`: the user exists, and may log in with a password. */
export function logFailedLogin(logger: Logger, name: string, reason: Status, isPasswordWrong: boolean): void {
  if (reason === ERRORS.authNotEnabled) return;
  const user = name.length > LOGGED_NAME_MAX ? `${name.slice(0, LOGGED_NAME_MAX)}...` : name;
  if (isPasswordWrong) logger.info(HERE, "invalid password", { "user-name": user });
  const error = reason.message.replace(/^etcdserver: /, "auth: ");
  logger.warn(HERE, "invalid authentication was requested", { user, error });
}
