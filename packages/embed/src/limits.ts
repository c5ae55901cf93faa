/** The limits of the host's own parts. */

import type { Limit } from "@etcd-ts/base";
import { LOG_BACKLOG } from "@etcd-ts/logging";
import { MEMBER_FLAGS } from "./flags/member-flags.ts";

export const AUDIT_BACKLOG: Limit = {
  name: "lines of the audit log that wait for the disk",
  value: 67_108_864,
  unit: "bytes",
  reason: "While the disk stalls, clients keep sending requests.",
  whenFull: "further lines are lost, and both logs report how many",
};

/** Limits that upstream has too. Operators set them with flags. */
export const REQUEST_LIMITS: readonly Limit[] = [
  {
    name: "size of a request",
    value: MEMBER_FLAGS["max-request-bytes"].initial,
    unit: "bytes",
    reason: "A write becomes one entry of the log, and others wait behind it on every member.",
    whenFull: "rejected: request is too large",
    flag: "--max-request-bytes",
  },
  {
    name: "operations of a txn, and its comparisons",
    value: MEMBER_FLAGS["max-txn-ops"].initial,
    unit: "count",
    reason: "A txn is applied in one step, while other requests wait.",
    whenFull: "rejected: too many operations in txn request",
    flag: "--max-txn-ops",
  },
];

export const BACKUP_BACKLOG: Limit = {
  name: "entries that wait for the continuous backup",
  value: 128 * 1024 * 1024,
  valueText: "a sixteenth of the memory, at most 128 MiB",
  unit: "bytes",
  reason: "Writes never wait for the backup storage.",
  whenFull: "The oldest are dropped. The backup has a gap, and continues with a new snapshot.",
};

export const ETCD_LIMITS: readonly Limit[] = [LOG_BACKLOG, AUDIT_BACKLOG, BACKUP_BACKLOG];
