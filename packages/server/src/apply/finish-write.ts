/** Answers a write that took several slices. */

import { ERRORS, RaftRequestField } from "@etcd-ts/proto";
import { finishRevocation, type OpenWrite, type RequestContext } from "./request.ts";
import { settleWithError } from "./settle.ts";
import { statusOfStoreError, tooLargeToSend } from "./store-status.ts";

/** Called when the task of the write is done. */
export function finishWrite(context: RequestContext, write: OpenWrite): void {
  const { proposal, task, request } = write;
  const outcome = task.outcome!;
  context.metrics.applies.add(request.field, outcome.error === undefined);
  if (request.field === RaftRequestField.leaseRevoke)
    return finishRevocation(context, request.request.id, proposal);
  // Every member that applies the write raises its own alarm, whether a caller waits or not.
  if (write.overQuota && outcome.error === undefined)
    return context.raiseNoSpace(() => settleWithError(proposal, ERRORS.noSpace));
  if (proposal === undefined || proposal.settled) return;
  if (outcome.error !== undefined) return settleWithError(proposal, statusOfStoreError(outcome.error));
  const { size } = outcome.response;
  if (request.field === RaftRequestField.txn && size > context.txnAnswerBytesMax)
    return settleWithError(proposal, tooLargeToSend(size, context.txnAnswerBytesMax));
  proposal.settled = true;
  proposal.succeed(outcome.response);
}
