/**
 * Closes TLS connections that send many records without data, such as key updates. Node processes
 * all received records at once, so thousands of them stall the event loop.
 *
 * The check does not depend on timing. Encrypted bytes add to a debt and decrypted bytes repay it.
 * A partially received record is a debt of 18 KiB at most, however slowly it arrives.
 */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { startTicker, type Ticker } from "@etcd-ts/base";

/** The default heartbeat interval, so that the checks need no wake-ups of their own. */
const CHECK_EVERY_MS = 100;
/** Exceeds the size of a one-byte record in every cipher suite. */
const WIRE_BYTES_PER_DATA_BYTE = 128;

/**
 * Records without application data, such as key updates, are cheap to send, and other clients wait
 * while they are read.
 */
export const TLS_OVERHEAD_BYTES = 32 * 1024;

/** Counts the encrypted input of a connection. */
export type Wire = Pick<Socket, "bytesRead">;

/** The bytes of one connection, encrypted and decrypted, at the last check. */
interface Counted {
  readonly wire: Wire;
  wireBytes: number;
  dataBytes: number;
  debtBytes: number;
}

export class RecordOverhead {
  private readonly connections = new Map<TLSSocket, Counted>();
  private ticker: Ticker | undefined;

  constructor(private readonly onExceeded: (secured: TLSSocket) => void) {}

  /** Watches a connection from the end of its handshake on. */
  watch(secured: TLSSocket, wire: Wire): void {
    this.connections.set(secured, {
      wire,
      wireBytes: wire.bytesRead,
      dataBytes: secured.bytesRead,
      debtBytes: 0,
    });
    this.ticker ??= startTicker(CHECK_EVERY_MS, () => this.check());
    secured.once("close", () => this.forget(secured));
  }

  private forget(secured: TLSSocket): void {
    this.connections.delete(secured);
    if (this.connections.size > 0) return;
    this.ticker?.cancel();
    this.ticker = undefined;
  }

  private check(): void {
    for (const [secured, counted] of this.connections) {
      const wireBytes = counted.wire.bytesRead;
      if (wireBytes === counted.wireBytes) continue;
      const dataBytes = secured.bytesRead;
      const overhead =
        wireBytes - counted.wireBytes - WIRE_BYTES_PER_DATA_BYTE * (dataBytes - counted.dataBytes);
      counted.wireBytes = wireBytes;
      counted.dataBytes = dataBytes;
      counted.debtBytes = Math.max(0, counted.debtBytes + overhead);
      if (counted.debtBytes > TLS_OVERHEAD_BYTES) this.onExceeded(secured);
    }
  }
}
