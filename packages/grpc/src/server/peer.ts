/** The other end of a socket. */

import type { Socket } from "node:net";
import { type PeerCertificate, TLSSocket } from "node:tls";
import { remoteAddressOf } from "@etcd-ts/base";
import type { Peer } from "./types.ts";

export class SocketPeer implements Peer {
  readonly address: string;
  readonly tls: boolean;
  memo: unknown = undefined;
  /** Captured before the first request, so that nothing the client sends can change it. */
  private readonly verified: PeerCertificate | undefined;

  /** A TLS socket must have completed its handshake. */
  constructor(socket: Socket) {
    this.address = remoteAddressOf(socket);
    this.tls = socket instanceof TLSSocket;
    const certificate =
      socket instanceof TLSSocket && socket.authorized ? socket.getPeerCertificate() : undefined;
    this.verified = certificate?.raw === undefined ? undefined : certificate;
  }

  certificate(): PeerCertificate | undefined {
    return this.verified;
  }
}
