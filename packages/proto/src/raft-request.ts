/**
 * `etcdserverpb.InternalRaftRequest`, the content of every normal raft entry. The codec is written
 * by hand, so that the body can stay encoded.
 *
 *     InternalRaftRequest := body (field 3 .. 11), header (100) | header, body (field 1000 ..)
 *     header              := { ID 1, username 2, auth_revision 3 }
 *
 * Fields are written in the order of their numbers, as in upstream etcd, whose size limit counts
 * these bytes. They are read in any order.
 */

import { assert, EMPTY_BYTES } from "@etcd-ts/base";
import { decodeV2Request } from "./gen/etcdserver.ts";
import { raftRequestBodyCodecs } from "./gen/raft-request-bodies.ts";
import { hasEscapedBytes, losslessBytes } from "./wire/lossless-string.ts";
import { ProtoError } from "./wire/proto-error.ts";
import { openReader, type Reader } from "./wire/reader.ts";
import { uint64FromWords } from "./wire/words.ts";
import {
  sizeOfLengthAnd,
  sizeOfString,
  sizeOfVarint,
  sizeOfWords,
  writeBytes,
  writeString,
  writeVarint,
  writeWords,
} from "./wire/writer.ts";

/**
 * Logs of 3.4 and 3.5 keep requests of the v2 API here. Their entries can also be a bare request
 * without this envelope. In both cases the body is an encoded {@link V2Request}.
 */
export const V2_REQUEST_FIELD = 2;

const TAG_LEGACY_ID = 8;
const TAG_V2 = V2_REQUEST_FIELD * 8 + 2;
const HEADER_FIELD = 100;
const TAG_HEADER = HEADER_FIELD * 8 + 2;
const TAG_HEADER_ID = 8;
const TAG_HEADER_USERNAME = 18;
const TAG_HEADER_AUTH_REVISION = 24;

export interface InternalRaftRequest {
  /**
   * The two words (signed) of the request id, which is unique among the running requests of the
   * cluster.
   */
  idLo: number;
  idHi: number;
  /** The user who made the request, as a `losslessString`. Empty if auth is off. */
  username: string;
  /** Revision of the auth store at which the user's permissions were checked. 0 if auth is off. */
  authRevision: number;
  /** Number of the field with the body, a {@link RaftRequestField}. 0 if there is none. */
  field: number;
  /** Encoded. `field` determines its type: see `raftRequestBodyCodecs`. */
  body: Uint8Array;
}

/** A body that is encoded directly into its entry. `length`: its encoded size. */
export interface UnencodedBody {
  readonly length: number;
  readonly message: unknown;
}

export interface OutgoingRaftRequest extends Omit<InternalRaftRequest, "body"> {
  body: Uint8Array | UnencodedBody;
}

export function createInternalRaftRequest(partial?: Partial<InternalRaftRequest>): InternalRaftRequest {
  const request = { idLo: 0, idHi: 0, username: "", authRevision: 0, field: 0, body: EMPTY_BYTES };
  return partial === undefined ? request : Object.assign(request, partial);
}

export function requestId(request: InternalRaftRequest): bigint {
  return uint64FromWords(request.idLo, request.idHi);
}

export function sizeOfInternalRaftRequest(request: OutgoingRaftRequest): number {
  const headerSize = sizeOfTag(HEADER_FIELD) + sizeOfLengthAnd(sizeOfHeader(request));
  if (request.field === 0) return headerSize;
  return headerSize + sizeOfTag(request.field) + sizeOfLengthAnd(request.body.length);
}

export function writeInternalRaftRequest(request: OutgoingRaftRequest, buf: Uint8Array, pos: number): number {
  const bodyFirst = request.field !== 0 && request.field < HEADER_FIELD;
  if (bodyFirst) pos = writeBody(request, buf, pos);
  pos = writeHeader(request, buf, pos);
  if (request.field > HEADER_FIELD) pos = writeBody(request, buf, pos);
  return pos;
}

export function encodeInternalRaftRequest(request: InternalRaftRequest): Uint8Array {
  const buf = Buffer.allocUnsafe(sizeOfInternalRaftRequest(request));
  assert(writeInternalRaftRequest(request, buf, 0) === buf.length, "a request is as long as its size says");
  return buf;
}

/**
 * The body stays encoded. Whoever applies the entry decodes it; the leader already has it decoded.
 */
export function decodeInternalRaftRequest(buf: Uint8Array, start = 0, end = buf.length): InternalRaftRequest {
  const request = createInternalRaftRequest();
  const legacy = readRequest(openReader(buf, start, end), request);
  if (legacy !== undefined) becomeV2(request, legacy, buf.subarray(start, end));
  return request;
}

/** Returns the content of the v2 field, if there is one. */
function readRequest(reader: Reader, request: InternalRaftRequest): Uint8Array | undefined {
  let legacy: Uint8Array | undefined;
  let legacyIdLo = 0;
  let legacyIdHi = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === TAG_HEADER) {
      const outer = reader.enter();
      readHeader(reader, request);
      reader.leave(outer);
    } else if (tag === TAG_LEGACY_ID) {
      reader.varint();
      legacyIdLo = reader.lo;
      legacyIdHi = reader.hi;
    } else if (tag === TAG_V2) {
      legacy = reader.encoded(legacy);
    } else if ((tag & 7) === 2 && raftRequestBodyCodecs.has(tag >>> 3)) {
      readBody(reader, tag >>> 3, request);
    } else {
      reader.skip(tag);
    }
  }
  if ((legacyIdLo | legacyIdHi) !== 0) {
    request.idLo = legacyIdLo;
    request.idHi = legacyIdHi;
  }
  return legacy;
}

function readHeader(reader: Reader, request: InternalRaftRequest): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case TAG_HEADER_ID:
        reader.varint();
        request.idLo = reader.lo;
        request.idHi = reader.hi;
        break;
      case TAG_HEADER_USERNAME:
        request.username = reader.losslessString();
        break;
      case TAG_HEADER_AUTH_REVISION:
        request.authRevision = reader.uint64();
        break;
      default:
        reader.skip(tag);
    }
  }
}

/**
 * Nobody writes two bodies. If it happens, every member must choose the same one: that with the
 * lower number.
 */
function readBody(reader: Reader, field: number, request: InternalRaftRequest): void {
  const body = reader.encoded(field === request.field ? request.body : undefined);
  if (request.field !== 0 && request.field < field) return;
  request.field = field;
  request.body = body;
}

/**
 * In a bare v2 request, field 2 is the method, a word that is not a valid message. This
 * distinguishes the two forms. Bytes that are neither are rejected.
 */
function becomeV2(request: InternalRaftRequest, content: Uint8Array, whole: Uint8Array): void {
  const isBare = !isV2Request(content);
  if (isBare) decodeV2Request(whole);
  request.field = V2_REQUEST_FIELD;
  request.body = isBare ? whole : content;
}

function isV2Request(bytes: Uint8Array): boolean {
  try {
    decodeV2Request(bytes);
    return true;
  } catch (error) {
    if (error instanceof ProtoError) return false;
    throw error;
  }
}

function writeBody(request: OutgoingRaftRequest, buf: Uint8Array, pos: number): number {
  pos = writeVarint(buf, pos, request.field * 8 + 2);
  pos = writeVarint(buf, pos, request.body.length);
  const { body, field } = request;
  const end = pos + body.length;
  if (body instanceof Uint8Array) buf.set(body, pos);
  else
    assert(raftRequestBodyCodecs.get(field)!.write(body.message, buf, pos) === end, "a body keeps its size");
  return end;
}

function sizeOfHeader({ idLo, idHi, username, authRevision }: OutgoingRaftRequest): number {
  let size = 0;
  if ((idLo | idHi) !== 0) size += 1 + sizeOfWords(idLo, idHi);
  if (username !== "")
    size += 1 + (hasEscapedBytes(username) ? sizeOfLengthAnd(username.length) : sizeOfString(username));
  if (authRevision !== 0) size += 1 + sizeOfVarint(authRevision);
  return size;
}

function writeHeader(request: OutgoingRaftRequest, buf: Uint8Array, pos: number): number {
  pos = writeVarint(buf, pos, TAG_HEADER);
  pos = writeVarint(buf, pos, sizeOfHeader(request));
  if ((request.idLo | request.idHi) !== 0) {
    buf[pos++] = TAG_HEADER_ID;
    pos = writeWords(buf, pos, request.idLo, request.idHi);
  }
  if (request.username !== "") {
    buf[pos++] = TAG_HEADER_USERNAME;
    pos = hasEscapedBytes(request.username)
      ? writeBytes(buf, pos, losslessBytes(request.username))
      : writeString(buf, pos, request.username);
  }
  if (request.authRevision !== 0) {
    buf[pos++] = TAG_HEADER_AUTH_REVISION;
    pos = writeVarint(buf, pos, request.authRevision);
  }
  return pos;
}

function sizeOfTag(field: number): number {
  return sizeOfVarint(field * 8);
}
