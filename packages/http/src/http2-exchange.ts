/** An exchange over HTTP/2, for requests on a TLS port that are not gRPC. */

import type { ByteAccount } from "@etcd-ts/base";
import type { HttpRequest, Peer } from "@etcd-ts/grpc";
import { BodyCollector } from "./body.ts";
import {
  type BodyListener,
  type BodyReceiver,
  type Exchange,
  type HeaderFields,
  sortedFields,
} from "./exchange.ts";

export class Http2Exchange implements Exchange {
  readonly method: string;
  readonly target: string;
  readonly host: string;
  readonly tls: boolean;
  readonly peer: Peer;
  readonly fields: readonly string[];
  readonly extraHeaders: [string, string][] = [];
  onDisconnect: () => void = ignore;
  onDrain: () => void = ignore;
  gone = false;
  readonly hijack = undefined;
  readonly account: ByteAccount;
  private body: BodyCollector | undefined;

  constructor(private readonly request: HttpRequest) {
    this.method = request.method;
    this.target = request.path;
    this.host = request.authority;
    this.peer = request.peer;
    this.account = request.account;
    this.tls = request.peer.tls;
    this.fields = request.metadata.fields;
    request.onCancel = () => {
      this.gone = true;
      this.body?.drop();
      this.onDisconnect();
    };
    request.onDrain = () => this.onDrain();
  }

  get queuedBytes(): number {
    return this.request.queuedBytes;
  }

  get openEnded(): boolean {
    return this.request.openEnded;
  }

  set openEnded(goesOn: boolean) {
    this.request.openEnded = goesOn;
  }

  header(name: string): string | undefined {
    return this.request.metadata.get(name);
  }

  /**
   * The gRPC engine either delivers the whole body or cancels the request, so `onBroken` is never
   * called.
   */
  receiveBody(listener: BodyListener): void {
    this.request.onData = (bytes) => listener.onData(bytes);
    this.request.onEnd = () => listener.onEnd();
  }

  pauseBody(): void {
    this.request.pause();
  }

  resumeBody(): void {
    this.request.resume();
  }

  readBody(bytesMax: number, then: BodyReceiver): void {
    this.body = new BodyCollector(this.account, bytesMax, then);
    this.receiveBody(this.body);
  }

  respond(status: number, headers: HeaderFields, body: string | Uint8Array): void {
    if (this.gone) return;
    const bytes = typeof body === "string" ? Buffer.from(body) : body;
    this.head(status, [...headers, ["Content-Length", String(bytes.length)]]);
    this.request.write(bytes);
    this.end();
  }

  begin(status: number, headers: HeaderFields): void {
    if (!this.gone) this.head(status, headers);
  }

  write(chunk: string | Uint8Array): boolean {
    if (this.gone) return true;
    return this.request.write(typeof chunk === "string" ? Buffer.from(chunk) : chunk);
  }

  end(): void {
    if (this.gone) return;
    this.gone = true;
    this.body?.drop();
    this.request.end();
  }

  private head(status: number, headers: HeaderFields): void {
    const fields = [...sortedFields(this.extraHeaders, headers), ["Date", new Date().toUTCString()] as const];
    this.request.respond(
      status,
      fields.map(([name, value]) => [name.toLowerCase(), value]),
    );
  }
}

function ignore(): void {}
