/** The stages in which a crowd of connections can wait, and what each connection then sends. */

import { gzipSync } from "node:zlib";
import { grpcFrame, protobuf } from "@etcd-ts/harness";

/** What a port serves. `gateway` and `metrics` are served over HTTP/1. */
export type Service = "tcp" | "tls" | "http1" | "metrics" | "gateway" | "grpc";

/** The header fields with which a connection authenticates. Empty if it is anonymous. */
export type Credentials = Readonly<Record<string, string>>;

export interface Stage {
  readonly service: Service;
  /** What brings a connection into the stage, and what all connections then send at once. */
  bytes(credentials: Credentials): readonly [before: Buffer, burst: Buffer];
}

const [DATA, HEADERS, RESET, SETTINGS, PING] = [0, 1, 3, 4, 6];
const [END_STREAM, END_HEADERS] = [1, 4];
const NOTHING = Buffer.alloc(0);
const FILLER = "x".repeat(60_000);
const LOGIN = { name: "root", password: "wrong" };
const WATCH = { create_request: { key: "a2V5" } };
const TXN = {
  success: times(10, (i) => ({
    request_txn: { success: times(100, (j) => ({ request_put: { key: `${i}/${j}` } })) },
  })),
};

/** Stages of a handshake need a TLS client, and are in `crowds.ts`. */
export const STAGES: Readonly<Record<string, Stage>> = {
  silent: { service: "tcp", bytes: () => [NOTHING, NOTHING] },
  head: overHttp1("http1", (it) => head("GET /version", { ...it, x: FILLER }).slice(0, -4)),
  pipeline: overHttp1("http1", (it) => head("GET /version", it).repeat(200)),
  scrapes: overHttp1("metrics", (it) => head("GET /metrics", it).repeat(20)),
  probes: overHttp1("metrics", (it) => head("GET /health", it).repeat(200)),
  body: overHttp1("gateway", (it) => post("kv/put", it, `{"key":"${FILLER}"}`).slice(0, -4)),
  "json-logins": overHttp1("gateway", (it) =>
    post("auth/authenticate", it, JSON.stringify(LOGIN)).repeat(50),
  ),
  "json-watches": overHttp1("gateway", (it) => post("watch", it, JSON.stringify(WATCH).repeat(200))),
  "websocket-pings": overWebSocket(9, ""),
  "websocket-watches": overWebSocket(1, JSON.stringify(WATCH)),
  frames: overHttp2(() => times(500, (i) => (i > 0 ? frame(SETTINGS, 0, 0) : frame(PING, 0, 0, "12345678")))),
  headers: overHttp2((it) => [frame(HEADERS, 0, 3, fieldBlock("KV/Range", it, 500))]),
  resets: overHttp2((it) =>
    streams(100, (id) => [open(id, "Watch/Watch", it), frame(RESET, 0, id, Buffer.of(0, 0, 0, 8))]),
  ),
  logins: calls("Auth/Authenticate", 20, () => grpcFrame(encode("AuthenticateRequest", LOGIN))),
  reads: calls("KV/Range", 50, () => grpcFrame(encode("RangeRequest", { key: "key" }))),
  txns: calls("KV/Txn", 1, () => grpcFrame(encode("TxnRequest", TXN))),
  gzip: calls("KV/Range", 1, () =>
    grpcFrame(gzipSync(encode("RangeRequest", { key: Buffer.alloc(1_400_000) }))).fill(1, 0, 1),
  ),
};

function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}

// ---- HTTP/1 -------------------------------------------------------------------------------------

/** A first request presents the credentials. */
function overHttp1(service: Service, burst: (credentials: Credentials) => string): Stage {
  return { service, bytes: (it) => [Buffer.from(post("kv/range", it, "")), Buffer.from(burst(it))] };
}

function overWebSocket(opcode: number, text: string): Stage {
  const upgrade = {
    connection: "upgrade",
    upgrade: "websocket",
    "sec-websocket-version": "13",
    "sec-websocket-key": `${"A".repeat(22)}==`,
  };
  const message = Buffer.of(0x80 | opcode, 0x80 | text.length, 0, 0, 0, 0, ...Buffer.from(text));
  return {
    service: "gateway",
    bytes: ({ authorization }) => [
      Buffer.from(
        head("GET /v3/watch", { ...upgrade, ...(authorization && { cookie: `token=${authorization}` }) }),
      ),
      Buffer.concat(times(200, () => message)),
    ],
  };
}

function head(request: string, fields: Credentials): string {
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\r\n`);
  return `${request} HTTP/1.1\r\nhost: 127.0.0.1\r\n${lines.join("")}\r\n`;
}

function post(path: string, fields: Credentials, body: string): string {
  return head(`POST /v3/${path}`, { ...fields, "content-length": String(body.length) }) + body;
}

// ---- HTTP/2 -------------------------------------------------------------------------------------

/** Stream 1 presents the credentials. */
function overHttp2(
  burst: (credentials: Credentials) => Buffer[],
  before: (credentials: Credentials) => Buffer[] = () => [],
): Stage {
  const preface = [Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(SETTINGS, 0, 0)];
  return {
    service: "grpc",
    bytes: (it) => [
      Buffer.concat([...preface, open(1, "KV/Range", it), ...before(it)]),
      Buffer.concat(burst(it)),
    ],
  };
}

/** The calls are open before the burst, which has only their requests. */
function calls(method: string, count: number, message: () => Buffer): Stage {
  return overHttp2(
    () => streams(count, (id) => [frame(DATA, END_STREAM, id, message())]),
    (it) => streams(count, (id) => [open(id, method, it)]),
  );
}

function streams(count: number, frames: (id: number) => Buffer[]): Buffer[] {
  return times(count, (i) => frames(3 + 2 * i)).flat();
}

function open(id: number, method: string, credentials: Credentials): Buffer {
  return frame(HEADERS, END_HEADERS, id, fieldBlock(method, credentials, 0));
}

/** Literal fields, and `extra` more of them. Names and values are shorter than 127 bytes. */
function fieldBlock(method: string, credentials: Credentials, extra: number): Buffer {
  const fields = Object.entries({
    ":method": "POST",
    ":scheme": "http",
    ":path": `/etcdserverpb.${method}`,
    ":authority": "127.0.0.1",
    "content-type": "application/grpc",
    "grpc-encoding": "gzip",
    ...credentials,
    ...Object.fromEntries(times(extra, (i) => [`x-${i}`, "x".repeat(20)])),
  });
  const withLength = (text: string) => String.fromCharCode(text.length) + text;
  return Buffer.from(fields.map(([name, value]) => `\0${withLength(name)}${withLength(value)}`).join(""));
}

function frame(type: number, flags: number, id: number, payload: Buffer | string = NOTHING): Buffer {
  const header = Buffer.of(0, 0, 0, type, flags, 0, 0, 0, 0);
  header.writeUIntBE(payload.length, 0, 3);
  header.writeUInt32BE(id, 5);
  return Buffer.concat([header, Buffer.from(payload)]);
}

function encode(type: string, message: object): Buffer {
  return protobuf.encode(`etcdserverpb.${type}`, message);
}
