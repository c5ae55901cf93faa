/**
 * Requests from other members about the cluster (`peer-protocol.md`): its members, a downgrade, a
 * promotion, and a hash.
 */

import { LocalMetadata, withoutCertificate } from "@etcd-ts/grpc";
import type { Routes } from "@etcd-ts/http";
import { type Exchange, JSON_TYPE, only, onlyGet, respondWithError } from "@etcd-ts/http";
import { ERRORS, type Status } from "@etcd-ts/proto";
import {
  adminError,
  authorize,
  encodeMemberRecord,
  HashKvRead,
  hex,
  type MemberRecord,
  promoteMember,
  type ServedMember,
} from "@etcd-ts/server";
import type { PeerHttpParts } from "./endpoint-context.ts";

const BODY_BYTES_MAX = 64 * 1024;
const PROMOTE_ROOT = "/members/promote/";
const CLUSTER_ID = "X-Etcd-Cluster-Id";

export function addClusterEndpoints(routes: Routes, parts: PeerHttpParts): void {
  routes.add(
    "/members",
    onlyGet((exchange) => {
      setClusterIdHeader(exchange, parts);
      exchange.respond(200, [JSON_TYPE], encodeMembers(parts.handle.view.membership.list()));
    }),
  );
  routes.add(
    PROMOTE_ROOT,
    only("POST", (exchange, { path }) => {
      setClusterIdHeader(exchange, parts);
      promote(exchange, parts, path.slice(PROMOTE_ROOT.length));
    }),
  );
  routes.add(
    "/downgrade/enabled",
    onlyGet((exchange) => {
      setClusterIdHeader(exchange, parts);
      serveDowngrade(exchange, parts);
    }),
  );
  routes.add(
    "/members/hashkv",
    onlyGet((exchange) => serveHash(exchange, parts)),
  );
}

/** All responses except for status 405 contain the id of the cluster. */
export function setClusterIdHeader(exchange: Exchange, { clusterId }: PeerHttpParts): void {
  exchange.extraHeaders.push([CLUSTER_ID, hex(clusterId)]);
}

function encodeMembers(members: readonly MemberRecord[]): string {
  return `[${members.map(encodeMemberRecord).join(",")}]\n`;
}

/** Another member requests this for its client, and sends the client's token. */
function promote(exchange: Exchange, { handle }: PeerHttpParts, text: string): void {
  if (!/^\d{1,20}$/.test(text)) return respondWithError(exchange, 404, `member ${text} not found in cluster`);
  const onRejected = (error: Pick<Status, "message">) => {
    const [status, reason] = PROMOTION_ERRORS.get(error.message) ?? [];
    if (status === undefined) exchange.respond(500, [JSON_TYPE], '{"message":"Internal Server Error"}');
    else respondWithError(exchange, status, reason ?? error.message);
  };
  const token = exchange.header("authorization");
  const caller = {
    metadata: new LocalMetadata(token === undefined ? [] : ["token", token]),
    // The certificate belongs to the other member, not to the client.
    peer: withoutCertificate(exchange.peer),
    caller: "",
    finished: false,
    fail: (_code: number, message: string) => onRejected({ message }),
  };
  handle.submit((member) =>
    authorize(member, caller, "admin", () =>
      promoteMember(member, BigInt(text), {
        get gone() {
          return exchange.gone;
        },
        checkPermission: () => adminError(member, caller),
        onApplied: (members) => exchange.respond(200, [JSON_TYPE], encodeMembers(members)),
        onRejected,
      }),
    ),
  );
}

/** Maps an error's text for clients to the HTTP status, and to its text for peers if it differs. */
const PROMOTION_ERRORS = new Map<string, readonly [number, string?]>([
  [ERRORS.memberNotFound.message, [404, "membership: ID not found"]],
  [ERRORS.memberNotLearner.message, [412, "membership: can only promote a learner member"]],
  [ERRORS.learnerNotReady.message, [412]],
]);

function serveDowngrade(exchange: Exchange, { handle }: PeerHttpParts): void {
  handle.readBarrier().then(
    () =>
      exchange.respond(
        200,
        [["Content-Type", "text/plain"]],
        String(handle.view.membership.downgrade.enabled),
      ),
    (error: Error) => respondWithError(exchange, 500, `failed linearized read: ${error.message}`),
  );
}

function serveHash(exchange: Exchange, parts: PeerHttpParts): void {
  const queried = exchange.header("x-etcd-cluster-id");
  if (queried !== undefined && queried !== hex(parts.clusterId))
    return respondWithError(exchange, 412, "cluster ID mismatch");
  exchange.readBody(BODY_BYTES_MAX, (body) => {
    const revision = body === undefined ? undefined : revisionOf(body.toString());
    if (revision === undefined) return respondWithError(exchange, 400, "error unmarshalling request");
    parts.handle.submit((member) => hashAt(exchange, parts, member, revision));
  });
}

function revisionOf(json: string): number | undefined {
  try {
    const request: unknown = JSON.parse(json);
    if (typeof request !== "object" || request === null || Array.isArray(request)) return undefined;
    const { revision = 0 } = request as { readonly revision?: unknown };
    return Number.isSafeInteger(revision) ? (revision as number) : undefined;
  } catch {
    return undefined;
  }
}

function hashAt(exchange: Exchange, parts: PeerHttpParts, member: ServedMember, revision: number): void {
  member.read(
    new HashKvRead(member, revision, {
      isGone: () => exchange.gone,
      onEnd: (outcome) => {
        if (outcome.error !== undefined)
          return respondWithError(exchange, 400, withoutService(outcome.error.message));
        const { hash, hashRevision, compactRevision, currentRevision } = outcome.result;
        setClusterIdHeader(exchange, parts);
        const fields = {
          header: { revision: currentRevision },
          hash: hash || undefined,
          compact_revision: compactRevision || undefined,
          hash_revision: hashRevision || undefined,
        };
        exchange.respond(200, [JSON_TYPE], JSON.stringify(fields));
      },
    }),
  );
}

/** Between members, errors of the store have another prefix. */
function withoutService(text: string): string {
  return text.replace(/^etcdserver: mvcc: /, "mvcc: ");
}
