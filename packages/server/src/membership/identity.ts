/**
 * Ids of members and clusters (`peer-protocol.md`): the first eight bytes, big-endian, of a
 * SHA-1. Because they are computed, members with the same flags agree on them without
 * communication. Permanent: ids are on disk and in messages.
 */

import { createHash } from "node:crypto";

/**
 * For an initial member, `token` is the cluster token. For a member that is added later, `token` is
 * empty and `addedAtSeconds` is the Unix time of its addition.
 */
export function computeMemberId(peerUrls: readonly string[], token: string, addedAtSeconds?: number): bigint {
  const hash = createHash("sha1");
  hash.update([...peerUrls].sort().join(""));
  hash.update(token);
  if (addedAtSeconds !== undefined) hash.update(String(addedAtSeconds));
  return hash.digest().readBigUInt64BE(0);
}

export function computeClusterId(memberIds: readonly bigint[]): bigint {
  const hash = createHash("sha1");
  for (const id of [...memberIds].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))) {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(id);
    hash.update(bytes);
  }
  return hash.digest().readBigUInt64BE(0);
}
