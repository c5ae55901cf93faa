/** Checks the sender of a message. */

import { HERE } from "@etcd-ts/base";
import { decodeMessage, type Message } from "@etcd-ts/proto";
import { hex } from "@etcd-ts/server";
import type { PeerHttpParts } from "./peer-http.ts";

export function decodedMessage(bytes: Buffer): Message | undefined {
  try {
    return decodeMessage(bytes);
  } catch {
    return undefined;
  }
}

/** Whether the message is for this member and comes from a member of the cluster. */
export function isFromMember(message: Message, { log, member, network }: PeerHttpParts): boolean {
  if (message.to === member.id && network.knows(message.from)) return true;
  log.warn(HERE, "ignored a raft message: its sender is no member of the cluster", {
    "remote-peer-id": hex(message.from),
    "message-type": message.type,
  });
  return false;
}
