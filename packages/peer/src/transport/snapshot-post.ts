/**
 * Sends a snapshot to a member that lags behind (`peer-protocol.md`). It is one request with the
 * message, followed by the database as it is on disk:
 *
 *     length (8 bytes, big-endian)  raftpb.Message  bytes of the database
 *
 * The receiver gives up if nothing arrives for five seconds, so the database must be open before.
 */

import { pipeline, type Readable } from "node:stream";
import { assert } from "@etcd-ts/base";
import { type Message, sizeOfMessage, writeMessage } from "@etcd-ts/proto";
import { writeLength } from "../framing/link.ts";
import { failureText, type PeerClient, readErrorText } from "./peer-client.ts";
import { outcomeOf, type PostOutcome } from "./pipeline.ts";

const LENGTH_BYTES = 8;

/**
 * A stalled transfer pins database pages and blocks the next snapshot. But upstream responds only
 * after one sync of the whole file, which can take minutes.
 */
export const PEER_SNAPSHOT_IDLE_MS = 300_000;

/** Reads `database` to its end, unless the peer gives up. Calls `then` once. */
export function postSnapshot(
  client: PeerClient,
  url: string,
  message: Message,
  database: Readable,
  then: (outcome: PostOutcome) => void,
  idleMs = PEER_SNAPSHOT_IDLE_MS,
): void {
  const headers = { "Content-Type": "application/octet-stream" };
  const request = client.open(url, "POST", "/raft/snapshot", headers);
  let isOver = false;
  const end = (outcome: PostOutcome): void => {
    if (isOver) return;
    isOver = true;
    database.destroy();
    then(outcome);
  };
  request.on("response", (response) =>
    readErrorText(response, (text) => end(outcomeOf(response.statusCode, text))),
  );
  request.setTimeout(idleMs, () => request.destroy(new Error("i/o timeout")));
  request.on("error", (error) => end({ kind: "failed", reason: failureText(error) }));
  request.write(headOf(message));
  pipeline(database, request, (error) => {
    if (error) end({ kind: "failed", reason: error.message });
  });
}

function headOf(message: Message): Buffer {
  const size = sizeOfMessage(message);
  const head = Buffer.allocUnsafe(LENGTH_BYTES + size);
  const end = writeMessage(message, head, writeLength(size, head, 0));
  // The receiver takes everything after the stated length as the database.
  assert(end === head.length, "a snapshot's message has its stated length");
  return head;
}
