/**
 * The contents of a `.snap` file, with the given and with a correct checksum, and the membership in
 * it.
 */

import { asBuffer, crc32c, EMPTY_BYTES } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { EMPTY_CONF_STATE, encodeSnapshot, encodeVarint } from "@etcd-ts/proto";
import { decodeSnapFile, encodeSnapFile, SnapError } from "./snap-file.ts";
import { decodeV2Store, encodeV2Store, type V2Membership } from "./v2-store.ts";

const PATH = "/member/snap/0000000000000002-0000000000000009.snap";
const MEMBERSHIP: V2Membership = {
  members: [
    { id: 0xan, peerUrls: ["http://a:2380"], isLearner: false, name: "a", clientUrls: ["http://a:2379"] },
    { id: 0xbn, peerUrls: ["http://b:2380"], isLearner: true, name: "", clientUrls: [] },
  ],
  removed: [0x1n],
  version: "3.7.0",
};

export const target: FuzzTarget<V2Membership> = {
  *seeds() {
    const confState = { ...EMPTY_CONF_STATE, voters: [0xan], learners: [0xbn] };
    const snapshot = { data: encodeV2Store(MEMBERSHIP), metadata: { confState, index: 9, term: 2 } };
    yield encodeSnapFile(snapshot);
    yield encodeSnapshot(snapshot);
  },
  read(bytes) {
    return membershipIn(bytes) ?? membershipIn(withChecksum(bytes));
  },
  isDeep: ({ version, members }) => version !== MEMBERSHIP.version && members[0]?.name !== "a",
  words: ["Children", "raftAttributes", "attributes", "peerURLs", "isLearner", "true", "null"],
};

function membershipIn(bytes: Uint8Array): V2Membership | undefined {
  try {
    return decodeV2Store(decodeSnapFile(PATH, bytes).data ?? EMPTY_BYTES);
  } catch (error) {
    if (error instanceof SnapError || error instanceof SyntaxError) return undefined;
    // The reader rejects malformed input with a plain Error. A TypeError would be a bug.
    if (error instanceof Error && error.constructor === Error) return undefined;
    throw error;
  }
}

function withChecksum(data: Uint8Array): Uint8Array {
  const head = [0x08, ...encodeVarint(crc32c(data)), 0x12, ...encodeVarint(data.length)];
  return Buffer.concat([Uint8Array.from(head), asBuffer(data)]);
}
