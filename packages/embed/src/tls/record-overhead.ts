/**
 * Ends TLS connections that send much and say little. Node handles all records that have arrived at
 * once. A record without data, such as a change of keys, costs it more than one that is full, and
 * is so short that thousands arrive together.
 */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Limit } from "@etcd-ts/base";

const CHECK_EVERY_MS = 100;
/** So many bytes on the wire for each byte of data are no overhead. */
const BYTES_A_BYTE = 8;

export const TLS_OVERHEAD: Limit = {
  name: "overhead of a TLS connection in a tenth of a second",
  value: 4096,
  unit: "bytes",
  reason:
    "Records without data, or with a byte each, are cheap to send, and others wait while they are read.",
  whenFull: "the connection is closed",
};

/** The bytes of one connection, encrypted and decrypted, at the last check. */
interface Counted {
  readonly wire: Socket;
  wireBytes: number;
  dataBytes: number;
}

export class RecordOverhead {
  private readonly connections = new Map<TLSSocket, Counted>();
  private readonly onTooMuch: (secured: TLSSocket) => void;
  private timer: NodeJS.Timeout | undefined;

  constructor(onTooMuch: (secured: TLSSocket) => void) {
    this.onTooMuch = onTooMuch;
  }

  /** Watches a connection from the end of its handshake on. `wire` has its encrypted bytes. */
  watch(secured: TLSSocket, wire: Socket): void {
    this.connections.set(secured, { wire, wireBytes: wire.bytesRead, dataBytes: secured.bytesRead });
    this.timer ??= setInterval(() => this.check(), CHECK_EVERY_MS).unref();
    secured.once("close", () => this.forget(secured));
  }

  private forget(secured: TLSSocket): void {
    this.connections.delete(secured);
    if (this.connections.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private check(): void {
    for (const [secured, counted] of this.connections) {
      const wireBytes = counted.wire.bytesRead;
      if (wireBytes === counted.wireBytes) continue;
      const dataBytes = secured.bytesRead;
      const overhead = wireBytes - counted.wireBytes - BYTES_A_BYTE * (dataBytes - counted.dataBytes);
      counted.wireBytes = wireBytes;
      counted.dataBytes = dataBytes;
      if (overhead > TLS_OVERHEAD.value) this.onTooMuch(secured);
    }
  }
}
