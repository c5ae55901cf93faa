/**
 * With `--auto-repair`, a member sends its database to a peer that needs one. It is an endpoint of
 * the peer port, and has the authentication of a raft stream, which also carries all data: peer
 * TLS, the cluster ID, and the ID of a member.
 */

import { setTimeout as delay } from "node:timers/promises";
import { HERE } from "@etcd-ts/base";
import { type Exchange, onlyGet, respondWithError } from "@etcd-ts/http";
import { hex } from "@etcd-ts/server";
import type { Attach, AttachContext } from "../feature.ts";

export const DATABASE_PATH = "/members/database";
const CHUNK_BYTES = 1024 * 1024;
const POLL_MS = 10;

export const attachDatabaseEndpoint: Attach = (context) => {
  /** One for each member. A transfer keeps pages from being reused, so a newer one ends it. */
  const transfers = new Map<bigint, () => void>();
  const serve = onlyGet((exchange, { query }) => {
    const member = context.handle.view;
    if (exchange.header("x-etcd-cluster-id") !== hex(context.clusterId))
      return respondWithError(exchange, 412, "cluster ID mismatch");
    const peer = member.membership.list().find(({ id }) => hex(id) === exchange.header("x-server-from"));
    if (peer === undefined) return respondWithError(exchange, 403, "the sender is not a member");
    if (query.has("leader") && !member.isLeader) return respondWithError(exchange, 503, "not the leader");
    void appliedAcknowledged(context, peer.id).then((isApplied) => {
      if (!isApplied) return respondWithError(exchange, 503, "the leader cannot commit its log");
      if (exchange.gone) return;
      transfers.get(peer.id)?.();
      context.log.info(HERE, "sending the database for a repair", { "remote-peer-id": hex(peer.id) });
      transfers.set(peer.id, send(exchange, context));
    });
  });
  return {
    peerRoutes: { [DATABASE_PATH]: serve },
    stop: {
      "before-drain": () => {
        for (const end of transfers.values()) end();
      },
    },
  };
};

/**
 * A disk that damaged a database may also have lost the end of the WAL, and a leader never sends
 * again what a peer has acknowledged. So a leader first applies all of that.
 */
async function appliedAcknowledged({ handle: { view } }: AttachContext, peer: bigint): Promise<boolean> {
  const acknowledged = view.raftStatus().progress.find(({ id }) => id === peer)?.match ?? 0;
  for (let waitedMs = 0; view.status.appliedIndex < acknowledged; waitedMs += POLL_MS) {
    if (waitedMs >= view.requestTimeoutMs) return false;
    await delay(POLL_MS);
  }
  return true;
}

/** Responds with a snapshot. Returns a function that ends the response early. */
function send(exchange: Exchange, { handle, clusterId }: AttachContext): () => void {
  let isOver = false;
  let isReading = true;
  let release = () => {};
  const end = () => {
    if (isOver) return;
    isOver = true;
    handle.submit(release);
    exchange.end();
  };
  exchange.onDisconnect = end;
  exchange.begin(200, [
    ["X-Etcd-Cluster-Id", hex(clusterId)],
    ["X-Server-From", hex(handle.view.id)],
  ]);
  handle.submit((member) => {
    const job = member.jobs.openSnapshot({
      onOpen: (opened) => opened.next(CHUNK_BYTES),
      onChunk: ({ bytes, digest }) => {
        isReading = false;
        const hasRoom = exchange.write(digest ? Buffer.concat([bytes, digest]) : bytes);
        if (digest !== undefined) end();
        else if (hasRoom) exchange.onDrain();
      },
    });
    release = () => job.end();
    exchange.onDrain = () => {
      if (isOver || isReading || exchange.queuedBytes > CHUNK_BYTES) return;
      isReading = true;
      handle.submit(() => job.next(CHUNK_BYTES));
    };
  });
  return end;
}
