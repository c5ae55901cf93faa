/** An exchange over HTTP/1.x. */

import type { ByteAccount } from "@etcd-ts/base";
import { type Peer, SocketPeer } from "@etcd-ts/grpc";
import { BodyCollector } from "./body.ts";
import {
  type BodyListener,
  type BodyReceiver,
  type Exchange,
  type HeaderFields,
  sortedFields,
} from "./exchange.ts";
import type { DirectBody } from "./http1/direct-body.ts";
import { firstValue } from "./http1/header-fields.ts";
import type { ServedRequest, TakenSocket } from "./http1/served-request.ts";

/**
 * All requests of a connection share one object, because services store information about the
 * client there.
 */
const peers = new WeakMap<object, SocketPeer>();

export class Http1Exchange implements Exchange {
  readonly method: string;
  readonly target: string;
  readonly host: string;
  readonly peer: Peer;
  readonly fields: readonly string[];
  readonly extraHeaders: [string, string][] = [];
  onDisconnect: () => void = ignore;
  onDrain: () => void = ignore;
  readonly hijack: () => TakenSocket;

  constructor(private readonly request: ServedRequest) {
    this.method = request.head.method;
    this.target = request.head.target;
    this.host = request.head.host;
    this.fields = request.head.fields;
    this.peer = peerOf(request);
    this.hijack = () => request.hijack();
    request.onDisconnect = () => this.onDisconnect();
    request.onDrain = () => this.onDrain();
  }

  get tls(): boolean {
    return this.peer.tls;
  }

  get isHalfClosed(): boolean {
    return this.request.socket.readableEnded;
  }

  get gone(): boolean {
    return this.request.gone;
  }

  get queuedBytes(): number {
    return this.request.queuedBytes;
  }

  get account(): ByteAccount {
    return this.request.account;
  }

  directBody(): DirectBody | undefined {
    return this.request.directBody();
  }

  get openEnded(): boolean {
    return this.request.openEnded;
  }

  set openEnded(goesOn: boolean) {
    this.request.openEnded = goesOn;
  }

  header(name: string): string | undefined {
    return firstValue(this.fields, name);
  }

  receiveBody(listener: BodyListener): void {
    this.request.receiveBody(listener);
  }

  pauseBody(): void {
    this.request.pauseBody();
  }

  resumeBody(): void {
    this.request.resumeBody();
  }

  readBody(bytesMax: number, then: BodyReceiver): void {
    this.receiveBody(new BodyCollector(this.account, bytesMax, then));
  }

  respond(status: number, headers: HeaderFields, body: string | Uint8Array): void {
    this.request.respond(status, sortedFields(this.extraHeaders, headers), body);
  }

  begin(status: number, headers: HeaderFields): void {
    this.request.begin(status, sortedFields(this.extraHeaders, headers));
  }

  write(chunk: string | Uint8Array): boolean {
    return this.request.write(chunk);
  }

  end(): void {
    this.request.end();
  }
}

function peerOf({ socket, gate }: ServedRequest): SocketPeer {
  const known = peers.get(socket);
  if (known !== undefined) return known;
  const peer = new SocketPeer(socket, gate);
  peers.set(socket, peer);
  return peer;
}

function ignore(): void {}
