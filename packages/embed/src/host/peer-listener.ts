/**
 * The addresses for other members. They are opened before anything is changed, so a port that is in
 * use ends the start. Until the member serves, connections wait in the system's queue.
 */

import { errorMessage, HERE, isTls, type Logger, type Url } from "@etcd-ts/base";
import type { Http1Server } from "@etcd-ts/http";
import {
  boundUrl,
  type ConnectionHandler,
  type ListeningSocket,
  openSocket,
  PortListener,
  type ServerIdentity,
  TlsAcceptor,
} from "@etcd-ts/transport";
import type { Config } from "../config/config.ts";
import { LoggedStartError } from "../config/start-checks.ts";
import { peerIdentity } from "../config/tls-identities.ts";
import type { ConnectionLimits } from "./connection-limits.ts";

export class PeerListeners {
  private readonly identity: ServerIdentity | undefined;
  private readonly sockets: ListeningSocket[] = [];
  private listeners: readonly PortListener[] = [];
  private http: Http1Server | undefined;

  /** Throws if one cannot be opened. The reason is logged. */
  static async open(config: Config, log: Logger): Promise<PeerListeners> {
    try {
      const peers = new PeerListeners(config, log);
      for (const url of config.listenPeerUrls) peers.sockets.push(await openSocket(url, config));
      return peers;
    } catch (reason) {
      const error = errorMessage(reason);
      log.error(HERE, "creating peer listener failed", { error });
      log.fatal(HERE, "discovery failed", { error });
      throw new LoggedStartError(error);
    }
  }

  private constructor(
    private readonly config: Config,
    private readonly log: Logger,
  ) {
    this.identity = peerIdentity(config, log);
  }

  /** The URLs with their real ports. */
  get urls(): readonly Url[] {
    return this.config.listenPeerUrls.map((url, i) => boundUrl(url, this.sockets[i]!));
  }

  serve(http: Http1Server, { count, membersMax }: ConnectionLimits): void {
    const { identity, log } = this;
    const onHttp1: ConnectionHandler = (socket, bytes, gate) => http.accept(socket, bytes, gate);
    this.http = http;
    this.listeners = this.config.listenPeerUrls.map((url, i) => {
      const secured = isTls(url) && identity !== undefined;
      const plain = secured ? undefined : { onHttp1 };
      const tls = secured
        ? {
            onHttp1,
            handshakes: new TlsAcceptor({ identity, protocols: ["http/1.1"], logger: log, endpoint: "peer" }),
          }
        : undefined;
      const limits = {
        count,
        connectionsMax: membersMax,
        budget: http.budget,
        handshakeBytesMax: this.config.maxTlsHandshakeBytes,
      };
      return new PortListener(this.sockets[i]!, { plain, tls, ...limits, precedence: "peer" });
    });
  }

  close(): void {
    for (const listener of this.listeners) listener.close();
    this.http?.closeAll();
  }
}
