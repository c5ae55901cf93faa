/**
 * One of the compared servers. It converts responses to texts that can be compared. In headers only
 * the revision is compared; everything after it is compared byte by byte. For watches only the
 * events of each watch are compared, not how they are split into responses.
 */

import type { ClientHttp2Stream } from "node:http2";
import { GrpcSession, grpcFrame, until } from "@etcd-ts/harness";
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
import { withoutKeysOnlyLeases } from "./keys-only-leases.ts";

export interface CallResult {
  readonly revision: number;
  readonly text: string;
}

export class ComparedServer {
  /** Sent with each call, if it is not empty. */
  token = "";
  private readonly session: GrpcSession;

  constructor(url: string) {
    this.session = new GrpcSession(url);
  }

  async call({ path, bytes }: UnaryRequest): Promise<CallResult> {
    const { status, message } = await this.send(path, bytes);
    if (path.endsWith("TimeToLive")) return responseOf(status, inOrder(message));
    return responseOf(status, withoutKeysOnlyLeases(path, bytes, message));
  }

  /** `status` is the gRPC code and message, separated by a space. Rejects if the server hangs. */
  async send(path: string, bytes: Uint8Array): Promise<{ status: string; message: Buffer }> {
    const { code, text, messages } = await this.session.call(path, bytes, { token: this.token });
    if (code === undefined) throw new Error(`no response to ${path}`);
    return { status: `${code} ${text}`, message: Buffer.concat(messages) };
  }

  watch(): WatchCall {
    return new WatchCall(this.session, this.token);
  }

  close(): void {
    this.session.close();
  }
}

/** Id of the first watch on each stream. A stream without watches gets no progress responses. */
const FIRST_WATCH_ID = 99n;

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

  constructor(session: GrpcSession, token: string) {
    this.stream = session.open("/etcdserverpb.Watch/Watch", token, (bytes) => this.onResponse(bytes));
    const value = createWatchCreateRequest({ key: Buffer.from("nobody's"), watchId: FIRST_WATCH_ID });
    this.send({ case: "createRequest", value });
  }

  /** Resolves when the server has responded to every request for a watch. */
  async created(): Promise<void> {
    await until(() => this.creations === 0, { failure: "watches were not created", intervalMs: 10 });
  }

  /**
   * Resolves when all watches of the stream have received everything up to the revision. None of
   * them may start after it.
   */
  async waitForEvents(revision: number): Promise<void> {
    this.notifiedRevision = 0;
    const isNotified = () => {
      if (this.notifiedRevision >= revision) return true;
      // The server does not respond to this while a watch is behind.
      this.send({ case: "progressRequest", value: createWatchProgressRequest() });
      return false;
    };
    await until(isNotified, { failure: `watches were not notified of revision ${revision}`, intervalMs: 10 });
  }

  send(request: WatchRequest): void {
    if (request.case === "createRequest") this.creations++;
    this.stream.write(grpcFrame(encodeWatchRequest(request)));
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
