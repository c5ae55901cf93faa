/**
 * The service `etcdserverpb.Auth` (`api-semantics.md`). Changes go through the log, and the
 * applier checks the caller's permissions. Queries are served from memory after the read
 * barrier.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import {
  type AuthRoleGrantPermissionRequest,
  AuthService,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  ERRORS,
  encodeAuthRoleGetResponse,
  encodeAuthRoleListResponse,
  encodeAuthStatusResponse,
  encodeAuthUserGetResponse,
  encodeAuthUserListResponse,
  type Method,
  RaftRequestField,
  type Status,
  sizeOfPermission,
} from "@etcd-ts/proto";
import type { Passwords } from "../auth/passwords.ts";
import { authorizationError } from "../auth/permission-check.ts";
import type { ServedMember } from "../node/served-member.ts";
import { BarrierRead } from "../read/read.ts";
import { type MethodRow, replicated, unary } from "./admission.ts";
import { afterReadBarrier, authorize, proposeFor, readFor } from "./authorization.ts";
import { ChunkedRead, type ChunkedResponse, lengthOf, listResponse } from "./chunked-read.ts";
import { Login } from "./login-call.ts";
import { reject } from "./unary.ts";

/** bcrypt ignores the rest of a password. */
const PASSWORD_BYTES_MAX = 72;

const { methods } = AuthService;

export function authMethods(passwords: Passwords): MethodRow[] {
  return [
    unary(methods.authenticate, {
      access: "anyone",
      handle: (member, call, request) => new Login(call, member, passwords, request).begin(),
    }),
    replicated(methods.authEnable, RaftRequestField.authEnable),
    replicated(methods.authDisable, RaftRequestField.authDisable),
    replicated(methods.userDelete, RaftRequestField.authUserDelete),
    replicated(methods.userGrantRole, RaftRequestField.authUserGrantRole),
    replicated(methods.userRevokeRole, RaftRequestField.authUserRevokeRole),
    replicated(methods.roleAdd, RaftRequestField.authRoleAdd),
    replicated(methods.roleDelete, RaftRequestField.authRoleDelete),
    unary(methods.roleGrantPermission, { access: "per-request", handle: onGrantPermission }),
    replicated(methods.roleRevokePermission, RaftRequestField.authRoleRevokePermission),
    ...passwordChanges(passwords),
    ...QUERIES,
  ];
}

/** A grant that would report success without lowering the permission is not proposed. */
function onGrantPermission(
  member: ServedMember,
  call: UnaryCall,
  request: AuthRoleGrantPermissionRequest,
): void {
  const propose = () =>
    proposeFor(member, call, { field: RaftRequestField.authRoleGrantPermission, request });
  const check = () => member.auth.loweringError(request.name, request.perm);
  if (check() === undefined) return propose();
  // This member may lag behind the revocation that the error asks for.
  afterReadBarrier(member, call, () =>
    authorize(member, call, "admin", () => {
      const error = check();
      if (error === undefined) propose();
      else reject(call, error);
    }),
  );
}

/** The log gets only the hash, not the password. */
function passwordChanges(passwords: Passwords): MethodRow[] {
  return [
    unary(methods.userAdd, {
      access: "per-request",
      handle(member, call, request) {
        const field = RaftRequestField.authUserAdd;
        const propose = (hashedPassword: string) => {
          const hashed: AuthUserAddRequest = { ...request, password: "", hashedPassword };
          proposeFor(member, call, { field, request: hashed });
        };
        if (request.options?.noPassword) propose("");
        else hashForAdmin(member, call, passwords, request.password, propose);
      },
    }),
    unary(methods.userChangePassword, {
      access: "per-request",
      handle(member, call, request) {
        const field = RaftRequestField.authUserChangePassword;
        if (request.password === "") return proposeFor(member, call, { field, request });
        hashForAdmin(member, call, passwords, request.password, (hashedPassword) => {
          const hashed: AuthUserChangePasswordRequest = { ...request, password: "", hashedPassword };
          proposeFor(member, call, { field, request: hashed });
        });
      },
    }),
  ];
}

/**
 * Checks first that the caller is an administrator, so that others cannot keep the thread busy.
 * `then` gets the bcrypt string in base64.
 */
function hashForAdmin(
  member: ServedMember,
  call: UnaryCall,
  passwords: Passwords,
  password: string,
  then: (hashed: string) => void,
): void {
  if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) return reject(call, ERRORS.passwordTooLong);
  const read = new BarrierRead((rejection) => {
    if (rejection !== undefined) return reject(call, rejection);
    passwords.hash(password, {
      address: call.peer.address,
      isGone: () => call.cancelled,
      onResponse: (hash) => {
        if (hash === undefined) reject(call, ERRORS.tooManyRequests);
        else then(Buffer.from(hash).toString("base64"));
      },
    });
  }, call);
  readFor(member, call, read, (_, identity) => authorizationError(member.auth, identity, "admin"));
}

const QUERIES: readonly MethodRow[] = [
  query(
    methods.authStatus,
    () => true,
    ({ auth, headers }) =>
      encodeAuthStatusResponse({
        header: headers.current(),
        enabled: auth.enabled,
        authRevision: auth.revision,
      }),
  ),
  query(
    methods.userList,
    () => false,
    (member) =>
      listResponse(member.auth.userNames(), lengthOf, (users, isFirst) =>
        encodeAuthUserListResponse({ header: headerIf(member, isFirst), users }),
      ),
  ),
  query(
    methods.roleList,
    () => false,
    (member) =>
      listResponse(member.auth.roleNames(), lengthOf, (roles, isFirst) =>
        encodeAuthRoleListResponse({ header: headerIf(member, isFirst), roles }),
      ),
  ),
  query(
    methods.userGet,
    (_, user, { name }) => user === name && name !== "",
    (member, { name }) => {
      const user = member.auth.user(name);
      if (user === undefined) return ERRORS.userNotFound;
      return listResponse(user.roles, lengthOf, (roles, isFirst) =>
        encodeAuthUserGetResponse({ header: headerIf(member, isFirst), roles }),
      );
    },
  ),
  query(
    methods.roleGet,
    ({ auth }, user, { role }) => auth.user(user)?.roles.includes(role) === true,
    (member, { role }) => {
      const permissions = member.auth.permissionsOf(role);
      if (permissions === undefined) return ERRORS.roleNotFound;
      return listResponse(permissions, sizeOfPermission, (perm, isFirst) =>
        encodeAuthRoleGetResponse({ header: headerIf(member, isFirst), perm }),
      );
    },
  ),
];

/** A linearizable read for administrators, and for the users that `isOpenTo` accepts. */
function query<Request>(
  method: Method<Request>,
  isOpenTo: (member: ServedMember, user: string, request: Request) => boolean,
  encode: (member: ServedMember, request: Request) => Uint8Array | Status | ChunkedResponse,
): MethodRow {
  return unary(method, {
    access: "per-request",
    handle(member, call, request) {
      readFor(member, call, new ChunkedRead(call, true, () => encode(member, request)), (_, identity) =>
        isOpenTo(member, identity.user, request)
          ? undefined
          : authorizationError(member.auth, identity, "admin"),
      );
    },
  });
}

function headerIf(member: ServedMember, isFirst: boolean) {
  return isFirst ? member.headers.current() : undefined;
}
