/**
 * One of the compared servers. It converts responses to texts that can be compared. In headers only
 * the revision is compared; everything after it is compared byte by byte. For watches only the
 * events of each watch are compared, not how they are split into responses.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { setTimeout as passed } from "node:timers/promises";
import {
  createWatchCancelRequest,
  createWatchCreateRequest,
  createWatchProgressRequest,
  decodeEvent,
  decodeLeaseTimeToLiveResponse,
  decodeResponseHeader,
  decodeWatchResponse,
  encodeLeaseTimeToLiveResponse,
  encodeWatchRequest,
  type WatchRequest,
} from "@etcd-ts/proto";
import type { UnaryRequest } from "./differential-requests.ts";

export interface CallResult {
  readonly revision: number;
  readonly text: string;
}

export class ComparedServer {
  /** Sent with each call, if it is not empty. */
  token = "";
  private readonly session: ClientHttp2Session;

  constructor(url: string) {
    // A connection error also fails each call.
    this.session = connect(url).on("error", () => {});
  }

  async call({ path, bytes }: UnaryRequest): Promise<CallResult> {
    const { status, message } = await this.send(path, bytes);
    return responseOf(status, path.endsWith("TimeToLive") ? inOrder(message) : message);
  }

  /** `status` is the gRPC code and message, separated by a space. Rejects if the server hangs. */
  send(path: string, bytes: Uint8Array): Promise<{ status: string; message: Buffer }> {
    const stream = this.open(path);
    stream.setTimeout(TIMEOUT_MS, () => stream.destroy(new Error(`no response to ${path}`)));
    stream.end(framed(bytes));
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let status = "";
      const onHeaders = (headers: Record<string, unknown>) => {
        if (headers["grpc-status"] !== undefined)
          status = `${headers["grpc-status"]} ${headers["grpc-message"] ?? ""}`;
      };
      stream.on("data", (chunk: Buffer) => chunks.push(chunk));
      stream.on("response", onHeaders);
      stream.on("trailers", onHeaders);
      stream.on("error", reject);
      stream.on("close", () => resolve({ status, message: Buffer.concat(chunks).subarray(5) }));
    });
  }

  watch(): WatchCall {
    return new WatchCall(this.open("/etcdserverpb.Watch/Watch"));
  }

  close(): void {
    this.session.destroy();
  }

  private open(path: string): ClientHttp2Stream {
    return this.session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...(this.token !== "" && { token: this.token }),
    });
  }
}

/** Id of the first watch on each stream. A stream without watches gets no progress responses. */
const FIRST_WATCH_ID = 99n;
const POLL_INTERVAL_MS = 10;
/** Only a server that hangs takes this long. */
const TIMEOUT_MS = 120_000;

/** A Watch stream. For each watch id it records the events in order. */
export class WatchCall {
  readonly histories = new Map<string, string[]>();
  /** Number of pending requests for watches. */
  private creations = 0;
  /** All watches of the stream have received everything up to this revision. */
  private notifiedRevision = 0;
  /**
   * Watches that a compaction has cancelled. Upstream keeps their ids, and sends their stream
   * no progress until the client cancels them too.
   */
  private readonly compacted = new Set<bigint>();
  private readonly stream: ClientHttp2Stream;
  private rest: Buffer = Buffer.alloc(0);

  constructor(stream: ClientHttp2Stream) {
    this.stream = stream;
    stream.on("data", (chunk: Buffer) => this.onData(chunk));
    // The session may end at any time.
    stream.on("error", () => {});
    const value = createWatchCreateRequest({ key: Buffer.from("nobody's"), watchId: FIRST_WATCH_ID });
    this.send({ case: "createRequest", value });
  }

  /** Resolves when the server has responded to every request for a watch. */
  async created(): Promise<void> {
    await until("watches were not created", () => this.creations === 0);
  }

  /**
   * Resolves when all watches of the stream have received everything up to the revision. None of
   * them may start after it.
   */
  async waitForEvents(revision: number): Promise<void> {
    this.notifiedRevision = 0;
    await until(`watches were not notified of revision ${revision}`, () => {
      if (this.notifiedRevision >= revision) return true;
      // The server does not respond to this while a watch is behind.
      this.send({ case: "progressRequest", value: createWatchProgressRequest() });
      return false;
    });
  }

  send(request: WatchRequest): void {
    if (request.case === "createRequest") this.creations++;
    this.stream.write(framed(encodeWatchRequest(request)));
  }

  private onData(chunk: Buffer): void {
    this.rest = Buffer.concat([this.rest, chunk]);
    while (this.rest.length >= 5 && this.rest.length >= 5 + this.rest.readUInt32BE(1)) {
      const end = 5 + this.rest.readUInt32BE(1);
      this.onResponse(this.rest.subarray(5, end));
      this.rest = this.rest.subarray(end);
    }
  }

  private onResponse(bytes: Buffer): void {
    const response = decodeWatchResponse(bytes);
    const { watchId, created, canceled, compactRevision, cancelReason, events } = response;
    if (watchId === -1n && !created && !canceled) {
      this.notifiedRevision = response.header?.revision ?? 0;
      return;
    }
    const history = this.histories.get(String(watchId)) ?? [];
    this.histories.set(String(watchId), history);
    if (created) this.creations--;
    if (created) history.push(`created ${canceled} ${cancelReason}`);
    else if (canceled && this.compacted.delete(watchId)) return;
    else if (canceled) history.push(`canceled ${compactRevision} ${cancelReason}`);
    else if (events.length === 0) history.push("progress");
    if (compactRevision > 0) {
      this.compacted.add(watchId);
      this.send({ case: "cancelRequest", value: createWatchCancelRequest({ watchId }) });
    }
    for (const event of events) {
      const { type, kv, prevKv } = decodeEvent(event);
      history.push(`${type === 1 ? "delete" : "put"} ${textOf(kv)} before ${textOf(prevKv)}`);
    }
  }
}

async function until(otherwise: string, isDone: () => boolean): Promise<void> {
  const limit = performance.now() + TIMEOUT_MS;
  while (!isDone()) {
    if (performance.now() > limit) throw new Error(otherwise);
    await passed(POLL_INTERVAL_MS);
  }
}

function responseOf(status: string, message: Buffer): CallResult {
  if (message.length === 0) return { revision: 0, text: status };
  // Field 1, the header, comes first.
  const headerEnd = 2 + message[1]!;
  const { revision } = decodeResponseHeader(message.subarray(2, headerEnd));
  return { revision, text: `${status} revision ${revision} ${textOf(message.subarray(headerEnd))}` };
}

/**
 * Removes what can differ: upstream lists the keys of a lease in any order, and the remaining
 * seconds depend on the moment.
 */
function inOrder(message: Buffer): Buffer {
  if (message.length === 0) return message;
  const response = decodeLeaseTimeToLiveResponse(message);
  const keys = [...response.keys].sort(Buffer.compare);
  return Buffer.from(encodeLeaseTimeToLiveResponse({ ...response, ttl: Math.sign(response.ttl), keys }));
}

function textOf(bytes: Uint8Array | undefined): string {
  return JSON.stringify(Buffer.from(bytes ?? []).toString("latin1"));
}

function framed(message: Uint8Array): Buffer {
  const frame = Buffer.alloc(5 + message.length);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, 5);
  return frame;
}
