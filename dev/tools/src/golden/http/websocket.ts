/**
 * A WebSocket client, just enough to talk JSON to the gateway: the handshake, masked text frames
 * out, frames in.
 */

import { createHash, randomBytes } from "node:crypto";
import net from "node:net";
import { until } from "@etcd-ts/harness";
import type { Headers } from "./http.ts";

const TEXT = 1;
const CLOSE = 8;

export class WebSocket {
  readonly frames: { final: boolean; opcode: number; text: Buffer }[] = [];
  head: string | undefined;
  buffer = Buffer.alloc(0);
  closed = false;
  private readonly key = randomBytes(16).toString("base64");
  private readonly socket: net.Socket;

  constructor(port: number, path: string, headers: Headers = {}) {
    const lines = [
      `GET ${path} HTTP/1.1`,
      `Host: 127.0.0.1:${port}`,
      "Connection: Upgrade",
      "Upgrade: websocket",
      "Sec-WebSocket-Version: 13",
      `Sec-WebSocket-Key: ${this.key}`,
      ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
    ];
    this.socket = net.connect(port, "127.0.0.1", () => this.socket.write(`${lines.join("\r\n")}\r\n\r\n`));
    this.socket.on("data", (data) => {
      this.buffer = Buffer.concat([this.buffer, data]);
      this.parse();
    });
    this.socket.on("close", () => {
      this.closed = true;
    });
    this.socket.on("error", () => {
      this.closed = true;
    });
  }

  private parse() {
    if (!this.head) {
      const end = this.buffer.indexOf("\r\n\r\n");
      if (end < 0) return;
      this.head = this.buffer.subarray(0, end).toString();
      this.buffer = this.buffer.subarray(end + 4);
    }
    while (this.head.startsWith("HTTP/1.1 101")) {
      const parsed = parseFrame(this.buffer);
      if (!parsed) return;
      this.buffer = this.buffer.subarray(parsed.size);
      this.frames.push(parsed);
    }
  }

  get accepted() {
    const want = createHash("sha1")
      .update(`${this.key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`)
      .digest("base64");
    return /sec-websocket-accept: (\S+)/i.exec(this.head ?? "")?.[1] === want;
  }

  send(text: string | Buffer, opcode = TEXT) {
    const payload = Buffer.from(text);
    const mask = randomBytes(4);
    const length =
      payload.length < 126
        ? [0x80 | payload.length]
        : [0x80 | 126, payload.length >> 8, payload.length & 255];
    this.socket.write(
      Buffer.concat([
        Buffer.from([0x80 | opcode, ...length]),
        mask,
        payload.map((byte, i) => byte ^ mask[i % 4]!),
      ]),
    );
  }

  sendClose() {
    this.send(Buffer.from([3, 232]), CLOSE);
  }

  /** Waits until `count` frames are there, or the end. */
  async frameCount(count: number, timeoutMs = 3000) {
    const isDone = () => this.frames.length >= count || this.closed;
    await until(isDone, { timeoutMs, intervalMs: 10 }).catch(() => false);
  }

  end() {
    this.socket.destroy();
  }
}

function parseFrame(bytes: Buffer) {
  if (bytes.length < 2) return undefined;
  const short = bytes[1]! & 0x7f;
  const start = short === 126 ? 4 : short === 127 ? 10 : 2;
  if (bytes.length < start) return undefined;
  const length =
    short === 126 ? bytes.readUInt16BE(2) : short === 127 ? Number(bytes.readBigUInt64BE(2)) : short;
  if (bytes.length < start + length) return undefined;
  return {
    final: (bytes[0]! & 0x80) !== 0,
    opcode: bytes[0]! & 15,
    text: bytes.subarray(start, start + length),
    size: start + length,
  };
}
