/**
 * Who may make a request while auth is on, and when that is checked (`api-semantics.md`).
 *
 * Before proposing, only the member that received the request checks the caller. At apply, every
 * member checks the proposer, and their data diverge if one rejects what another accepts. Some of
 * them may be members of 3.7.1, so both columns are as there: a check that it makes only before
 * proposing must not be made at apply.
 */

import { RaftRequestField as Field, type RaftField } from "@etcd-ts/proto";

/** Any user, or only users with the role root. */
export type Need = "nothing" | "user" | "admin";

/** `keys`: the permissions on the keys that the request reads or writes. */
type NeedAtApply = "nothing" | "keys" | "admin";

interface RequiredPermissions {
  readonly beforeProposing: Need;
  readonly atApply: NeedAtApply;
}

/** Requests need nothing if the members propose them, or if they are open to everybody. */
const NOTHING: RequiredPermissions = { beforeProposing: "nothing", atApply: "nothing" };

/** Exhaustive, so that a new kind of request cannot be left unprotected by omission. */
const TABLE: Readonly<Record<RaftField, RequiredPermissions>> = {
  [Field.range]: { beforeProposing: "nothing", atApply: "keys" },
  [Field.put]: { beforeProposing: "nothing", atApply: "keys" },
  [Field.deleteRange]: { beforeProposing: "nothing", atApply: "keys" },
  [Field.txn]: { beforeProposing: "nothing", atApply: "keys" },
  [Field.compaction]: { beforeProposing: "admin", atApply: "nothing" },
  [Field.leaseGrant]: { beforeProposing: "user", atApply: "nothing" },
  [Field.leaseRevoke]: { beforeProposing: "user", atApply: "keys" },
  [Field.alarm]: { beforeProposing: "admin", atApply: "nothing" },
  [Field.leaseCheckpoint]: NOTHING,
  [Field.authEnable]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authDisable]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authenticate]: NOTHING,
  [Field.authStatus]: NOTHING,
  [Field.authUserAdd]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authUserDelete]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authUserGet]: NOTHING,
  [Field.authUserChangePassword]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authUserGrantRole]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authUserRevokeRole]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authUserList]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authRoleList]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authRoleAdd]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authRoleDelete]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authRoleGet]: NOTHING,
  [Field.authRoleGrantPermission]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.authRoleRevokePermission]: { beforeProposing: "nothing", atApply: "admin" },
  [Field.clusterVersionSet]: NOTHING,
  [Field.clusterMemberAttrSet]: NOTHING,
  [Field.downgradeInfoSet]: NOTHING,
  [Field.downgradeVersionTest]: NOTHING,
};

export function requiredPermissions(field: RaftField): RequiredPermissions {
  // An entry of a newer release can have another field. Applying it stops the member.
  return TABLE[field] ?? NOTHING;
}
