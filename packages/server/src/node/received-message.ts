/**
 * Checks messages from the peer port before raft gets them. Raft trusts its messages: a malformed
 * one would end this member, and an entry that cannot be applied would end all members.
 */

import { decodeConfChange, type Entry, EntryType, type Message, MessageType } from "@etcd-ts/proto";
import { isLocalTarget, NONE } from "@etcd-ts/raft";
import { decodeRaftRequest } from "../apply/raft-request.ts";
import { canApply } from "../apply/request.ts";
import { isConfChange } from "../membership/change-rules.ts";

/** The context of a read is the id of a request. */
const READ_CONTEXT_BYTES = 8;

/** Returns what is wrong with the message, or undefined if a member may have sent it. */
export function messageError(message: Message, receiver: bigint): string | undefined {
  const { type, from, entries } = message;
  if (from === NONE || from === receiver || isLocalTarget(from)) return "invalid sender";
  switch (type) {
    case MessageType.Prop:
      return entries.length > 0 && entries.every(isApplicable) ? undefined : "invalid proposal";
    case MessageType.ReadIndex:
    case MessageType.ReadIndexResp:
      return entries.length === 1 && entries[0]!.data?.length === READ_CONTEXT_BYTES
        ? undefined
        : "invalid read context";
    case MessageType.App:
      return areInOrder(message) ? undefined : "entries out of order";
    case MessageType.Snap:
      return message.snapshot === undefined ? "missing snapshot" : undefined;
    default:
      return undefined;
  }
}

function isApplicable({ type, data }: Entry): boolean {
  if (data === undefined) return false;
  try {
    if (type === EntryType.Normal) return canApply(decodeRaftRequest(data, 0).field);
    return type === EntryType.ConfChange && isConfChange(decodeConfChange(data));
  } catch {
    return false;
  }
}

function areInOrder({ index, logTerm, term, entries }: Message): boolean {
  let before = logTerm;
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]!;
    if (entry.index !== index + 1 + i || entry.term < before || entry.term > term) return false;
    before = entry.term;
  }
  return true;
}
