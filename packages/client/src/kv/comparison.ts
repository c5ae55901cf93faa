/** The conditions of a transaction. */

import { type Compare, CompareResult, CompareTarget, createCompare } from "@etcd-ts/proto";

export const TARGETS = {
  value: CompareTarget.VALUE,
  version: CompareTarget.VERSION,
  createRevision: CompareTarget.CREATE,
  modRevision: CompareTarget.MOD,
  leaseId: CompareTarget.LEASE,
} as const;

export const OPERATORS = {
  "==": CompareResult.EQUAL,
  "!=": CompareResult.NOT_EQUAL,
  "<": CompareResult.LESS,
  ">": CompareResult.GREATER,
} as const;

export function comparison(
  key: Uint8Array,
  target: keyof typeof TARGETS,
  operator: keyof typeof OPERATORS,
  operand: unknown,
): Compare {
  const field = target === "leaseId" ? "lease" : target;
  const result = OPERATORS[operator];
  return createCompare({ key, result, target: TARGETS[target], targetUnion: field, [field]: operand });
}
