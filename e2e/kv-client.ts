/**
 * A gRPC client of the KV service that makes load for tests. It uses Node's own HTTP/2, so it is
 * independent of this project's engine. It never retries, so each result is one response of the
 * server.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";
import {
  createPutRequest,
  createRangeRequest,
  decodeKeyValue,
  decodePutResponse,
  decodeRangeResponse,
  encodePutRequest,
  encodeRangeRequest,
  type KeyValue,
  type RangeRequest,
} from "@etcd-ts/proto";

export interface Read {
  readonly revision: number;
  readonly keyValues: readonly KeyValue[];
}

export class KvClient {
  private readonly session: ClientHttp2Session;

  constructor(url: string) {
    // Members of tests generate their own certificates.
    this.session = connect(url, { rejectUnauthorized: false });
    // A killed server ends the session with an error. The running calls report it.
    this.session.on("error", () => undefined);
  }

  /** Returns the revision of the put. Undefined if there was no response, or if it was rejected. */
  async put(key: string, value: string): Promise<number | undefined> {
    const request = encodePutRequest(createPutRequest({ key: Buffer.from(key), value: Buffer.from(value) }));
    const response = await this.call("/etcdserverpb.KV/Put", request);
    return response === undefined ? undefined : decodePutResponse(response).header?.revision;
  }

  /** A linearizable read of all keys with the prefix. */
  range(prefix: string): Promise<Read | undefined> {
    const rangeEnd = Buffer.from(prefix);
    rangeEnd[rangeEnd.length - 1]! += 1;
    return this.read({ key: Buffer.from(prefix), rangeEnd });
  }

  /** A linearizable read of one key. */
  get(key: string): Promise<Read | undefined> {
    return this.read({ key: Buffer.from(key) });
  }

  private async read(range: Partial<RangeRequest>): Promise<Read | undefined> {
    const request = encodeRangeRequest(createRangeRequest(range));
    const response = await this.call("/etcdserverpb.KV/Range", request);
    if (response === undefined) return undefined;
    const { header, kvs } = decodeRangeResponse(response);
    return { revision: header?.revision ?? 0, keyValues: kvs.map((kv) => decodeKeyValue(kv)) };
  }

  /** Opens a stream of requests. Resolves when the server ends it. */
  open(path: string): Promise<void> {
    const stream = this.begin(path);
    stream.on("error", () => {});
    stream.resume();
    return new Promise((resolve) => stream.on("close", resolve));
  }

  close(): void {
    this.session.destroy();
  }

  /** Makes any unary call. Undefined if there was no response, or if it was rejected. */
  call(path: string, request: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.session.closed || this.session.destroyed) return Promise.resolve(undefined);
    const stream = this.begin(path);
    const frame = Buffer.alloc(5 + request.length);
    frame.writeUInt32BE(request.length, 1);
    frame.set(request, 5);
    stream.end(frame);
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let status: unknown;
      stream.on("data", (chunk: Buffer) => chunks.push(chunk));
      stream.on("response", (headers) => {
        status = headers["grpc-status"];
      });
      stream.on("trailers", (headers) => {
        status = headers["grpc-status"];
      });
      stream.on("error", () => resolve(undefined));
      stream.on("close", () => {
        const bytes = Buffer.concat(chunks);
        resolve(status === "0" && bytes.length >= 5 ? bytes.subarray(5) : undefined);
      });
    });
  }

  private begin(path: string): ClientHttp2Stream {
    return this.session.request({
      [constants.HTTP2_HEADER_METHOD]: "POST",
      [constants.HTTP2_HEADER_PATH]: path,
      "content-type": "application/grpc",
      te: "trailers",
    });
  }
}
