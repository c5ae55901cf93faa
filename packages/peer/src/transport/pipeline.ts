/**
 * Sends messages one by one, with a request for each (`peer-protocol.md`). This is for peers
 * whose streams are not open yet. At most four requests run at a time.
 */

import { encodeMessage, type Message } from "@etcd-ts/proto";
import type { FailoverUrls } from "@etcd-ts/transport";
import type { Activity } from "./activity.ts";
import { hexId } from "./local-member.ts";
import { type PeerClient, textOf } from "./peer-client.ts";
import type { PeerCounters } from "./peer-events.ts";

/** This many messages wait for a peer without a stream, which may be unreachable. */
export const PEER_PIPELINE_QUEUE = 64;

const IN_FLIGHT_MAX = 4;
/** Without a timeout, a peer that vanished would block the pipeline until TCP gives up. */
const TIMEOUT_MS = 15_000;
const SLOWEST_BYTES_PER_MS = 4;
const PROTOBUF = { "Content-Type": "application/protobuf" };

/**
 * How a peer responded to a message or a snapshot. Status 403 is a failure like any other: a
 * removed member learns of its removal when it dials its streams.
 */
export type PostOutcome =
  | { readonly kind: "accepted" }
  | { readonly kind: "failed"; readonly reason: string };

export function outcomeOf(status: number | undefined, text: string): PostOutcome {
  if (status === 204) return { kind: "accepted" };
  const reason = text === "" ? `status ${status}` : text;
  return { kind: "failed", reason };
}

export interface PipelineParts {
  readonly peerId: bigint;
  readonly client: PeerClient;
  readonly urls: FailoverUrls;
  readonly activity: Activity;
  readonly counters: PeerCounters;
  onLost(): void;
}

export class Pipeline {
  private readonly waiting: Message[] = [];
  private inFlight = 0;

  constructor(private readonly parts: PipelineParts) {}

  /** Returns false if too many messages wait; the message is dropped then. */
  send(message: Message): boolean {
    if (this.inFlight < IN_FLIGHT_MAX) this.post(message);
    else if (this.waiting.length < PEER_PIPELINE_QUEUE) this.waiting.push(message);
    else return false;
    return true;
  }

  stop(): void {
    this.waiting.length = 0;
  }

  private post(message: Message): void {
    const { client, urls, counters } = this.parts;
    this.inFlight++;
    const url = urls.current;
    const body = encodeMessage(message);
    counters.sentBytes += body.length;
    const timeoutMs = TIMEOUT_MS + body.length / SLOWEST_BYTES_PER_MS;
    client.request(url, { path: "/raft", headers: PROTOBUF, body, timeoutMs }).then((reply) => {
      if (reply.ok) this.onEnd(url, outcomeOf(reply.status, textOf(reply.body)));
      else this.onEnd(url, { kind: "failed", reason: reply.reason });
    });
  }

  private onEnd(url: string, outcome: PostOutcome): void {
    const { peerId, urls, activity, onLost } = this.parts;
    this.inFlight--;
    if (outcome.kind === "accepted") activity.begin();
    else {
      urls.failed(url);
      activity.end(`post raft message to ${hexId(peerId)}`, outcome.reason);
      onLost();
    }
    const next = this.waiting.shift();
    if (next !== undefined) this.post(next);
  }
}
