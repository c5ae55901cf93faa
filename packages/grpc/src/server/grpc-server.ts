/**
 * A router with HTTP/2 connections and a graceful stop. Handlers run while frames arrive. At the
 * end of a turn the host's `onTurnEnd` is called, and each connection writes once
 * (`http2/turns.ts`).
 */

import type { Socket } from "node:net";
import type { PeerCertificate, TLSSocket } from "node:tls";
import { remoteAddressOf } from "@etcd-ts/base";
import { commonName, type InputGate } from "@etcd-ts/transport";
import { INITIAL_WINDOW_BYTES } from "../http2/frame.ts";
import { type KeepaliveOptions, SocketLink } from "../http2/socket-link.ts";
import { Turns } from "../http2/turns.ts";
import {
  HEADER_LIST_BYTES,
  PING_PAUSE_MS,
  QUEUED_RESPONSE_BYTES,
  RESETS,
  RESETS_PER_SECOND,
  UNREAD_REQUEST_BYTES,
} from "../limits.ts";
import { Connection } from "./connection.ts";
import { DEFAULT_ROUTER_OPTIONS, Router } from "./router.ts";
import { type AcceptOptions, CancelReason, type GrpcServerOptions, type Peer } from "./types.ts";

/** How long a client may take to respond to the ping of a graceful end. */
const GRACE_PING_MS = 1000;

/** Upstream's defaults, if it has them. */
export const DEFAULT_SERVER_OPTIONS: GrpcServerOptions = {
  ...DEFAULT_ROUTER_OPTIONS,
  maxConcurrentStreams: 2 ** 32 - 1,
  maxHeaderListBytes: HEADER_LIST_BYTES,
  keepaliveMinTimeMs: PING_PAUSE_MS,
  keepaliveIntervalMs: 7_200_000,
  keepaliveTimeoutMs: 20_000,
  handshakeTimeoutMs: 20_000,
  streamWindowBytes: INITIAL_WINDOW_BYTES,
  connectionWindowBytes: UNREAD_REQUEST_BYTES,
  connectionQueueBytesMax: QUEUED_RESPONSE_BYTES,
  resetBurstMax: RESETS,
  resetsPerSecond: RESETS_PER_SECOND,
};

/** TCP's own probes detect peers that vanished. */
const NO_KEEPALIVE: KeepaliveOptions = { keepaliveIntervalMs: 0, keepaliveTimeoutMs: 0 };

type Link = SocketLink<Connection>;

export class GrpcServer extends Router {
  declare readonly options: GrpcServerOptions;
  private readonly turns = new Turns(() => this.endTurn());
  private readonly links = new Set<Link>();
  private drained = false;
  private pingTimer: NodeJS.Timeout | undefined = undefined;
  /** A stop is in progress: it waits only for calls that end by themselves. */
  private stopped = false;
  private onAllClosed: (() => void) | undefined = undefined;

  constructor(options: Partial<GrpcServerOptions> = {}) {
    super({ ...DEFAULT_SERVER_OPTIONS, ...options });
  }

  // ---- connections ------------------------------------------------------------------------------

  /**
   * Serves a socket that speaks HTTP/2. It must be paused; `firstBytes` were read from it already,
   * from the preface on. The caller does TLS, counts connections, and finds out the protocol.
   */
  accept(socket: Socket, firstBytes: Buffer | undefined, accepted: AcceptOptions = {}): void {
    if (this.drained) {
      socket.destroy();
      return;
    }
    const { options } = this;
    const { gate } = accepted;
    const peer = new SocketPeer(socket, gate);
    gate?.releaseReserved();
    const linkOptions = {
      keepalive: (accepted.enforcesKeepalive ?? true) ? options : NO_KEEPALIVE,
      handshakeMs: options.handshakeTimeoutMs,
      activity: { peer },
      gate,
      onClosed: () => this.onClosed(link),
    };
    const link: Link = new SocketLink(this.turns, socket, linkOptions, (host) => {
      return new Connection({ options, methods: this, host, accepted }, peer);
    });
    this.links.add(link);
    link.start(firstBytes);
  }

  /** Number of open HTTP/2 connections. */
  get connectionCount(): number {
    return this.links.size;
  }

  /**
   * Leads to one call of `onTurnEnd`, when everything that has already arrived is handled. For
   * events that do not come through this server.
   */
  override expectTurnEnd(): void {
    this.turns.expectEnd();
  }

  /** Writes all pending responses now. Otherwise they leave at the end of the turn. */
  flush(): void {
    this.turns.flush();
  }

  /**
   * Rejects new connections, and asks clients to make no more calls. Calls on their way are served.
   */
  drain(): void {
    if (this.drained) return;
    this.drained = true;
    for (const link of this.links) link.connection.drain();
    this.pingTimer = setTimeout(() => {
      for (const link of this.links) link.connection.sendFinalGoAway();
    }, GRACE_PING_MS);
  }

  /** A call that will end by itself is open, or may be on its way. */
  get awaitsCalls(): boolean {
    for (const link of this.links) if (link.connection.awaitsCalls) return true;
    return false;
  }

  /**
   * Drains, and waits up to `graceMs` for open calls. Open-ended calls are ended once no other call
   * is left. Resolves when every connection is closed.
   */
  stop(graceMs: number): Promise<void> {
    this.drain();
    this.stopped = true;
    this.turns.expectEnd();
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.cutOff(), graceMs);
      this.onAllClosed = () => {
        clearTimeout(timer);
        clearTimeout(this.pingTimer);
        resolve();
      };
      if (this.links.size === 0) this.onAllClosed();
    });
  }

  private cutOff(): void {
    for (const link of this.links) {
      link.connection.close(CancelReason.STOPPED);
      link.destroy();
    }
  }

  private endOpenEnded(): void {
    if (this.awaitsCalls) return;
    for (const { connection } of this.links) {
      if (connection.ended) continue;
      connection.close(CancelReason.STOPPED);
      connection.touch();
    }
  }

  private onClosed(link: Link): void {
    this.links.delete(link);
    if (this.links.size === 0) this.onAllClosed?.();
  }

  private endTurn(): void {
    this.options.onTurnEnd?.();
    this.turns.flush();
    if (this.stopped) this.endOpenEnded();
  }
}

/** The other end of a socket. */
export class SocketPeer implements Peer {
  readonly address: string;
  readonly tls: boolean;
  readonly commonName: string | undefined;
  readonly gate: InputGate | undefined;
  memo: unknown = undefined;
  /** Captured before the first request, so that nothing the client sends can change it. */
  private readonly verified: PeerCertificate | undefined;

  /** A TLS socket must have completed its handshake. */
  constructor(socket: Socket | TLSSocket, gate: InputGate | undefined) {
    this.gate = gate;
    this.address = remoteAddressOf(socket);
    // `instanceof` would load node:tls in a member without TLS.
    this.tls = "encrypted" in socket;
    const certificate = "encrypted" in socket && socket.authorized ? socket.getPeerCertificate() : undefined;
    this.verified = certificate?.raw === undefined ? undefined : certificate;
    this.commonName = this.verified && commonName(this.verified);
  }

  certificate(): PeerCertificate | undefined {
    return this.verified;
  }
}
