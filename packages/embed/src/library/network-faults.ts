/**
 * Cuts the connections of an embedded member, for tests. The member is alone in its thread, so
 * Node's diagnostics channels report exactly its sockets, and the server needs no test hooks.
 */

import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";

export class NetworkFaults {
  private readonly clients = new Set<Socket>();
  private readonly peers = new Set<Socket>();
  private isIsolated = false;

  /** Connections that are accepted on `peerPorts`, and all outgoing ones, count as peer traffic. */
  constructor(peerPorts: readonly number[]) {
    onSocket("net.server.socket", (socket) =>
      this.track(socket, peerPorts.includes(socket.localPort ?? 0) ? this.peers : this.clients),
    );
    onSocket("net.client.socket", (socket) => socket.once("connect", () => this.track(socket, this.peers)));
  }

  dropClientConnections(): void {
    for (const socket of this.clients) cut(socket);
  }

  /** While the member is isolated, peer connections are closed as soon as they are established. */
  setIsolated(isIsolated: boolean): void {
    this.isIsolated = isIsolated;
    if (isIsolated) for (const socket of this.peers) cut(socket);
  }

  private track(socket: Socket, group: Set<Socket>): void {
    group.add(socket);
    socket.once("close", () => group.delete(socket));
    if (this.isIsolated && group === this.peers) process.nextTick(cut, socket);
  }
}

function onSocket(channel: string, listener: (socket: Socket) => void): void {
  subscribe(channel, (message) => listener((message as { socket: Socket }).socket)); // As Node documents it.
}

function cut(socket: Socket): void {
  socket.on("error", () => {});
  socket.destroy(Object.assign(new Error("connection reset by peer"), { code: "ECONNRESET" }));
}
