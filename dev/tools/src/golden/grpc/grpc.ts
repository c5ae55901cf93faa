/**
 * gRPC over node:http2, at the level of frames and headers, and how a call is recorded.
 *
 *   call /etcdserverpb.KV/Put            the method, then request metadata if any
 *   send {...}                           a request message in proto3 JSON
 *   ----
 *   headers 200 content-type=...         response headers ("trailers-only"
 *         when they also end the stream)
 *   message {...}                        a response message
 *   status 0 OK                          from the trailers, then other trailers
 */

import http2 from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync, gzipSync } from "node:zlib";
import { protobuf } from "@etcd-ts/harness";
import type { CaseRun, Transcript } from "../case-run.ts";
import type { Json, Mask, MaskOptions } from "../mask.ts";
import type { CaseMember } from "../sandbox.ts";

const CALL_TIMEOUT_MS = 60_000;
const STATUS_NAMES = [
  "OK",
  "Canceled",
  "Unknown",
  "InvalidArgument",
  "DeadlineExceeded",
  "NotFound",
  "AlreadyExists",
  "PermissionDenied",
  "ResourceExhausted",
  "FailedPrecondition",
  "Aborted",
  "OutOfRange",
  "Unimplemented",
  "Internal",
  "Unavailable",
  "DataLoss",
  "Unauthenticated",
];

interface Show extends MaskOptions {
  /** Replaces the usual lines of the response messages. */
  readonly messages?: (messages: Json[]) => string[];
}

export interface CallOptions {
  readonly metadata?: http2.OutgoingHttpHeaders | undefined;
  readonly headers?: http2.OutgoingHttpHeaders;
  /** Standard headers to leave out. */
  readonly omit?: string[];
  readonly show?: Show;
  /** The value of `grpc-timeout`. */
  readonly timeout?: string;
  readonly timeoutMs?: number;
  readonly gzip?: boolean;
  readonly raw?: boolean;
}

/** Frames one message: compression flag, length, bytes. */
export function frame(bytes: Buffer, compressed = false) {
  const payload = compressed ? gzipSync(bytes) : bytes;
  const head = Buffer.alloc(5);
  head.writeUInt8(compressed ? 1 : 0, 0);
  head.writeUInt32BE(payload.length, 1);
  return Buffer.concat([head, payload]);
}

/** A connection to one member; all that is called through it goes to one transcript. */
export class Grpc {
  readonly mask: Mask;
  readonly out: Transcript;
  readonly url: string;
  /** Sent with every call. */
  metadata: http2.OutgoingHttpHeaders = {};
  /** Applies to every call. */
  show: Show = {};
  private current: http2.ClientHttp2Session | undefined;

  constructor(t: CaseRun, member: CaseMember, { file }: { file?: string | undefined } = {}) {
    this.mask = t.mask;
    this.out = t.file(file);
    this.url = member.proxyUrl ?? member.clientUrl;
  }

  get session() {
    if (!this.current || this.current.closed || this.current.destroyed) {
      this.current = http2.connect(this.url, { rejectUnauthorized: false });
      this.current.on("error", () => {});
    }
    return this.current;
  }

  /** A unary call. Returns the decoded, unmasked response, or undefined after an error. */
  async call(title: string, method: string, request: object = {}, options: CallOptions = {}) {
    const stream = this.open(title, method, options);
    stream.send(request, options);
    stream.halfClose({ quietly: true });
    await stream.end();
    return stream.messages[0];
  }

  /** A call that is not recorded. */
  async quietly(method: string, request: object = {}, options: CallOptions = {}) {
    const stream = new Stream(this, undefined, method, options);
    stream.send(request, options);
    stream.halfClose({ quietly: true });
    await stream.ended(options.timeoutMs ?? CALL_TIMEOUT_MS);
    return { message: stream.messages[0], status: stream.status, text: stream.statusText };
  }

  /** Waits until `key` exists, or until it is gone. Records nothing. */
  async waitForKey(key: string, exists = true) {
    const signal = AbortSignal.timeout(CALL_TIMEOUT_MS);
    const count = async () =>
      (await this.quietly("/etcdserverpb.KV/Range", { key })).message?.kvs?.length ?? 0;
    while ((await count()) > 0 !== exists) await sleep(10, undefined, { signal });
  }

  /** Opens a call whose messages the case sends and awaits itself. */
  open(title: string, method: string, options: CallOptions = {}) {
    this.out.title(title);
    return new Stream(this, this.out, method, options);
  }

  close() {
    this.current?.destroy();
  }
}

export class Stream {
  readonly messages: Json[] = [];
  http!: http2.ClientHttp2Stream;
  status: number | undefined;
  statusText = "";
  trailers: http2.IncomingHttpHeaders | undefined;
  closed = false;
  lastSize = 0;
  /** The number of messages that are already in the transcript. */
  shown = 0;
  reset: string | undefined;
  private headers: http2.IncomingHttpHeaders | undefined;
  private trailersOnly = false;
  private headersShown = false;
  private endShown = false;
  private buffer = Buffer.alloc(0);
  private readonly oddities: string[] = [];
  private readonly waiting = new Set<() => void>();
  private readonly timeout: string | undefined;
  private readonly mask: Mask;
  private readonly show: Show;
  private readonly requestType: string;
  private readonly responseType: string;

  constructor(
    grpc: Grpc,
    private readonly out: Transcript | undefined,
    method: string,
    { metadata = {}, headers = {}, omit = [], show = {}, timeout, gzip }: CallOptions = {},
  ) {
    this.timeout = timeout;
    this.mask = grpc.mask;
    this.show = { ...grpc.show, ...show };
    const path = method.startsWith("/") ? method : `/${method}`;
    [, this.requestType, this.responseType] = protobuf.schema.methods[path] ?? ["unary", "", ""];
    this.write(`call ${path}`);
    const sentMetadata = {
      ...grpc.metadata,
      ...metadata,
      ...(timeout ? { "grpc-timeout": timeout } : {}),
      ...(gzip ? { "grpc-encoding": "gzip" } : {}),
    };
    for (const [name, value] of Object.entries({ ...sentMetadata, ...headers }))
      this.write(`${name}: ${this.mask.text(String(value)).slice(0, 200)}`);
    for (const name of omit) this.write(`(without ${name})`);
    const all: http2.OutgoingHttpHeaders = {
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...sentMetadata,
      ...headers,
    };
    for (const name of omit) delete all[name];
    this.start(grpc.session, all);
  }

  private start(session: http2.ClientHttp2Session, headers: http2.OutgoingHttpHeaders) {
    try {
      this.http = session.request(headers, { endStream: false });
    } catch (error) {
      this.closed = true;
      this.reset = (error as NodeJS.ErrnoException).code;
      return;
    }
    this.http.on("response", (got, flags) => {
      this.headers = got;
      this.trailersOnly = (flags & 1) === 1;
      if (this.trailersOnly) this.onTrailers(got);
      this.wake();
    });
    this.http.on("trailers", (got) => {
      this.onTrailers(got);
      this.wake();
    });
    this.http.on("data", (data) => this.onData(data));
    this.http.on("error", (error: NodeJS.ErrnoException) => {
      this.reset ??= error.code;
    });
    this.http.on("close", () => {
      if (this.http.rstCode) this.reset = `reset ${this.http.rstCode}`;
      this.closed = true;
      this.wake();
    });
  }

  private onTrailers(got: http2.IncomingHttpHeaders) {
    this.trailers = got;
    this.status = Number(got["grpc-status"]);
    this.statusText = percentDecode(String(got["grpc-message"] ?? ""));
  }

  private onData(data: Buffer) {
    this.buffer = Buffer.concat([this.buffer, data]);
    while (
      this.responseType &&
      this.buffer.length >= 5 &&
      this.buffer.length >= 5 + this.buffer.readUInt32BE(1)
    ) {
      const compressed = this.buffer[0] === 1;
      const payload = this.buffer.subarray(5, 5 + this.buffer.readUInt32BE(1));
      this.buffer = this.buffer.subarray(5 + payload.length);
      if (compressed) this.oddities.push("the message is compressed");
      this.messages.push(
        protobuf.decode(this.responseType, compressed ? gunzipSync(payload) : payload, this.oddities),
      );
      this.lastSize = payload.length;
    }
    this.wake();
  }

  private wake() {
    for (const check of [...this.waiting]) check();
  }

  private until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const finish = (result: boolean) => {
        clearTimeout(timer);
        this.waiting.delete(check);
        resolve(result);
      };
      const check = () => {
        if (condition()) finish(true);
        else if (this.closed) finish(false);
      };
      const timer = setTimeout(() => finish(false), timeoutMs);
      this.waiting.add(check);
      check();
    });
  }

  private write(text: string) {
    this.out?.line(text);
  }

  /**
   * Sends a message: an object, or the bytes of one, or with `raw` bytes that are not even framed.
   */
  send(request: object, { gzip = false, raw = false } = {}) {
    const bytes = Buffer.isBuffer(request) ? request : protobuf.encode(this.requestType, request);
    this.write(`send ${this.requestText(request, bytes)}`);
    if (!this.closed) this.http.write(raw ? bytes : frame(bytes, gzip));
  }

  private requestText(request: object, bytes: Buffer) {
    if (Buffer.isBuffer(request))
      return bytes.length > 100 ? `${bytes.length} bytes` : `bytes ${bytes.toString("hex")}`;
    const text = JSON.stringify(this.mask.json(protobuf.decode(this.requestType, bytes)));
    return text.length > 3000 ? `${text.slice(0, 200)}... (${bytes.length} bytes)` : text;
  }

  halfClose({ quietly = false } = {}) {
    if (!quietly) this.write("half-close");
    if (!this.closed) this.http.end();
  }

  cancel() {
    this.write("cancel");
    this.http.close(http2.constants.NGHTTP2_CANCEL);
  }

  /** Awaits `count` more messages and writes them down; fewer are written with a remark. */
  async receive(count = 1, { timeoutMs = 30_000 } = {}) {
    const goal = this.shown + count;
    const got = await this.until(() => this.messages.length >= goal, timeoutMs);
    const messages = this.messages.slice(this.shown, goal);
    this.showMessages(goal);
    if (!got) {
      this.write(this.closed ? "(ended)" : "(no more messages)");
      if (this.closed) this.showEnd();
    }
    return messages;
  }

  /** Watches for a while and records that nothing came, or what did. */
  async silence(ms = 400) {
    const came = await this.until(() => this.messages.length > this.shown || this.closed, ms);
    if (!came) {
      this.write("(nothing comes)");
      return;
    }
    this.showMessages(this.messages.length);
    if (this.closed) this.showEnd();
  }

  async ended(timeoutMs: number) {
    return this.until(() => this.closed, timeoutMs);
  }

  /** Awaits the end of the call and records the rest. */
  async end({ timeoutMs = CALL_TIMEOUT_MS } = {}) {
    const done = await this.ended(timeoutMs);
    this.showMessages(this.messages.length);
    if (done) this.showEnd();
    else {
      this.write("(still open)");
      this.http.close(http2.constants.NGHTTP2_CANCEL);
    }
    return this.messages;
  }

  private showHeaders() {
    if (this.headersShown) return;
    this.headersShown = true;
    this.write("----");
    if (!this.headers || (this.trailersOnly && this.deadlinePassed())) return;
    const { ":status": status, ...rest } = this.headers;
    const fields = Object.entries(rest)
      .filter(([name]) => name !== "grpc-status" && name !== "grpc-message" && name !== "date")
      .sort();
    const kind = this.trailersOnly ? "trailers-only" : "headers";
    this.write(
      [
        `${kind} ${status}`,
        ...fields.map(([name, value]) => `${name}=${JSON.stringify(this.mask.text(String(value)))}`),
      ].join(" "),
    );
  }

  private showMessages(upTo: number) {
    this.showHeaders();
    const end = Math.min(upTo, this.messages.length);
    const messages = this.messages.slice(this.shown, end);
    this.shown = Math.max(this.shown, end);
    const lines = this.show.messages
      ? this.show.messages(messages)
      : messages.map((message) => `message ${JSON.stringify(this.mask.json(message, this.show))}`);
    for (const line of lines) this.write(line);
    for (const oddity of new Set(this.oddities.splice(0))) this.write(`odd: ${oddity}`);
  }

  // In upstream the handler, what it waits for and a timer of the transport race when a deadline
  // passes.
  private deadlinePassed() {
    if (!this.timeout) return false;
    return (
      this.status === 4 ||
      (this.status === 14 && this.statusText === "etcdserver: request timed out") ||
      (!this.trailers && this.reset === "reset 8")
    );
  }

  private showEnd() {
    if (this.endShown) return;
    this.endShown = true;
    if (this.buffer.length > 0)
      this.write(`body ${JSON.stringify(this.mask.text(this.buffer.toString("latin1").slice(0, 300)))}`);
    if (this.deadlinePassed()) {
      this.write("(deadline passed: status 4, status 14 or RST_STREAM CANCEL)");
      return;
    }
    if (!this.trailers) {
      this.write(`(no status: ${this.reset ?? "the stream just ended"})`);
      return;
    }
    const name = STATUS_NAMES[this.status!] ?? "?";
    const message = this.mask.text(this.statusText);
    this.write(
      `status ${this.trailers["grpc-status"]} ${name}${message ? ` ${JSON.stringify(message)}` : ""}`,
    );
    if (this.trailersOnly) return;
    for (const [key, value] of Object.entries(this.trailers).sort()) {
      if (key !== "grpc-status" && key !== "grpc-message")
        this.write(`trailer ${key}: ${this.mask.text(String(value))}`);
    }
  }
}

function percentDecode(text: string) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
