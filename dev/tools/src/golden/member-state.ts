/** What all golden cases need to know about a member: its ID, and whether it is ready. */

import { createHash } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";

const TIMEOUT_MS = 3000;

/** A bootstrapped member's ID depends on the cluster token, and an added member's on the time. */
export function memberId(peerUrls: readonly string[], tokenOrUnixSeconds: string | number): bigint {
  return hashToId(peerUrls.toSorted().join("") + tokenOrUnixSeconds);
}

export function hashToId(data: string | Buffer): bigint {
  return createHash("sha1").update(data).digest().readBigUInt64BE(0);
}

/**
 * A server decides on the version of its cluster a moment after the start, and brings its storage
 * to that version up to 5 s later. Only 3.7 reports the latter.
 */
export function isSettled(version: { etcdcluster?: string; storage?: string } | undefined): boolean {
  const minor = (text: string | undefined) => /^\d+\.\d+/.exec(text ?? "")?.[0];
  const cluster = minor(version?.etcdcluster);
  return cluster !== undefined && (version!.storage === undefined || minor(version!.storage) === cluster);
}

/** Like `maybeFetchText`, for a JSON object. */
export async function maybeFetchJson(
  url: string,
  body?: object,
): Promise<Record<string, string> | undefined> {
  const text = await maybeFetchText(url, body);
  try {
    return JSON.parse(text ?? "");
  } catch {
    return undefined;
  }
}

/**
 * Sends a GET, or a POST if there is a body, and accepts any certificate. Resolves to undefined
 * unless the status is 200. The connection is not kept, because a case could observe it.
 */
export async function maybeFetchText(url: string, body?: object): Promise<string | undefined> {
  const { request } = url.startsWith("https") ? https : http;
  const method = body === undefined ? "GET" : "POST";
  const options = {
    method,
    agent: false,
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  try {
    // A failure after the header also rejects the reading of the body.
    const sent = request(url, options).on("error", () => {});
    const [response] = await once(sent.end(body && JSON.stringify(body)), "response");
    const text = Buffer.concat(await response.toArray()).toString();
    return response.statusCode === 200 ? text : undefined;
  } catch {
    return undefined;
  }
}
