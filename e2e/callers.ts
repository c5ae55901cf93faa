/**
 * Two ways to call any RPC with a plain request: over gRPC, and by a path of the JSON gateway. Both
 * return the response as JSON text, a stream's messages one behind the other.
 */
import { type ClientHttp2Session, connect, constants } from "node:http2";
import type { Method } from "@etcd-ts/proto";
import { decodePlain, encodePlain, type PlainMessage } from "./plain-message.ts";

const RESPONSE_TIMEOUT_MS = 30_000;
const PREFIX_BYTES = 5;

export interface Caller {
  token: string;
  /** Whether the method can be called in this way. */
  serves(method: Method): boolean;
  /** Resolves as soon as the response matches, or else at its end. Errors are part of the text. */
  send(url: string, method: Method, request: PlainMessage, expected: RegExp): Promise<string>;
}

export class GrpcCaller implements Caller {
  token = "";
  private readonly sessions = new Map<string, ClientHttp2Session>();

  serves(): boolean {
    return true;
  }

  send(url: string, method: Method, request: PlainMessage, expected: RegExp): Promise<string> {
    return new Promise((resolve) => {
      const stream = this.session(url).request({
        [constants.HTTP2_HEADER_METHOD]: "POST",
        [constants.HTTP2_HEADER_PATH]: method.path,
        "content-type": "application/grpc",
        te: "trailers",
        ...(this.token !== "" && { token: this.token }),
      });
      let text = "";
      let bytes = Buffer.alloc(0);
      const end = () => {
        clearTimeout(timer);
        stream.close(constants.NGHTTP2_CANCEL);
        resolve(text);
      };
      const timer = setTimeout(end, RESPONSE_TIMEOUT_MS);
      const onFields = (fields: Record<string, unknown>) => {
        const status = fields["grpc-status"];
        if (status !== undefined && status !== "0") text += ` error ${status}: ${fields["grpc-message"]}`;
      };
      stream.on("response", onFields).on("trailers", onFields);
      stream.on("error", end).on("end", end);
      stream.on("data", (chunk: Buffer) => {
        bytes = Buffer.concat([bytes, chunk]);
        while (bytes.length >= PREFIX_BYTES && bytes.length >= PREFIX_BYTES + bytes.readUInt32BE(1)) {
          const length = PREFIX_BYTES + bytes.readUInt32BE(1);
          text += JSON.stringify(decodePlain(method.response.typeName, bytes.subarray(PREFIX_BYTES, length)));
          bytes = bytes.subarray(length);
        }
        if (expected.test(text)) end();
      });
      const body = encodePlain(method.request.typeName, request);
      const prefix = Buffer.alloc(PREFIX_BYTES);
      prefix.writeUInt32BE(body.length, 1);
      // A keep-alive ends when its client has ended its side.
      stream.write(Buffer.concat([prefix, body]));
      if (method.kind !== "bidi") stream.end();
    });
  }

  close(): void {
    for (const session of this.sessions.values()) session.destroy();
  }

  private session(url: string): ClientHttp2Session {
    const known = this.sessions.get(url);
    if (known !== undefined) return known;
    const session = connect(url);
    session.on("error", () => undefined); // the calls report it
    this.sessions.set(url, session);
    return session;
  }
}

export class GatewayCaller implements Caller {
  token = "";
  private readonly which: number;

  /** `which`: some methods have two paths. The others have only one, which is taken then. */
  constructor(which: number) {
    this.which = which;
  }

  serves({ gatewayPaths }: Method): boolean {
    return gatewayPaths.length > 0;
  }

  async send(url: string, method: Method, request: PlainMessage, expected: RegExp): Promise<string> {
    const { gatewayPaths } = method;
    const path = gatewayPaths[this.which] ?? gatewayPaths[0];
    const end = new AbortController();
    const response = await fetch(`${url}${path}?encoding=utf8`, {
      method: "POST",
      body: JSON.stringify(request, (_, value) => (typeof value === "bigint" ? String(value) : value)),
      headers: this.token === "" ? {} : { Authorization: this.token },
      signal: AbortSignal.any([end.signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]),
    });
    let text = "";
    for await (const chunk of response.body!) {
      text += Buffer.from(chunk).toString();
      if (expected.test(text)) break;
    }
    end.abort();
    return text;
  }
}
