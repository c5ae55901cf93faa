/** The floor's protocol: `type u8 | length u32 | body`, over TCP, or over TLS with a fixed key. */

import * as net from "node:net";
import * as tls from "node:tls";

export const [PUT, GET, RANGE, WATCH, FOLLOW, APPEND, COMMIT, HEARTBEAT, ACK, RESPONSE] = [
  0, 1, 2, 3, 4, 5, 6, 7, 8, 9,
] as const;
export const NOTHING = Buffer.alloc(0);
export const HEAD_BYTES = 5;
const psk = Buffer.alloc(32);
const host = "127.0.0.1";

export type Receive = (type: number, body: Buffer, socket: net.Socket) => void;

export function frame(type: number, body: Buffer = NOTHING, length = body.length): Buffer {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + body.length);
  bytes[0] = type;
  bytes.writeUInt32LE(length, 1);
  bytes.set(body, HEAD_BYTES);
  return bytes;
}

/** Frames that are sent in one callback share one system call. */
export function send(socket: net.Socket, bytes: Buffer): void {
  if (socket.writableCorked === 0) {
    socket.cork();
    process.nextTick(() => socket.uncork());
  }
  socket.write(bytes);
}

export function listen(isSecure: boolean, receive: Receive, onPort: (port: number) => void): void {
  const accept = (socket: net.Socket) => read(socket, receive);
  const server = isSecure ? tls.createServer({ pskCallback: () => psk }, accept) : net.createServer(accept);
  server.listen(0, host, () => onPort((server.address() as net.AddressInfo).port));
}

export function connect(port: number, isSecure: boolean, receive: Receive): net.Socket {
  const security = { pskCallback: () => ({ psk, identity: "floor" }), checkServerIdentity: () => undefined };
  return read(isSecure ? tls.connect({ host, port, ...security }) : net.connect(port, host), receive);
}

function read(socket: net.Socket, receive: Receive): net.Socket {
  let chunks: Buffer[] = [];
  let missing = 0;
  socket.setNoDelay(true).on("error", () => {});
  return socket.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    if (chunk.length < missing) {
      missing -= chunk.length;
      return;
    }
    let bytes = chunks.length === 1 ? chunk : Buffer.concat(chunks);
    for (;;) {
      const end = HEAD_BYTES + (bytes.length < HEAD_BYTES ? 0 : bytes.readUInt32LE(1));
      missing = end - bytes.length;
      if (missing > 0) break;
      receive(bytes[0]!, bytes.subarray(HEAD_BYTES, end), socket);
      bytes = bytes.subarray(end);
    }
    chunks = bytes.length > 0 ? [bytes] : [];
  });
}
