/** HTTP/1.1 requests to other members: plain or over TLS, on TCP or on a Unix socket. */

import { once } from "node:events";
import {
  Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as requestPlain,
} from "node:http";
import { request as requestTls, Agent as TlsAgent } from "node:https";
import { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { isTls as isTlsUrl, isUnix, parseUrl, splitHostPort } from "@etcd-ts/base";

export type PeerTlsOptions = ConnectionOptions;

/** How this member connects to others. */
export interface PeerConnecting {
  /** Options for `https` URLs. Called for each connection, since certificates can be renewed. */
  tlsOptions(): PeerTlsOptions;
  /** Time within which a connection must open. */
  readonly dialTimeoutMs: number;
  /** Local address of connections to other members. Undefined: the system chooses. */
  readonly localAddress: string | undefined;
}

type Headers = Readonly<Record<string, string>>;

export interface PeerQuery {
  readonly path: string;
  readonly headers?: Headers;
  /** Without a body the request is a GET. */
  readonly body?: Uint8Array;
  /** Default: no limit. */
  readonly timeoutMs?: number;
}

export type PeerReply =
  | {
      readonly ok: true;
      readonly status: number;
      readonly headers: IncomingHttpHeaders;
      readonly body: Buffer;
    }
  /** `reason`: in the original's words. */
  | { readonly ok: false; readonly reason: string };

/** The keys of a lease can be many, so an answer can be long. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024;

/**
 * The other side closes idle connections after five seconds, so this side must close them earlier.
 */
const IDLE_MS = 4000;

export class PeerClient {
  private readonly connecting: PeerConnecting;
  private readonly headers: Headers;
  private readonly plain = new Agent({ keepAlive: true, timeout: IDLE_MS });
  private readonly tls = new TlsAgent({ keepAlive: true, timeout: IDLE_MS });

  /** `headers` are sent with each request. */
  constructor(connecting: PeerConnecting, headers: Headers = {}) {
    this.connecting = connecting;
    this.headers = headers;
  }

  /**
   * Makes a short request to the member at `url`, on a connection that is kept for the next one.
   */
  async ask(url: string, { path, headers, body, timeoutMs }: PeerQuery): Promise<PeerReply> {
    const request = this.request(url, body === undefined ? "GET" : "POST", path, headers, true);
    let isLate = false;
    const timer =
      timeoutMs !== undefined &&
      setTimeout(() => {
        isLate = true;
        request.destroy();
      }, timeoutMs);
    request.on("error", () => {}); // After the response has begun, it reports errors instead.
    try {
      const [response] = (await once(request.end(body), "response")) as [IncomingMessage];
      const { statusCode: status = 0, headers } = response;
      return { ok: true, status, headers, body: await readBody(response) };
    } catch (error) {
      return { ok: false, reason: isLate ? "i/o timeout" : failureText(error as Error) };
    } finally {
      if (timer !== false) clearTimeout(timer);
    }
  }

  /**
   * Opens a request with a long body or a long answer, on its own connection. The caller must end
   * the request and listen to its `response` or `error`.
   */
  open(url: string, method: "GET" | "POST", path: string, headers: Headers): ClientRequest {
    return this.request(url, method, path, headers, false);
  }

  private request(
    base: string,
    method: "GET" | "POST",
    path: string,
    headers: Headers = {},
    keepsConnection: boolean,
  ): ClientRequest {
    const { localAddress } = this.connecting;
    const options = {
      method,
      path,
      headers: { ...this.headers, ...headers },
      ...(localAddress === undefined ? {} : { localAddress }),
    };
    try {
      const { isTls, ...target } = targetOf(base);
      if (!isTls) return requestPlain({ ...options, ...target, agent: keepsConnection && this.plain });
      const agent = keepsConnection && this.tls;
      return requestTls({ ...options, ...target, ...this.connecting.tlsOptions(), agent });
    } catch (error) {
      return failedRequest(error as Error);
    }
  }

  close(): void {
    this.plain.destroy();
    this.tls.destroy();
  }
}

interface Target {
  readonly isTls: boolean;
  readonly host?: string;
  readonly port?: string;
  readonly socketPath?: string;
}

function targetOf(text: string): Target {
  const url = parseUrl(text);
  if (!url.ok) throw new Error(url.reason);
  const { host } = url.value;
  const isTls = isTlsUrl(url.value);
  if (isUnix(url.value)) return { isTls, socketPath: host };
  const address = splitHostPort(host)!;
  return { isTls, host: address.host.replace("%25", "%"), port: address.port };
}

/**
 * Any text can stand in the log as the address of a member. One that leads nowhere fails like a
 * member that cannot be reached.
 */
function failedRequest(error: Error): ClientRequest {
  return requestPlain({
    createConnection: (_, done) => {
      done(error, new Socket());
      return undefined;
    },
  });
}

/** Reads a whole answer. Rejects if it is cut off or too long. */
async function readBody(response: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    parts.push(part);
    length += part.length;
    if (length > ANSWER_BYTES_MAX) throw new Error("the answer is too long");
  }
  return Buffer.concat(parts);
}

/** Reads the error text of an answer, which is empty if the connection breaks. */
export function readErrorText(response: IncomingMessage, then: (text: string) => void): void {
  readBody(response).then(
    (body) => then(textOf(body)),
    () => then(""),
  );
}

export function textOf(body: Buffer): string {
  return body.toString().replace(/\n$/, "");
}

/** The reason in the original's words, which operators search for. */
export function failureText(error: NodeJS.ErrnoException & { address?: string; port?: number }): string {
  const reason = REASONS[error.code ?? ""];
  if (reason === undefined) return error.message;
  if (error.syscall !== "connect") return reason;
  return `dial tcp ${error.address ?? ""}:${error.port ?? ""}: connect: ${reason}`;
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  ECONNRESET: "unexpected EOF",
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "network is unreachable",
  ETIMEDOUT: "i/o timeout",
};
