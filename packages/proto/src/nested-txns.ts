/** Traverses a txn without recursion, as one from the log can be nested to any depth. */

import type { TxnRequest } from "./gen/rpc.ts";

/** The txn and all txns in both of its branches, each before those that it contains. */
export function withNestedTxns(root: TxnRequest): TxnRequest[] {
  const txns = [root];
  for (const { success, failure } of txns) {
    for (const op of success) if (op.case === "requestTxn") txns.push(op.value);
    for (const op of failure) if (op.case === "requestTxn") txns.push(op.value);
  }
  return txns;
}
