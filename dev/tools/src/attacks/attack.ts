/** The tools of all attacks: any number of connections, and a counter for what was sent. */

import net from "node:net";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import tls from "node:tls";
import { PREFACE } from "../bench/frames.ts";

/** Pause after the server has rejected a connection. */
const CONNECT_AGAIN_MS = 20;
const LANES_AT_ONCE = 50;

/** Bytes to send, each with the number of units that it counts for. */
export type Chunks = Generator<[bytes: Buffer, count: number]>;

export class Attack {
  /** In the unit that the table of attacks gives. */
  count = 0;
  private url;
  private endsAtMs;
  private sockets = new Set<net.Socket>();

  constructor(url: string, seconds: number) {
    this.url = new URL(url);
    this.endsAtMs = performance.now() + seconds * 1000;
  }

  get isOver() {
    return performance.now() >= this.endsAtMs;
  }

  get authority() {
    return this.url.host;
  }

  async untilOver() {
    await sleep(this.endsAtMs - performance.now());
  }

  /** Closes all open connections. */
  end() {
    for (const socket of this.sockets) socket.destroy();
  }

  /**
   * Opens a TCP connection. Undefined if the server rejects it. Without `reads`, the server's data
   * is never read.
   */
  async connect({ reads = true } = {}) {
    const socket = net.connect({ host: this.url.hostname, port: Number(this.url.port), noDelay: true });
    this.sockets.add(socket);
    socket.on("close", () => this.sockets.delete(socket)).on("error", () => {});
    if (reads) socket.resume();
    await new Promise((resolve) => socket.once("connect", resolve).once("close", resolve));
    if (!socket.destroyed) return socket;
    await sleep(CONNECT_AGAIN_MS);
    return undefined;
  }

  /** Makes a TLS handshake on a connection. Undefined if it fails. */
  async secure(socket: net.Socket) {
    const secured = tls.connect({ socket, rejectUnauthorized: false });
    secured.on("error", () => {});
    await new Promise((resolve) => secured.once("secureConnect", resolve).once("close", resolve));
    return secured.destroyed ? undefined : secured;
  }

  /** Runs `use` on new connections, one after the other, with `connections` of them at a time. */
  async repeat(connections: number, use: (socket: net.Socket) => unknown, options?: { reads: boolean }) {
    const lane = async () => {
      while (!this.isOver) {
        const socket = await this.connect(options);
        if (socket === undefined) continue;
        await use(socket);
        socket.destroy();
      }
    };
    const lanes = [];
    while (lanes.length < connections && !this.isOver) {
      lanes.push(lane());
      // Else none of thousands is used before all are opened, which can take longer than the
      // attack.
      if (lanes.length % LANES_AT_ONCE === 0) await nextTurn();
    }
    await Promise.race([Promise.all(lanes), this.untilOver()]);
  }

  /**
   * Sends as fast as the server reads. `chunks()` makes a generator for each connection, which
   * yields [bytes, count].
   */
  async flood(
    chunks: () => Chunks,
    {
      connections = 4,
      reads = true,
      first = PREFACE,
    }: { connections?: number; reads?: boolean; first?: string | Buffer } = {},
  ) {
    await this.repeat(
      connections,
      async (socket) => {
        await write(socket, first);
        for (const [bytes, count] of chunks()) {
          if (this.isOver || !(await write(socket, bytes))) return;
          this.count += count;
        }
        if (!reads) await this.untilOver();
      },
      { reads },
    );
  }

  /**
   * Opens `connections` connections. Each one sends `next()` every `everyMs`, and is replaced when
   * it is closed.
   */
  async dribble(
    next: () => string | Buffer,
    { connections, everyMs, first }: { connections: number; everyMs: number; first?: string | Buffer },
  ) {
    const use = async (socket: net.Socket) => {
      if (first !== undefined) await write(socket, first);
      this.count++;
      while (!this.isOver && (await write(socket, next()))) await sleep(everyMs);
    };
    await this.repeat(connections, use);
  }
}

/** Resolves to false if the connection is closed before the system has accepted everything. */
export function write(socket: net.Socket, bytes: string | Buffer) {
  if (socket.destroyed) return Promise.resolve(false);
  return new Promise((resolve) => {
    const onClose = () => resolve(false);
    socket.once("close", onClose);
    socket.write(bytes, (error) => {
      socket.off("close", onClose);
      resolve(!error);
    });
  });
}
