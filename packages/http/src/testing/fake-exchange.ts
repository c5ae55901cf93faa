/** An exchange without a connection, for tests. It records the response. */

import type { PeerCertificate } from "node:tls";
import { type ByteAccount, ByteBudget } from "@etcd-ts/base";
import type { Peer } from "@etcd-ts/grpc";
import type { BodyListener, BodyReceiver, Exchange, HeaderFields } from "../exchange.ts";

export interface FakeRequest {
  readonly method?: string;
  readonly target?: string;
  readonly host?: string;
  readonly tls?: boolean;
  /** The common name in the client's certificate. */
  readonly commonName?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** Whether the client sends more of the body later, with `sendBody` and `endBody`. */
  readonly bodyStaysOpen?: boolean;
  /** How much the client has not read. */
  readonly queuedBytes?: number;
}

export class FakeExchange implements Exchange {
  readonly method: string;
  readonly target: string;
  readonly host: string;
  readonly tls: boolean;
  readonly peer: Peer;
  readonly fields: readonly string[];
  readonly extraHeaders: [string, string][] = [];
  onDisconnect: () => void = () => {};
  onDrain: () => void = () => {};
  gone = false;
  openEnded = false;
  readonly hijack = undefined;
  queuedBytes: number;
  readonly account: ByteAccount = new ByteBudget(Number.POSITIVE_INFINITY).open(() => this.leave());
  /** Whether `pauseBody` was called. */
  bodyPaused = false;

  status = 0;
  headers: Readonly<Record<string, string>> = {};
  body = "";
  ended = false;
  private readonly requestHeaders: Readonly<Record<string, string>>;
  private readonly requestBody: Buffer;
  private readonly bodyStaysOpen: boolean;
  private listener: BodyListener | undefined;

  constructor(request: FakeRequest = {}) {
    this.method = request.method ?? "GET";
    this.target = request.target ?? "/";
    this.host = request.host ?? "localhost:2379";
    this.tls = request.tls ?? false;
    this.peer = peerOf(request);
    this.queuedBytes = request.queuedBytes ?? 0;
    this.requestHeaders = request.headers ?? {};
    this.fields = Object.entries(this.requestHeaders).flat();
    this.requestBody = Buffer.from(request.body ?? "");
    this.bodyStaysOpen = request.bodyStaysOpen ?? false;
  }

  header(name: string): string | undefined {
    return Object.entries(this.requestHeaders).find(([key]) => key.toLowerCase() === name)?.[1];
  }

  receiveBody(listener: BodyListener): void {
    this.listener = listener;
    if (this.requestBody.length > 0) listener.onData(this.requestBody);
    if (!this.bodyStaysOpen) listener.onEnd();
  }

  sendBody(text: string): void {
    this.listener?.onData(Buffer.from(text));
  }

  endBody(): void {
    this.listener?.onEnd();
  }

  pauseBody(): void {
    this.bodyPaused = true;
  }

  resumeBody(): void {
    this.bodyPaused = false;
  }

  readBody(bytesMax: number, then: BodyReceiver): void {
    then(this.requestBody.length > bytesMax ? undefined : this.requestBody);
  }

  respond(status: number, headers: HeaderFields, body: string | Uint8Array): void {
    this.begin(status, headers);
    this.write(body);
    this.end();
  }

  begin(status: number, headers: HeaderFields): void {
    this.status = status;
    this.headers = Object.fromEntries([...this.extraHeaders, ...headers]);
  }

  write(chunk: string | Uint8Array): boolean {
    this.body += typeof chunk === "string" ? chunk : Buffer.from(chunk).toString();
    return true;
  }

  end(): void {
    this.ended = true;
  }

  /** The client closes the connection. */
  leave(): void {
    this.gone = true;
    this.onDisconnect();
  }
}

function peerOf({ commonName, tls = false }: FakeRequest): Peer {
  const certificate = { subject: { CN: commonName } } as PeerCertificate; // No other field is used.
  return {
    address: "192.0.2.7:4711",
    tls,
    commonName,
    certificate: () => (commonName === undefined ? undefined : certificate),
    memo: undefined,
  };
}
