/**
 * A stream of messages to another member, which has requested it (`peer-protocol.md`). It is an
 * endless response.
 */

import { HERE } from "@etcd-ts/base";
import { type Exchange, respondWithError } from "@etcd-ts/http";
import { hex } from "@etcd-ts/server";
import { parseHexId } from "../transport/local-member.ts";
import { APPENDS, MESSAGES } from "../transport/stream-kind.ts";
import type { OutgoingStream } from "../transport/stream-writer.ts";
import type { PeerHttpParts } from "./endpoint-context.ts";

export const STREAM_ROOT = "/raft/stream/";

export function openStream(
  exchange: Exchange,
  path: string,
  { log, handle, clusterId, network }: PeerHttpParts,
): void {
  const [type, fromText, ...more] = path.slice(STREAM_ROOT.length).split("/");
  const kind = [APPENDS, MESSAGES].find((it) => it.path === type);
  if (kind === undefined || more.length > 0) return respondWithError(exchange, 404, "invalid path");
  const from = parseHexId(fromText);
  if (from === undefined) return respondWithError(exchange, 404, "invalid from");
  if (handle.view.membership.isRemoved(from)) return respondWithError(exchange, 410, "removed member");
  const ids = {
    "local-member-id": hex(handle.view.id),
    "remote-peer-id-from": hex(from),
    "remote-peer-id-stream-handler": hex(handle.view.id),
    "cluster-id": hex(clusterId),
  };
  if (!network.knows(from)) {
    log.warn(HERE, "failed to find remote peer in cluster", ids);
    return respondWithError(exchange, 404, "error sender not found");
  }
  const to = exchange.header("x-raft-to") ?? "";
  if (to !== hex(handle.view.id)) {
    log.warn(HERE, "ignored streaming request; ID mismatch", {
      ...ids,
      "remote-peer-id-header": to,
    });
    return respondWithError(exchange, 412, "to field mismatch");
  }
  exchange.begin(200, []);
  network.attach(from, kind, new ResponseStream(exchange));
}

class ResponseStream implements OutgoingStream {
  onClosed: () => void = () => {};
  private readonly body: Pick<OutgoingStream, "queuedBytes" | "write">;

  constructor(private readonly exchange: Exchange) {
    this.body = exchange.directBody?.() ?? exchange;
    exchange.onDisconnect = () => this.onClosed();
  }

  get queuedBytes(): number {
    return this.body.queuedBytes;
  }

  write(bytes: Buffer): void {
    this.body.write(bytes);
  }

  close(): void {
    this.exchange.end();
  }
}
