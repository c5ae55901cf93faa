/**
 * With `--auto-repair`, a leader sends its database to a member that needs one. It is an endpoint
 * of the peer port. The IDs in its headers are public, so only a certificate authenticates it.
 */

import { setTimeout as delay } from "node:timers/promises";
import { HERE } from "@etcd-ts/base";
import { type Exchange, onlyGet, respondWithError } from "@etcd-ts/http";
import { RaftRequestField } from "@etcd-ts/proto";
import { NO_OPERATION, termsOfVoters } from "@etcd-ts/recovery";
import { hex } from "@etcd-ts/server";
import { commonName } from "@etcd-ts/transport";
import type { Attach, AttachContext } from "../feature.ts";

export const DATABASE_PATH = "/members/database";
const CHUNK_BYTES = 1024 * 1024;
const POLL_MS = 10;
/** A transfer keeps pages from being reused, so one that makes no progress is ended. */
const STALL_MS = 30_000;

/** What each status means, for the member that gets it. */
export const REJECTIONS: Readonly<Record<number, string>> = {
  401: "authentication is enabled, so the peer port must require client certificates",
  403: "the sender is not another member",
  404: "the peer does not run with --auto-repair",
  412: "cluster ID mismatch",
  503: "the peer is not a leader that all other voters follow",
};

/** The index of a new entry, and the terms in which the other voters have acknowledged it. */
interface Proof {
  readonly index: number;
  readonly terms: ReadonlyMap<bigint, number>;
}

export const attachDatabaseEndpoint: Attach = (context) => {
  /** Each member has at most one transfer. A newer transfer ends the older one. */
  const transfers = new Map<bigint, () => void>();
  /** Each request costs an entry, so a member has only one that waits. */
  const waiting = new Set<bigint>();
  const serve = onlyGet((exchange) => {
    const member = context.handle.view;
    const reject = (status: number) => respondWithError(exchange, status, REJECTIONS[status]!);
    const certificate = exchange.peer.certificate();
    if (member.auth.enabled && certificate === undefined) return reject(401);
    if (exchange.header("x-etcd-cluster-id") !== hex(context.clusterId)) return reject(412);
    const peer = member.membership.list().find(({ id }) => hex(id) === exchange.header("x-server-from"));
    if (peer === undefined || peer.id === member.id) return reject(403);
    if (!member.isLeader || waiting.has(peer.id)) return reject(503);
    waiting.add(peer.id);
    void confirmVoters(context, peer.id).then((proof) => {
      waiting.delete(peer.id);
      if (exchange.gone) return;
      if (proof === undefined) return reject(503);
      transfers.get(peer.id)?.();
      context.log.warn(HERE, "sending the database for a repair", {
        "remote-peer-id": hex(peer.id),
        "remote-addr": exchange.peer.address,
        "certificate-common-name": certificate ? commonName(certificate) : "",
      });
      transfers.set(peer.id, send(exchange, context, proof));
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

/** Commits a new entry, and waits until all other voters have it. Undefined after a timeout. */
async function confirmVoters({ handle }: AttachContext, damaged: bigint): Promise<Proof | undefined> {
  const { view } = handle;
  const isCommitted = await handle.propose(RaftRequestField.alarm, NO_OPERATION).then(
    () => true,
    () => false,
  );
  const { appliedIndex } = view.status;
  for (let waitedMs = 0; isCommitted && waitedMs < view.requestTimeoutMs; waitedMs += POLL_MS) {
    const terms = termsOfVoters(view, damaged, appliedIndex);
    if (terms !== undefined) return { index: appliedIndex, terms };
    await delay(POLL_MS);
  }
  return undefined;
}

/** Responds with a snapshot. Returns a function that ends the response early. */
function send(exchange: Exchange, { handle, clusterId }: AttachContext, { index, terms }: Proof): () => void {
  let isOver = false;
  let isReading = true;
  let release = () => {};
  const end = () => {
    if (isOver) return;
    isOver = true;
    clearTimeout(stall);
    handle.submit(release);
    exchange.end();
  };
  const stall = setTimeout(end, STALL_MS);
  exchange.onDisconnect = end;
  exchange.begin(200, [
    ["X-Etcd-Cluster-Id", hex(clusterId)],
    ["X-Server-From", hex(handle.view.id)],
    ["X-Etcd-Index", String(index)],
    ["X-Etcd-Terms", [...terms].map(([id, term]) => `${hex(id)}=${term}`).join()],
    ["X-Etcd-Revision", String(handle.view.store.currentRevision)],
  ]);
  handle.submit((member) => {
    const job = member.jobs.openSnapshot({
      onOpen: (opened) => opened.next(CHUNK_BYTES),
      onChunk: ({ bytes, digest }) => {
        isReading = false;
        stall.refresh();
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
