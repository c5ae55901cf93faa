/**
 * An HTTP/2 connection that repeats unary gRPC calls as fast as they are completed, with a fixed
 * number at a time. It reads and writes frames directly, because the client must use less CPU than
 * the measured server. It supports flow control, but nothing else that a correct server does not
 * need. Header compression is off, so that the end of a call can be recognized by its bytes.
 */
import net from "node:net";
import tls from "node:tls";
import {
  ACK,
  DATA,
  END_STREAM,
  FRAME_HEADER_BYTES,
  frame,
  GOAWAY,
  HEADERS,
  PING,
  PREFACE,
  RST_STREAM,
  requestHead,
  SETTINGS,
  uint32,
  WINDOW_INITIAL,
  WINDOW_UPDATE,
} from "./frames.ts";

const WINDOW_REFILL = 2 ** 29;
/** Size of the output buffer, which is larger than any call. */
const OUT_BYTES = 65_536;
/**
 * Number of slots for start times, which is larger than the number of open calls on a connection.
 */
const STARTS = 4096;

/** "grpc-status: 0" as servers write it without a dynamic table: plain or Huffman-coded. */
const NAMES = [Buffer.from("grpc-status"), Buffer.from([0x9a, 0xca, 0xc8, 0xb2, 0x12, 0x34, 0xda, 0x8f])];
const ZEROS = [Buffer.from([1, 0x30]), Buffer.from([0x81, 0x07])];

interface ConnectionOptions {
  readonly next: () => Buffer | undefined;
  readonly done: (latencyMs: number, ok: boolean) => void;
  readonly lost: (reason: string) => void;
  readonly tlsOptions?: tls.ConnectionOptions | undefined;
}

export class Connection {
  private socket: net.Socket;
  private head;
  private next;
  private done;
  private lost;
  private nextStream = 1;
  private sendWindow = WINDOW_INITIAL;
  private consumed = 0;
  /**
   * The output of the next flush is the first `filled` bytes of `out`. The flush passes them to
   * the socket.
   */
  private out = Buffer.allocUnsafeSlow(OUT_BYTES);
  private filled = 0;
  /** Number of calls that wait for the server's window. */
  private waiting = 0;
  /** Number of free slots for which `next` had no call. */
  private idle = 0;
  private rest = Buffer.alloc(0);
  private skip = 0;
  private starts = new Float64Array(STARTS);
  private stopped = false;
  /** The header block of the last response that was an error. */
  lastFailure = Buffer.alloc(0);

  /**
   * `next()` returns the framed message of the next call, or undefined if there is none.
   * `done(latencyMs, ok)` is called at the end of each call, and `lost(reason)` at the end of the
   * connection.
   */
  constructor(url: string, path: string, { next, done, lost, tlsOptions }: ConnectionOptions) {
    const { hostname: host, port, protocol } = new URL(url);
    this.next = next;
    this.done = done;
    this.lost = lost;
    this.head = requestHead(path, `${host}:${port}`, protocol.slice(0, -1));
    this.socket =
      protocol === "https:"
        ? tls.connect({ host, port: Number(port), ALPNProtocols: ["h2"], ...tlsOptions })
        : net.connect({ host, port: Number(port), noDelay: true });
    this.socket.setNoDelay?.(true);
  }

  /** Opens the connection and keeps `streams` calls running. */
  async start(streams: number) {
    const socket = this.socket;
    await new Promise((resolve, reject) => {
      socket.once(socket instanceof tls.TLSSocket ? "secureConnect" : "connect", resolve);
      socket.once("error", reject);
    });
    socket.on("error", (error) => this.fail(error.message));
    socket.on("close", () => this.fail("closed"));
    socket.on("data", (chunk) => this.onData(chunk));
    socket.write(PREFACE);
    for (let i = 0; i < streams; i++) this.call();
    this.flush();
  }

  /** Asks `next` again for the free slots. */
  resume() {
    const idle = this.idle;
    this.idle = 0;
    for (let i = 0; i < idle; i++) this.call();
    this.flush();
  }

  stop() {
    this.stopped = true;
    this.socket.destroy();
  }

  private fail(reason: string) {
    if (this.stopped) return;
    this.stopped = true;
    this.lost(reason);
  }

  private call() {
    if (this.sendWindow < WINDOW_INITIAL / 2) {
      this.waiting++;
      return;
    }
    const body = this.next();
    if (body === undefined) {
      this.idle++;
      return;
    }
    const id = this.nextStream;
    this.nextStream += 2;
    this.starts[(id >> 1) % STARTS] = performance.now();
    this.sendWindow -= body.length;
    const headBytes = this.head.length;
    const at = this.reserve(headBytes + FRAME_HEADER_BYTES + body.length);
    const out = this.out;
    out.set(this.head, at);
    out.writeUInt32BE(id, at + 5);
    const data = at + headBytes;
    out.writeUIntBE(body.length, data, 3);
    out[data + 3] = DATA;
    out[data + 4] = END_STREAM;
    out.writeUInt32BE(id, data + 5);
    out.set(body, data + FRAME_HEADER_BYTES);
  }

  private send(bytes: Buffer) {
    this.out.set(bytes, this.reserve(bytes.length));
  }

  /** Reserves this many bytes of output. Returns their position. */
  private reserve(bytes: number) {
    if (this.filled + bytes > this.out.length) this.flush();
    if (bytes > this.out.length) this.out = Buffer.allocUnsafeSlow(bytes);
    const at = this.filled;
    this.filled += bytes;
    return at;
  }

  private flush() {
    if (this.filled === 0 || this.stopped) return;
    this.socket.write(this.out.subarray(0, this.filled));
    const rest = this.out.subarray(this.filled);
    this.out = rest.length >= OUT_BYTES / 4 ? rest : Buffer.allocUnsafeSlow(OUT_BYTES);
    this.filled = 0;
  }

  private onData(chunk: Buffer) {
    this.consumed += chunk.length;
    let data = chunk;
    if (this.rest.length > 0) {
      data = Buffer.concat([this.rest, chunk]);
      this.rest = Buffer.alloc(0);
    }
    let at = Math.min(this.skip, data.length);
    this.skip -= at;
    while (data.length - at >= FRAME_HEADER_BYTES) {
      const size = data.readUIntBE(at, 3);
      const type = data[at + 3]!;
      // The contents of responses are skipped.
      const held = type === DATA ? 0 : size;
      if (data.length - at - FRAME_HEADER_BYTES < held) break;
      const start = at + FRAME_HEADER_BYTES;
      this.onFrame(type, data[at + 4]!, data.readUInt32BE(at + 5), data, start, start + held);
      at = start + size;
      if (at > data.length) {
        this.skip = at - data.length;
        at = data.length;
      }
    }
    if (at < data.length) this.rest = Buffer.from(data.subarray(at));
    if (this.consumed > WINDOW_REFILL) {
      this.send(frame(WINDOW_UPDATE, 0, 0, uint32(this.consumed)));
      this.consumed = 0;
    }
    this.flush();
  }

  private onFrame(type: number, flags: number, id: number, data: Buffer, lo: number, hi: number) {
    switch (type) {
      case HEADERS:
        if (flags & END_STREAM) {
          const ok = isOk(data, lo, hi);
          if (!ok) this.lastFailure = Buffer.from(data.subarray(lo, hi));
          this.onEnd(id, ok);
        }
        return;
      case RST_STREAM:
        return this.onEnd(id, false);
      case SETTINGS:
        if (!(flags & ACK)) this.send(frame(SETTINGS, ACK, 0));
        return;
      case PING:
        if (!(flags & ACK)) this.send(frame(PING, ACK, 0, data.subarray(lo, hi)));
        return;
      case WINDOW_UPDATE:
        if (id === 0) this.onWindow(data.readUInt32BE(lo));
        return;
      case GOAWAY:
        return this.fail(`GOAWAY with code ${data.readUInt32BE(lo + 4)}`);
    }
  }

  private onEnd(id: number, ok: boolean) {
    this.done(performance.now() - this.starts[(id >> 1) % STARTS]!, ok);
    this.call();
  }

  private onWindow(more: number) {
    this.sendWindow += more;
    const waiting = this.waiting;
    this.waiting = 0;
    for (let i = 0; i < waiting; i++) this.call();
  }
}

/** The last header block with that status. Most blocks are equal to it. */
let lastOk = Buffer.alloc(0);

/** Whether the trailers in `data[lo..hi)` have the status OK. */
export function isOk(data: Buffer, lo: number, hi: number) {
  if (lastOk.length === hi - lo && lastOk.compare(data, lo, hi) === 0) return true;
  const ok = saysOk(data.subarray(lo, hi));
  if (ok) lastOk = Buffer.from(data.subarray(lo, hi));
  return ok;
}

function saysOk(block: Buffer) {
  for (const name of NAMES) {
    const at = block.indexOf(name);
    if (at !== -1) return ZEROS.some((zero) => block.subarray(at + name.length).indexOf(zero) === 0);
  }
  return false;
}
