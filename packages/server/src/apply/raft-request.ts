/**
 * The content of a normal entry: the field of `InternalRaftRequest` that is set, and the decoded
 * request in it.
 */

import {
  createClusterMemberAttrSetRequest,
  createClusterVersionSetRequest,
  createMembershipAttributes,
  decodeInternalRaftRequest,
  decodeReplicated,
  decodeV2Request,
  ProtoError,
  type RaftCommand,
  RaftRequestField,
  raftRequestBodyCodecs,
  V2_REQUEST_FIELD,
  type V2Request,
} from "@etcd-ts/proto";
import { parseGoJson } from "../membership/go-json.ts";

export type RaftRequest = RaftCommand & {
  /**
   * The user who made the request, and the revision of the auth store at which the user's
   * permissions were checked. Empty and 0 if auth was off.
   */
  readonly username?: string;
  readonly authRevision?: number;
};

type Fields = typeof RaftRequestField;

/**
 * Requests that manage the cluster, and to which neither the quota nor alarms apply. A switch over
 * requests checks its default against this type, so that a new kind must be classified to compile.
 */
export type ControlField = Fields[
  | "alarm"
  | "leaseCheckpoint"
  | Extract<keyof Fields, `${"auth" | "cluster" | "downgrade"}${string}`>];

/** A request as it is stored in the log. */
export type LoggedRequest = RaftRequest & {
  /** The two words of the id by which the proposer finds its request again. */
  readonly idLo: number;
  readonly idHi: number;
};

/** No release could have written this entry: the log is damaged, or from a newer release. */
export class MalformedEntryError extends Error {
  override readonly name = "MalformedEntryError";
}

export function decodeRaftRequest(data: Uint8Array, index: number): LoggedRequest {
  try {
    // Every entry from another member is decoded here. A spread object would cost more than the
    // decoding.
    const { idLo, idHi, username, authRevision, field, body } = decodeInternalRaftRequest(data);
    if (field === V2_REQUEST_FIELD)
      return { idLo, idHi, username, authRevision, ...mustTranslate(body, index) };
    const codec = raftRequestBodyCodecs.get(field);
    const request = codec && decodeReplicated(codec, body);
    // The field chose the codec. An unknown field has no request, and fails `canApply`.
    return { idLo, idHi, username, authRevision, field, request } as LoggedRequest;
  } catch (cause) {
    if (!(cause instanceof ProtoError)) throw cause;
    throw new MalformedEntryError(
      `the entry at index ${index} of the log is not a request: ${cause.message}`,
      { cause },
    );
  }
}

/**
 * Whether the entry is a request of the v2 API. Both of its forms begin with the id. An
 * `InternalRaftRequest` does not, so the first byte settles most cases.
 */
export function isV2Request(data: Uint8Array): boolean {
  return data[0] === TAG_ID && decodeInternalRaftRequest(data).field === V2_REQUEST_FIELD;
}

const TAG_ID = 0x08;

/** The request, if a client of the v2 API has made it. No release after 3.5 applies it. */
export function v2UserRequest(data: Uint8Array): V2Request | undefined {
  if (!isV2Request(data)) return undefined;
  const request = decodeV2Request(decodeInternalRaftRequest(data).body);
  return translateV2Request(request) === undefined ? request : undefined;
}

function mustTranslate(body: Uint8Array, index: number): RaftRequest {
  const request = decodeV2Request(body);
  const translated = translateV2Request(request);
  if (translated !== undefined) return translated;
  throw new MalformedEntryError(
    `the entry at index ${index} of the log is a request of the v2 API (${request.method} ${request.path}), which no release ` +
      "after 3.5 applies: stop the v2 clients, and start this member once under 3.5 or the release that wrote the entry, " +
      "with --snapshot-count=1",
  );
}

// Translates requests of the v2 API, which logs of 3.4 and 3.5 contain (`formats.md`).
// The members themselves make two kinds: a member publishes its attributes, and the leader
// sets the cluster version. Each becomes the request that replaced it later.
//
//     PUT /0/members/<id hex>/attributes   {"name":…,"clientURLs":[…]}
//     PUT /0/version                       3.5.0

const ATTRIBUTES_PATH = /^\/0\/members\/([0-9a-f]{1,16})\/attributes$/;
const VERSION_PATH = "/0/version";

/** Returns undefined for the requests of clients. */
function translateV2Request({ method, path, val }: V2Request): RaftRequest | undefined {
  if (method !== "PUT") return undefined;
  if (path === VERSION_PATH) {
    return {
      field: RaftRequestField.clusterVersionSet,
      request: createClusterVersionSetRequest({ ver: val }),
    };
  }
  const id = ATTRIBUTES_PATH.exec(path)?.[1];
  const attributes = id === undefined ? undefined : attributesOf(val);
  if (attributes === undefined) return undefined;
  const memberAttributes = createMembershipAttributes(attributes);
  return {
    field: RaftRequestField.clusterMemberAttrSet,
    request: createClusterMemberAttrSetRequest({ memberId: BigInt(`0x${id}`), memberAttributes }),
  };
}

function attributesOf(text: string): { name: string; clientUrls: string[] } | undefined {
  try {
    const { name, clientURLs } = parseGoJson(text) as Readonly<Record<string, unknown>>;
    return {
      name: typeof name === "string" ? name : "",
      clientUrls: Array.isArray(clientURLs) ? clientURLs.filter((url) => typeof url === "string") : [],
    };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return undefined;
    throw error;
  }
}
