/** What the endpoints of the peer port share: the member, and the checks of a raft message. */

import { HERE, type Logger } from "@etcd-ts/base";
import type { Handler } from "@etcd-ts/http";
import { decodeMessage, type Message } from "@etcd-ts/proto";
import { hex, type MemberHandle } from "@etcd-ts/server";
import type { PeerNetwork } from "../peer-network.ts";

/**
 * A message over HTTP is buffered until it is complete. An entry can be as large as
 * `--max-request-bytes` allows.
 */
export const PEER_MESSAGE_BYTES = 67_108_864;

export interface PeerHttpParts {
  readonly handle: MemberHandle;
  readonly clusterId: bigint;
  readonly network: PeerNetwork;
  /** The directory for databases from the leader. */
  readonly snapDirectory: string;
  readonly log: Logger;
  /** Called with the place of v2 data in a leader's snapshot. Returns whether it may be dropped. */
  readonly onV2Data: (found: string) => boolean;
  /** The endpoints of optional features, by path. */
  readonly endpoints?: Readonly<Record<string, Handler>>;
}

export function decodedMessage(bytes: Buffer): Message | undefined {
  try {
    return decodeMessage(bytes);
  } catch {
    return undefined;
  }
}

/** Whether the message is for this member and comes from a member of the cluster. */
export function isFromMember(message: Message, { log, handle, network }: PeerHttpParts): boolean {
  if (message.to === handle.view.id && network.knows(message.from)) return true;
  log.warn(HERE, "ignored a raft message from an unknown member", {
    "remote-peer-id": hex(message.from),
    "message-type": message.type,
  });
  return false;
}
