/**
 * Sends the fatal alert for a rejected certificate. Node has no call for this, but it emits
 * `secure` before it writes its last handshake messages, so the alert can be sent in their place:
 *
 * - TLS 1.2: a server sends it in plain text, because its ChangeCipherSpec has not been sent. A
 *   client's handshake is complete by then, and it sends none.
 * - TLS 1.3: as the first record under the server's traffic secret, or under the client's handshake
 *   secret (RFC 8446, 5.2 and 7.3).
 *
 * The alert only informs the other side. Closing the connection is what rejects it.
 * `docs/internals/design.md` has the alternatives.
 */

import { type CipherGCMTypes, createCipheriv, createHmac } from "node:crypto";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

/** Permanent: RFC 8446, 6. */
export const Alert = { BAD_CERTIFICATE: 42, CERTIFICATE_EXPIRED: 45, UNKNOWN_CA: 48 } as const;
export type Alert = (typeof Alert)[keyof typeof Alert];

const ALERT_RECORD = 21;
const ENCRYPTED_RECORD = 23;
const FATAL = 2;
const IV_BYTES = 12;
const TAG_BYTES = 16;

const SECRETS = { server: "SERVER_TRAFFIC_SECRET_0", client: "CLIENT_HANDSHAKE_TRAFFIC_SECRET" } as const;

type Suite = readonly [cipher: string, keyBytes: number, hash: string];

const SUITES: Readonly<Record<string, Suite>> = {
  TLS_AES_128_GCM_SHA256: ["aes-128-gcm", 16, "sha256"],
  TLS_AES_256_GCM_SHA384: ["aes-256-gcm", 32, "sha384"],
  TLS_CHACHA20_POLY1305_SHA256: ["chacha20-poly1305", 32, "sha256"],
};

/**
 * Call this before the handshake; `wire` is the socket below `socket`. The result may be called
 * only within the `secure` event, and `socket` must be destroyed before that event returns.
 */
export function alertSender(
  socket: TLSSocket,
  wire: Socket,
  side: keyof typeof SECRETS,
): (alert: Alert) => void {
  let secret: Buffer | undefined;
  const onKey = (line: Buffer): void => {
    const [label, , hex = ""] = line.toString("latin1").trim().split(" ");
    if (label === SECRETS[side]) secret = Buffer.from(hex, "hex");
  };
  socket.on("keylog", onKey).once("secure", () => socket.off("keylog", onKey));
  return (alert) => {
    const suite = SUITES[socket.getCipher().standardName];
    if (suite === undefined && side === "server")
      wire.write(Buffer.of(...recordHeader(ALERT_RECORD, 2), FATAL, alert));
    else if (suite !== undefined && secret !== undefined)
      wire.write(firstRecord(suite, secret, Buffer.of(FATAL, alert, ALERT_RECORD)));
  };
}

function firstRecord([name, keyBytes, hash]: Suite, secret: Buffer, content: Buffer): Buffer {
  const key = expandLabel(hash, secret, "tls13 key", keyBytes);
  const iv = expandLabel(hash, secret, "tls13 iv", IV_BYTES);
  const header = recordHeader(ENCRYPTED_RECORD, content.length + TAG_BYTES);
  // ChaCha20-Poly1305 has the same interface as GCM.
  const cipher = createCipheriv(name as CipherGCMTypes, key, iv, { authTagLength: TAG_BYTES }).setAAD(header);
  return Buffer.concat([header, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

/** HKDF-Expand-Label with an empty context, for at most one block of output. */
function expandLabel(hash: string, secret: Buffer, label: string, length: number): Buffer {
  const input = Buffer.of(0, length, label.length, ...Buffer.from(label), 0, 1);
  return createHmac(hash, secret).update(input).digest().subarray(0, length);
}

function recordHeader(type: number, length: number): Buffer {
  return Buffer.of(type, 3, 3, 0, length);
}
