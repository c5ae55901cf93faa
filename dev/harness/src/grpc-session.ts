/**
 * A gRPC connection on Node's own HTTP/2, and so independent of this project's engine. It never
 * retries, so each result is one response of the server.
 */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type SecureClientSessionOptions,
} from "node:http2";

const PREFIX_BYTES = 5;

export interface GrpcResult {
  /** Undefined if the call was cut off, by either side. */
  code: number | undefined;
  /** The status message, percent-encoded as it was sent. */
  text: string;
  readonly messages: Buffer[];
}

export interface GrpcCallOptions {
  readonly token?: string | undefined;
  /** Cancels the call after this long without data. Default: two minutes. */
  readonly idleTimeoutMs?: number;
  /** Does not end the stream of requests. */
  readonly staysOpen?: boolean;
  /** Called with each message. Cancels the call by returning true. */
  readonly isLast?: (message: Buffer) => boolean;
}

export class GrpcSession {
  private readonly session: ClientHttp2Session;

  constructor(url: string, tls?: SecureClientSessionOptions) {
    // A connection error also ends each call.
    this.session = connect(url, tls).on("error", () => {});
  }

  get isClosed(): boolean {
    return this.session.closed || this.session.destroyed;
  }

  /** Sends one request, and resolves when the call has ended. Never rejects. */
  call(path: string, request: Uint8Array, options: GrpcCallOptions = {}): Promise<GrpcResult> {
    const result: GrpcResult = { code: undefined, text: "", messages: [] };
    if (this.isClosed) return Promise.resolve(result);
    return new Promise((resolve) => {
      const end = () => {
        resolve({ ...result, messages: [...result.messages] });
        stream.close(constants.NGHTTP2_CANCEL);
      };
      const stream = this.open(path, options.token, (message) => {
        result.messages.push(message);
        if (options.isLast?.(message)) end();
      });
      const onFields = ({ "grpc-status": code, "grpc-message": text = "" }: Record<string, unknown>) => {
        if (code !== undefined) Object.assign(result, { code: Number(code), text });
      };
      stream.on("response", onFields).on("trailers", onFields).on("close", end);
      stream.setTimeout(options.idleTimeoutMs ?? 120_000, end);
      if (options.staysOpen) stream.on("end", end).write(grpcFrame(request));
      else stream.end(grpcFrame(request));
    });
  }

  /** Starts a call, to which the caller writes `grpcFrame`s. An error only closes the stream. */
  open(path: string, token?: string, onMessage?: (message: Buffer) => void): ClientHttp2Stream {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" };
    const stream = this.session.request({ ...headers, ...(token && { token }) }).on("error", () => {});
    let chunks: Buffer[] = [];
    let [receivedBytes, neededBytes] = [0, PREFIX_BYTES];
    return stream.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      // Joining at every chunk would take quadratic time for a large message.
      for (receivedBytes += chunk.length; receivedBytes >= neededBytes; ) {
        const bytes = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
        neededBytes = PREFIX_BYTES + bytes.readUInt32BE(1);
        if (receivedBytes < neededBytes) return;
        onMessage?.(bytes.subarray(PREFIX_BYTES, neededBytes));
        chunks = [bytes.subarray(neededBytes)];
        [receivedBytes, neededBytes] = [receivedBytes - neededBytes, PREFIX_BYTES];
      }
    });
  }

  close(): void {
    this.session.destroy();
  }
}

/** The message with gRPC's length prefix. */
export function grpcFrame(message: Uint8Array): Buffer {
  const frame = Buffer.concat([Buffer.alloc(PREFIX_BYTES), message]);
  frame.writeUInt32BE(message.length, 1);
  return frame;
}
