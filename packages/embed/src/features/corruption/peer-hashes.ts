/** Requests the key-value hashes of the other members (`peer-protocol.md`). */

import { HERE, type Logger } from "@etcd-ts/base";
import type { HashOutcome } from "@etcd-ts/mvcc";
import type { HttpResult, PeerClient } from "@etcd-ts/peer";
import { ERRORS } from "@etcd-ts/proto";
import { hex, type MemberRecord, type MemberView } from "@etcd-ts/server";

const PATH = "/members/hashkv";

type HashResponse =
  | { readonly result: Omit<HashOutcome, "hashRevision">; readonly error?: undefined }
  | { readonly result?: undefined; readonly error: string };

/** A peer's hash, or the error of its last URL. */
export type PeerHash = Pick<MemberRecord, "id" | "peerUrls"> & HashResponse;

/** The errors that a peer reports by status and body. */
const KNOWN_ERRORS = new Map([
  ["400 mvcc: required revision has been compacted", ERRORS.compacted.message],
  ["400 mvcc: required revision is a future revision", ERRORS.futureRev.message],
  ["412 cluster ID mismatch", ERRORS.clusterIdMismatch.message],
]);

/**
 * Requests the hash at `revision` from the other `members` concurrently. Each URL of a
 * peer gets `timeoutMs`. Failures are logged; the promise never rejects.
 */
export function fetchPeerHashes(
  client: PeerClient,
  member: Pick<MemberView, "id">,
  members: readonly MemberRecord[],
  revision: number,
  timeoutMs: number,
  logger: Logger,
): Promise<PeerHash[]> {
  const body = Buffer.from(JSON.stringify({ revision }));
  // Node does not frame the body of a GET request by itself.
  const headers = { "Content-Type": "application/json", "Content-Length": String(body.length) };
  const request = { method: "GET", path: PATH, headers, body, timeoutMs } as const;
  const peers = members.filter(({ id, peerUrls }) => id !== member.id && peerUrls.length > 0);
  return Promise.all(
    peers.map(async ({ id, peerUrls }) => {
      let error = "";
      for (const url of peerUrls) {
        const response = decodeResponse(url, await client.request(url, request));
        if (response.result !== undefined) return { id, peerUrls, ...response };
        error = response.error;
        logger.warn(HERE, "failed hash kv request", {
          "local-member-id": hex(member.id),
          "requested-revision": revision,
          "remote-peer-endpoint": url,
          error,
        });
      }
      return { id, peerUrls, error };
    }),
  );
}

function decodeResponse(url: string, response: HttpResult): HashResponse {
  if (!response.ok) return { error: `Get "${url}${PATH}": ${response.reason}` };
  const text = response.body.toString("utf8", 0, 1024).trim();
  const result = response.status === 200 ? decodeHash(text) : undefined;
  if (result !== undefined) return { result };
  return { error: KNOWN_ERRORS.get(`${response.status} ${text}`) ?? `unknown error: ${text}` };
}

/** Fields with the value 0 are omitted. Any other JSON must not be mistaken for a hash of 0. */
function decodeHash(json: string): HashResponse["result"] {
  try {
    const { header, hash = 0, compact_revision: compactRevision = 0 } = JSON.parse(json);
    const result = { hash, compactRevision, currentRevision: header.revision };
    return Object.values(result).every(Number.isSafeInteger) ? result : undefined;
  } catch {
    return undefined;
  }
}
