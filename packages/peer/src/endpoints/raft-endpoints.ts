/**
 * Raft's paths (`peer-protocol.md`): streams that other members open, single messages, and
 * snapshots. A sender with an incompatible release or from another cluster is rejected before any
 * of its data is read.
 */

import { HERE } from "@etcd-ts/base";
import type { Routes } from "@etcd-ts/http";
import { type Exchange, type Handler, only, PLAIN_TEXT, respondWithError } from "@etcd-ts/http";
import { MessageType } from "@etcd-ts/proto";
import { hex, SERVER_VERSION } from "@etcd-ts/server";
import { MIN_CLUSTER_VERSION, parseHexId } from "../transport/local-member.ts";
import { setClusterIdHeader } from "./cluster-endpoints.ts";
import type { PeerHttpParts } from "./endpoint-context.ts";
import { decodedMessage, isFromMember, PEER_MESSAGE_BYTES } from "./endpoint-context.ts";
import { receiveSnapshot } from "./snapshot-endpoint.ts";
import { openStream, STREAM_ROOT } from "./stream-endpoint.ts";

/** The assumed version of members that do not send one. */
const OLDEST_VERSION = "2.0.0";

export function addRaftEndpoints(routes: Routes, parts: PeerHttpParts): void {
  const post = (handler: Handler) => only("POST", checkingSender(parts, addingSender(parts, handler)));
  routes.add("/raft/probing", probe);
  routes.add(
    "/raft",
    post((exchange) => receiveMessage(exchange, parts)),
  );
  routes.add(
    "/raft/snapshot",
    post((exchange) => receiveSnapshot(exchange, parts)),
  );
  const stream = checkingSender(parts, (exchange, { path }) => openStream(exchange, path, parts));
  routes.add(
    STREAM_ROOT,
    only("GET", (exchange, url) => {
      exchange.extraHeaders.push(["X-Server-Version", SERVER_VERSION]);
      stream(exchange, url);
    }),
  );
}

function probe(exchange: Exchange): void {
  exchange.respond(200, [PLAIN_TEXT], `${JSON.stringify({ OK: true, Now: new Date().toISOString() })}\n`);
}

/** Rejects senders with an incompatible release or from another cluster. */
function checkingSender(parts: PeerHttpParts, handler: Handler): Handler {
  return (exchange, url) => {
    setClusterIdHeader(exchange, parts);
    const rejection = checkSender(exchange, hex(parts.clusterId));
    if (rejection === undefined) return handler(exchange, url);
    logRejection(exchange, parts, rejection);
    respondWithError(exchange, 412, rejection.response);
  };
}

interface Rejection {
  readonly line: string;
  readonly response: string;
}

const INCOMPATIBLE: Rejection = { line: "request version incompatibility", response: "incompatible version" };
const OTHER_CLUSTER: Rejection = { line: "request cluster ID mismatch", response: "cluster ID mismatch" };

function checkSender(exchange: Exchange, clusterId: string): Rejection | undefined {
  const version = minorOf(exchange.header("x-server-version") ?? OLDEST_VERSION);
  const needed = minorOf(exchange.header("x-min-cluster-version") ?? OLDEST_VERSION);
  const isCompatible = version >= minorOf(MIN_CLUSTER_VERSION) && needed <= minorOf(SERVER_VERSION);
  if (!isCompatible) return INCOMPATIBLE;
  return exchange.header("x-etcd-cluster-id") === clusterId ? undefined : OTHER_CLUSTER;
}

function logRejection(
  exchange: Exchange,
  { log, handle, clusterId }: PeerHttpParts,
  { line }: Rejection,
): void {
  log.warn(HERE, line, {
    "local-member-id": hex(handle.view.id),
    "local-member-cluster-id": hex(clusterId),
    "local-member-server-version": SERVER_VERSION,
    "local-member-server-minimum-cluster-version": MIN_CLUSTER_VERSION,
    "remote-peer-server-name": exchange.header("x-server-from") ?? "",
    "remote-peer-server-version": exchange.header("x-server-version") ?? "",
    "remote-peer-server-minimum-cluster-version": exchange.header("x-min-cluster-version") ?? "",
    "remote-peer-cluster-id": exchange.header("x-etcd-cluster-id") ?? "",
  });
}

/** Makes a number from major and minor, for comparison. A missing version is the lowest. */
function minorOf(version: string): number {
  const [, major, minor] = /^(\d{1,5})\.(\d{1,5})\./.exec(version) ?? [];
  return major === undefined ? -1 : Number(major) * 100_000 + Number(minor);
}

/** Adds an unknown sender as a peer if it sends its URLs, so that responses can reach it. */
function addingSender({ network }: PeerHttpParts, handler: Handler): Handler {
  return (exchange, url) => {
    const from = parseHexId(exchange.header("x-server-from"));
    const urls = (exchange.header("x-peerurls") ?? "").split(",").filter((text) => URL.canParse(text));
    if (from !== undefined && urls.length > 0) network.addSender(from, urls);
    handler(exchange, url);
  };
}

function receiveMessage(exchange: Exchange, parts: PeerHttpParts): void {
  exchange.readBody(PEER_MESSAGE_BYTES, (body, broken) => {
    if (body === undefined || broken !== undefined)
      return respondWithError(exchange, 400, "error reading raft message");
    const message = body.length === 0 ? undefined : decodedMessage(body);
    if (message === undefined) return respondWithError(exchange, 400, "error unmarshalling raft message");
    if (!isFromMember(message, parts))
      return respondWithError(exchange, 500, "error processing raft message");
    // A snapshot is valid only together with its database.
    if (message.type === MessageType.Snap) return respondWithError(exchange, 400, "wrong raft message type");
    parts.network.receive(message);
    exchange.respond(204, [], "");
  });
}
