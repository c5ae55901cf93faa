/** Generated from proto/usage.proto by `npm run generate -w @etcd-ts/proto`: change that, not this. */

import { allocateBytes, assert, EMPTY_BYTES } from "@etcd-ts/base";
import { type Codec, defineCodec } from "../codec.ts";
import { openReader, type Reader } from "../wire/reader.ts";
import { sizeOfBytes, sizeOfLengthAnd, sizeOfString, sizeOfVarint, writeBytes, writeString, writeVarint } from "../wire/writer.ts";
import { type ResponseHeader, createResponseHeader, readResponseHeader, sizeOfResponseHeader, writeResponseHeader } from "./rpc.ts";

export interface PrefixesRequest {
  /** Only keys with this prefix are counted. */
  prefix: Uint8Array;
  /** Keys are grouped by this many path segments after the prefix. 0 = each key alone. */
  depth: number;
  /** The number of groups to return, from 1 to 1000. */
  limit: number;
}

export function createPrefixesRequest(partial?: Partial<PrefixesRequest>): PrefixesRequest {
  const message: PrefixesRequest = {
    prefix: EMPTY_BYTES,
    depth: 0,
    limit: 0,
  };
  return partial === undefined ? message : Object.assign(message, partial);
}

export function decodePrefixesRequest(buf: Uint8Array, start = 0, end = buf.length): PrefixesRequest {
  const message = createPrefixesRequest();
  readPrefixesRequest(openReader(buf, start, end), message);
  return message;
}

/** Merges what the reader holds, up to its end, into `message`. */
export function readPrefixesRequest(reader: Reader, message: PrefixesRequest): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        message.prefix = reader.bytes();
        break;
      case 16:
        message.depth = reader.uint32();
        break;
      case 24:
        message.limit = reader.uint32();
        break;
      default:
        reader.skip(tag);
    }
  }
}

export function sizeOfPrefixesRequest(message: PrefixesRequest): number {
  let size = 0;
  if (message.prefix.length !== 0) {
    size += 1 + sizeOfBytes(message.prefix);
  }
  if (message.depth !== 0) {
    size += 1 + sizeOfVarint(message.depth);
  }
  if (message.limit !== 0) {
    size += 1 + sizeOfVarint(message.limit);
  }
  return size;
}

export function writePrefixesRequest(message: PrefixesRequest, buf: Uint8Array, pos: number): number {
  if (message.prefix.length !== 0) {
    buf[pos++] = 10;
    pos = writeBytes(buf, pos, message.prefix);
  }
  if (message.depth !== 0) {
    buf[pos++] = 16;
    pos = writeVarint(buf, pos, message.depth);
  }
  if (message.limit !== 0) {
    buf[pos++] = 24;
    pos = writeVarint(buf, pos, message.limit);
  }
  return pos;
}

export function encodePrefixesRequest(message: PrefixesRequest): Uint8Array {
  const buf = allocateBytes(sizeOfPrefixesRequest(message));
  assert(writePrefixesRequest(message, buf, 0) === buf.length, "a message is as long as its size says");
  return buf;
}

export const PrefixesRequestCodec: Codec<PrefixesRequest> = /* @__PURE__ */ defineCodec("etcdtspb.PrefixesRequest", createPrefixesRequest, readPrefixesRequest, sizeOfPrefixesRequest, writePrefixesRequest);

export interface PrefixUsage {
  prefix: Uint8Array;
  keys: number;
  /** The encoded size of the current key-values. */
  liveBytes: number;
  /** Superseded key-values and tombstones, which a compaction can remove. */
  historyRevisions: number;
  historyBytes: number;
}

export function createPrefixUsage(partial?: Partial<PrefixUsage>): PrefixUsage {
  const message: PrefixUsage = {
    prefix: EMPTY_BYTES,
    keys: 0,
    liveBytes: 0,
    historyRevisions: 0,
    historyBytes: 0,
  };
  return partial === undefined ? message : Object.assign(message, partial);
}

export function decodePrefixUsage(buf: Uint8Array, start = 0, end = buf.length): PrefixUsage {
  const message = createPrefixUsage();
  readPrefixUsage(openReader(buf, start, end), message);
  return message;
}

/** Merges what the reader holds, up to its end, into `message`. */
export function readPrefixUsage(reader: Reader, message: PrefixUsage): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        message.prefix = reader.bytes();
        break;
      case 16:
        message.keys = reader.int64();
        break;
      case 24:
        message.liveBytes = reader.int64();
        break;
      case 32:
        message.historyRevisions = reader.int64();
        break;
      case 40:
        message.historyBytes = reader.int64();
        break;
      default:
        reader.skip(tag);
    }
  }
}

export function sizeOfPrefixUsage(message: PrefixUsage): number {
  let size = 0;
  if (message.prefix.length !== 0) {
    size += 1 + sizeOfBytes(message.prefix);
  }
  if (message.keys !== 0) {
    size += 1 + sizeOfVarint(message.keys);
  }
  if (message.liveBytes !== 0) {
    size += 1 + sizeOfVarint(message.liveBytes);
  }
  if (message.historyRevisions !== 0) {
    size += 1 + sizeOfVarint(message.historyRevisions);
  }
  if (message.historyBytes !== 0) {
    size += 1 + sizeOfVarint(message.historyBytes);
  }
  return size;
}

export function writePrefixUsage(message: PrefixUsage, buf: Uint8Array, pos: number): number {
  if (message.prefix.length !== 0) {
    buf[pos++] = 10;
    pos = writeBytes(buf, pos, message.prefix);
  }
  if (message.keys !== 0) {
    buf[pos++] = 16;
    pos = writeVarint(buf, pos, message.keys);
  }
  if (message.liveBytes !== 0) {
    buf[pos++] = 24;
    pos = writeVarint(buf, pos, message.liveBytes);
  }
  if (message.historyRevisions !== 0) {
    buf[pos++] = 32;
    pos = writeVarint(buf, pos, message.historyRevisions);
  }
  if (message.historyBytes !== 0) {
    buf[pos++] = 40;
    pos = writeVarint(buf, pos, message.historyBytes);
  }
  return pos;
}

export function encodePrefixUsage(message: PrefixUsage): Uint8Array {
  const buf = allocateBytes(sizeOfPrefixUsage(message));
  assert(writePrefixUsage(message, buf, 0) === buf.length, "a message is as long as its size says");
  return buf;
}

export const PrefixUsageCodec: Codec<PrefixUsage> = /* @__PURE__ */ defineCodec("etcdtspb.PrefixUsage", createPrefixUsage, readPrefixUsage, sizeOfPrefixUsage, writePrefixUsage);

export interface PrefixesResponse {
  header: ResponseHeader | undefined;
  /** Largest first, by the sum of live and history bytes. */
  prefixes: PrefixUsage[];
  /** Exact, and includes the groups that are not returned. */
  total: PrefixUsage | undefined;
  /** There were too many groups to track. The numbers in `prefixes` are lower bounds. */
  approximate: boolean;
}

export function createPrefixesResponse(partial?: Partial<PrefixesResponse>): PrefixesResponse {
  const message: PrefixesResponse = {
    header: undefined,
    prefixes: [],
    total: undefined,
    approximate: false,
  };
  return partial === undefined ? message : Object.assign(message, partial);
}

export function decodePrefixesResponse(buf: Uint8Array, start = 0, end = buf.length): PrefixesResponse {
  const message = createPrefixesResponse();
  readPrefixesResponse(openReader(buf, start, end), message);
  return message;
}

/** Merges what the reader holds, up to its end, into `message`. */
export function readPrefixesResponse(reader: Reader, message: PrefixesResponse): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        message.header = reader.nested(message.header ?? createResponseHeader(), readResponseHeader);
        break;
      case 18:
        message.prefixes.push(reader.nested(createPrefixUsage(), readPrefixUsage));
        break;
      case 26:
        message.total = reader.nested(message.total ?? createPrefixUsage(), readPrefixUsage);
        break;
      case 32:
        message.approximate = reader.bool();
        break;
      default:
        reader.skip(tag);
    }
  }
}

export function sizeOfPrefixesResponse(message: PrefixesResponse): number {
  let size = 0;
  if (message.header !== undefined) {
    size += 1 + sizeOfLengthAnd(sizeOfResponseHeader(message.header));
  }
  for (const item of message.prefixes) {
    size += 1 + sizeOfLengthAnd(sizeOfPrefixUsage(item));
  }
  if (message.total !== undefined) {
    size += 1 + sizeOfLengthAnd(sizeOfPrefixUsage(message.total));
  }
  if (message.approximate) {
    size += 1 + 1;
  }
  return size;
}

export function writePrefixesResponse(message: PrefixesResponse, buf: Uint8Array, pos: number): number {
  if (message.header !== undefined) {
    buf[pos++] = 10;
    pos = writeVarint(buf, pos, sizeOfResponseHeader(message.header));
    pos = writeResponseHeader(message.header, buf, pos);
  }
  for (const item of message.prefixes) {
    buf[pos++] = 18;
    pos = writeVarint(buf, pos, sizeOfPrefixUsage(item));
    pos = writePrefixUsage(item, buf, pos);
  }
  if (message.total !== undefined) {
    buf[pos++] = 26;
    pos = writeVarint(buf, pos, sizeOfPrefixUsage(message.total));
    pos = writePrefixUsage(message.total, buf, pos);
  }
  if (message.approximate) {
    buf[pos++] = 32;
    pos = writeVarint(buf, pos, message.approximate ? 1 : 0);
  }
  return pos;
}

export function encodePrefixesResponse(message: PrefixesResponse): Uint8Array {
  const buf = allocateBytes(sizeOfPrefixesResponse(message));
  assert(writePrefixesResponse(message, buf, 0) === buf.length, "a message is as long as its size says");
  return buf;
}

export const PrefixesResponseCodec: Codec<PrefixesResponse> = /* @__PURE__ */ defineCodec("etcdtspb.PrefixesResponse", createPrefixesResponse, readPrefixesResponse, sizeOfPrefixesResponse, writePrefixesResponse);

export interface ClientsRequest {
  /** How long to measure, from 1 to 60000. */
  durationMs: number;
  /** Distinguishes the connections of one host. */
  byConnection: boolean;
}

export function createClientsRequest(partial?: Partial<ClientsRequest>): ClientsRequest {
  const message: ClientsRequest = {
    durationMs: 0,
    byConnection: false,
  };
  return partial === undefined ? message : Object.assign(message, partial);
}

export function decodeClientsRequest(buf: Uint8Array, start = 0, end = buf.length): ClientsRequest {
  const message = createClientsRequest();
  readClientsRequest(openReader(buf, start, end), message);
  return message;
}

/** Merges what the reader holds, up to its end, into `message`. */
export function readClientsRequest(reader: Reader, message: ClientsRequest): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        message.durationMs = reader.uint32();
        break;
      case 16:
        message.byConnection = reader.bool();
        break;
      default:
        reader.skip(tag);
    }
  }
}

export function sizeOfClientsRequest(message: ClientsRequest): number {
  let size = 0;
  if (message.durationMs !== 0) {
    size += 1 + sizeOfVarint(message.durationMs);
  }
  if (message.byConnection) {
    size += 1 + 1;
  }
  return size;
}

export function writeClientsRequest(message: ClientsRequest, buf: Uint8Array, pos: number): number {
  if (message.durationMs !== 0) {
    buf[pos++] = 8;
    pos = writeVarint(buf, pos, message.durationMs);
  }
  if (message.byConnection) {
    buf[pos++] = 16;
    pos = writeVarint(buf, pos, message.byConnection ? 1 : 0);
  }
  return pos;
}

export function encodeClientsRequest(message: ClientsRequest): Uint8Array {
  const buf = allocateBytes(sizeOfClientsRequest(message));
  assert(writeClientsRequest(message, buf, 0) === buf.length, "a message is as long as its size says");
  return buf;
}

export const ClientsRequestCodec: Codec<ClientsRequest> = /* @__PURE__ */ defineCodec("etcdtspb.ClientsRequest", createClientsRequest, readClientsRequest, sizeOfClientsRequest, writeClientsRequest);

export interface ClientUsage {
  /** Empty without authentication. */
  user: string;
  /** Empty for the sum of the clients that exceeded the limit of the table. */
  address: string;
  /** Request messages, including those on streams. */
  requests: number;
  receivedBytes: number;
  sentBytes: number;
  /** At the end of the measurement. */
  watchers: number;
  /** Watchers that wait because the client does not read its stream. */
  slowWatchers: number;
  /** The most frequently requested method. */
  method: string;
}

export function createClientUsage(partial?: Partial<ClientUsage>): ClientUsage {
  const message: ClientUsage = {
    user: "",
    address: "",
    requests: 0,
    receivedBytes: 0,
    sentBytes: 0,
    watchers: 0,
    slowWatchers: 0,
    method: "",
  };
  return partial === undefined ? message : Object.assign(message, partial);
}

export function decodeClientUsage(buf: Uint8Array, start = 0, end = buf.length): ClientUsage {
  const message = createClientUsage();
  readClientUsage(openReader(buf, start, end), message);
  return message;
}

/** Merges what the reader holds, up to its end, into `message`. */
export function readClientUsage(reader: Reader, message: ClientUsage): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        message.user = reader.string();
        break;
      case 18:
        message.address = reader.string();
        break;
      case 24:
        message.requests = reader.int64();
        break;
      case 32:
        message.receivedBytes = reader.int64();
        break;
      case 40:
        message.sentBytes = reader.int64();
        break;
      case 48:
        message.watchers = reader.int64();
        break;
      case 56:
        message.slowWatchers = reader.int64();
        break;
      case 66:
        message.method = reader.string();
        break;
      default:
        reader.skip(tag);
    }
  }
}

export function sizeOfClientUsage(message: ClientUsage): number {
  let size = 0;
  if (message.user !== "") {
    size += 1 + sizeOfString(message.user);
  }
  if (message.address !== "") {
    size += 1 + sizeOfString(message.address);
  }
  if (message.requests !== 0) {
    size += 1 + sizeOfVarint(message.requests);
  }
  if (message.receivedBytes !== 0) {
    size += 1 + sizeOfVarint(message.receivedBytes);
  }
  if (message.sentBytes !== 0) {
    size += 1 + sizeOfVarint(message.sentBytes);
  }
  if (message.watchers !== 0) {
    size += 1 + sizeOfVarint(message.watchers);
  }
  if (message.slowWatchers !== 0) {
    size += 1 + sizeOfVarint(message.slowWatchers);
  }
  if (message.method !== "") {
    size += 1 + sizeOfString(message.method);
  }
  return size;
}

export function writeClientUsage(message: ClientUsage, buf: Uint8Array, pos: number): number {
  if (message.user !== "") {
    buf[pos++] = 10;
    pos = writeString(buf, pos, message.user);
  }
  if (message.address !== "") {
    buf[pos++] = 18;
    pos = writeString(buf, pos, message.address);
  }
  if (message.requests !== 0) {
    buf[pos++] = 24;
    pos = writeVarint(buf, pos, message.requests);
  }
  if (message.receivedBytes !== 0) {
    buf[pos++] = 32;
    pos = writeVarint(buf, pos, message.receivedBytes);
  }
  if (message.sentBytes !== 0) {
    buf[pos++] = 40;
    pos = writeVarint(buf, pos, message.sentBytes);
  }
  if (message.watchers !== 0) {
    buf[pos++] = 48;
    pos = writeVarint(buf, pos, message.watchers);
  }
  if (message.slowWatchers !== 0) {
    buf[pos++] = 56;
    pos = writeVarint(buf, pos, message.slowWatchers);
  }
  if (message.method !== "") {
    buf[pos++] = 66;
    pos = writeString(buf, pos, message.method);
  }
  return pos;
}

export function encodeClientUsage(message: ClientUsage): Uint8Array {
  const buf = allocateBytes(sizeOfClientUsage(message));
  assert(writeClientUsage(message, buf, 0) === buf.length, "a message is as long as its size says");
  return buf;
}

export const ClientUsageCodec: Codec<ClientUsage> = /* @__PURE__ */ defineCodec("etcdtspb.ClientUsage", createClientUsage, readClientUsage, sizeOfClientUsage, writeClientUsage);

export interface ClientsResponse {
  header: ResponseHeader | undefined;
  clients: ClientUsage[];
  /** The measured duration. */
  durationMs: number;
}

export function createClientsResponse(partial?: Partial<ClientsResponse>): ClientsResponse {
  const message: ClientsResponse = {
    header: undefined,
    clients: [],
    durationMs: 0,
  };
  return partial === undefined ? message : Object.assign(message, partial);
}

export function decodeClientsResponse(buf: Uint8Array, start = 0, end = buf.length): ClientsResponse {
  const message = createClientsResponse();
  readClientsResponse(openReader(buf, start, end), message);
  return message;
}

/** Merges what the reader holds, up to its end, into `message`. */
export function readClientsResponse(reader: Reader, message: ClientsResponse): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        message.header = reader.nested(message.header ?? createResponseHeader(), readResponseHeader);
        break;
      case 18:
        message.clients.push(reader.nested(createClientUsage(), readClientUsage));
        break;
      case 24:
        message.durationMs = reader.uint32();
        break;
      default:
        reader.skip(tag);
    }
  }
}

export function sizeOfClientsResponse(message: ClientsResponse): number {
  let size = 0;
  if (message.header !== undefined) {
    size += 1 + sizeOfLengthAnd(sizeOfResponseHeader(message.header));
  }
  for (const item of message.clients) {
    size += 1 + sizeOfLengthAnd(sizeOfClientUsage(item));
  }
  if (message.durationMs !== 0) {
    size += 1 + sizeOfVarint(message.durationMs);
  }
  return size;
}

export function writeClientsResponse(message: ClientsResponse, buf: Uint8Array, pos: number): number {
  if (message.header !== undefined) {
    buf[pos++] = 10;
    pos = writeVarint(buf, pos, sizeOfResponseHeader(message.header));
    pos = writeResponseHeader(message.header, buf, pos);
  }
  for (const item of message.clients) {
    buf[pos++] = 18;
    pos = writeVarint(buf, pos, sizeOfClientUsage(item));
    pos = writeClientUsage(item, buf, pos);
  }
  if (message.durationMs !== 0) {
    buf[pos++] = 24;
    pos = writeVarint(buf, pos, message.durationMs);
  }
  return pos;
}

export function encodeClientsResponse(message: ClientsResponse): Uint8Array {
  const buf = allocateBytes(sizeOfClientsResponse(message));
  assert(writeClientsResponse(message, buf, 0) === buf.length, "a message is as long as its size says");
  return buf;
}

export const ClientsResponseCodec: Codec<ClientsResponse> = /* @__PURE__ */ defineCodec("etcdtspb.ClientsResponse", createClientsResponse, readClientsResponse, sizeOfClientsResponse, writeClientsResponse);
