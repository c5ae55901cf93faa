/**
 * A request's header block, validated once: the fields that the engine needs, and what is wrong
 * with them. Equal blocks of one connection share a head (see header-cache.ts), so apart from
 * `memo` it never changes after construction. Blocks that differ only in the time-out share the
 * results of one validation (`withTimeoutOf`) and the memo.
 *
 * If a head has several faults, the one that upstream finds first counts. Upstream parses
 * gRPC requests itself and accepts much there that HTTP/2 forbids. For all other requests it is
 * strict, and so are we.
 */

import { Code } from "@etcd-ts/base";
import { ErrorCode } from "../http2/frame.ts";
import { base64ErrorOffset, quoted } from "../message/error-text.ts";
import { parseTimeout } from "../message/timeout.ts";
import type { Metadata } from "./types.ts";

export type Fault =
  | { readonly kind: "reset"; readonly code: ErrorCode }
  | { readonly kind: "status"; readonly http: number; readonly code: Code; readonly text: string };

const GRPC_TYPE = "application/grpc";
const RESERVED = new Set([
  "content-type",
  "user-agent",
  "grpc-message-type",
  "grpc-encoding",
  "grpc-message",
  "grpc-status",
  "grpc-timeout",
  "te",
]);
/** Header fields that only HTTP/1.1 connections may use. */
const CONNECTION_FIELDS = new Set(["keep-alive", "proxy-connection", "transfer-encoding", "upgrade"]);
const FIELD_NAME = /^[!#$%&'*+\-.^_`|~0-9a-z]+$/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what a value must not hold
const BAD_VALUE = /[\x00-\x08\x0a-\x1f\x7f]/;

export class RequestHead implements Metadata {
  method = "";
  path = "";
  scheme = "";
  authority = "";
  /** What follows `application/grpc+` or `application/grpc;`. */
  contentSubtype = "";
  /** The content type contains `application/grpc`. */
  mentionsGrpc = false;
  /** Value of `grpc-encoding`. Empty means the same as `identity`. */
  encoding = "";
  timeoutMs = Number.POSITIVE_INFINITY;
  /**
   * Length of the body, if the client announced it and the request is not gRPC; otherwise infinite.
   */
  contentLength = Number.POSITIVE_INFINITY;
  /** Size of the list as HTTP/2 counts it. */
  readonly listBytes: number;
  fault: Fault | undefined = undefined;
  private notes: { memo: unknown } = { memo: undefined };
  private readonly list: readonly string[];
  private fieldsStart = 0;
  /** Index of the time-out's value in the list, if there is exactly one; otherwise 0. */
  private timeoutAt = 0;

  /** `list` is the decoded block: name, value, name, value, ...; pseudo-headers come first. */
  constructor(list: readonly string[], listBytes: number, model?: RequestHead) {
    this.list = list;
    this.listBytes = listBytes;
    if (model !== undefined) this.copy(model);
    else {
      this.fieldsStart = this.takePseudoHeaders(list);
      if (this.fault === undefined) this.validate();
    }
  }

  /** A GET as browsers and `curl` send it. Their users see only the body of a response. */
  get isHttpGet(): boolean {
    return this.method === "GET" && !this.has("content-type");
  }

  get fields(): readonly string[] {
    return this.list.slice(this.fieldsStart);
  }

  get memo(): unknown {
    return this.notes.memo;
  }

  set memo(value: unknown) {
    this.notes.memo = value;
  }

  /**
   * The head of a list that differs from this one only in the time-out. Undefined if it differs in
   * more.
   */
  withTimeoutOf(list: readonly string[]): RequestHead | undefined {
    const { timeoutAt } = this;
    if (timeoutAt === 0 || this.fault !== undefined || list.length !== this.list.length) return undefined;
    for (let i = 0; i < list.length; i++) {
      if (list[i] !== this.list[i] && i !== timeoutAt) return undefined;
    }
    const timeoutMs = parseTimeout(list[timeoutAt]!);
    if (typeof timeoutMs === "string") return undefined;
    const head = new RequestHead(list, this.listBytes, this);
    head.timeoutMs = timeoutMs;
    return head;
  }

  private copy(model: RequestHead): void {
    this.method = model.method;
    this.path = model.path;
    this.scheme = model.scheme;
    this.authority = model.authority;
    this.contentSubtype = model.contentSubtype;
    this.mentionsGrpc = model.mentionsGrpc;
    this.encoding = model.encoding;
    this.notes = model.notes;
    this.fieldsStart = model.fieldsStart;
    this.timeoutAt = model.timeoutAt;
  }

  get(name: string): string | undefined {
    const { list } = this;
    for (let i = this.fieldsStart; i < list.length; i += 2) {
      if (list[i] === name) return list[i + 1];
    }
    return undefined;
  }

  getBinary(name: string): Uint8Array | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : Buffer.from(value, "base64");
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  private takePseudoHeaders(list: readonly string[]): number {
    const seen = new Set<string>();
    let i = 0;
    for (; i < list.length && list[i]!.startsWith(":"); i += 2) {
      const name = list[i]!;
      const value = list[i + 1]!;
      if (seen.has(name) || BAD_VALUE.test(value)) this.malformed();
      seen.add(name);
      if (name === ":method") this.method = value;
      else if (name === ":path") this.path = value;
      else if (name === ":scheme") this.scheme = value;
      else if (name === ":authority") this.authority = value;
      else this.malformed();
    }
    return i;
  }

  private validate(): void {
    const { list } = this;
    let validType = false;
    let contentType = "";
    let hosts = 0;
    let metadataFault: string | undefined;
    for (let i = this.fieldsStart; i < list.length; i += 2) {
      const name = list[i]!;
      const value = list[i + 1]!;
      if (!FIELD_NAME.test(name) || BAD_VALUE.test(value) || name === "connection") {
        this.malformed();
        return;
      }
      if (name === "content-type") {
        if (!validType) contentType = value;
        validType = this.takeContentType(value) || validType;
      } else if (name === "host") hosts++;
      else if (name === "grpc-encoding") this.encoding = value === "identity" ? "" : value;
      else if (name === "grpc-timeout") metadataFault ??= this.takeTimeout(value, i + 1);
      else if (name.endsWith("-bin") && !RESERVED.has(name)) metadataFault ??= binaryFault(name, value);
    }
    if (!this.mentionsGrpc && !this.isValidHttp()) {
      this.malformed();
      return;
    }
    if (hosts === 1 && this.authority === "") this.authority = this.get("host") as string;
    this.fault = this.firstFault(hosts, validType ? undefined : contentType, metadataFault);
  }

  private isValidHttp(): boolean {
    if (this.method === "" || this.scheme === "" || this.path === "") return false;
    const { list } = this;
    for (let i = this.fieldsStart; i < list.length; i += 2) {
      const name = list[i]!;
      const value = list[i + 1]!;
      if (CONNECTION_FIELDS.has(name) || (name === "te" && value !== "trailers")) return false;
      if (name === "content-length" && !this.takeContentLength(value)) return false;
    }
    return true;
  }

  private takeContentLength(value: string): boolean {
    const length = /^[0-9]+$/.test(value) ? Number(value) : -1;
    const before = this.contentLength;
    this.contentLength = length;
    return length >= 0 && (before === length || before === Number.POSITIVE_INFINITY);
  }

  private firstFault(
    hosts: number,
    badType: string | undefined,
    metadataFault: string | undefined,
  ): Fault | undefined {
    if (hosts > 1) {
      const authorities = this.authority === "" ? 0 : 1;
      const text = `num values of :authority: ${authorities}, num values of host: ${hosts}, both must only have 1 value as per HTTP/2 spec`;
      return { kind: "status", http: 400, code: Code.Internal, text };
    }
    if (badType !== undefined) {
      const text = `invalid gRPC request content-type ${quoted(badType)}`;
      return { kind: "status", http: 415, code: Code.InvalidArgument, text };
    }
    if (metadataFault !== undefined) {
      return { kind: "status", http: 400, code: Code.Internal, text: metadataFault };
    }
    if (this.method !== "POST") {
      const text = `Received a HEADERS frame with :method ${quoted(this.method)} which should be POST`;
      return { kind: "status", http: 405, code: Code.Internal, text };
    }
    return undefined;
  }

  private takeContentType(value: string): boolean {
    if (value.includes(GRPC_TYPE)) this.mentionsGrpc = true;
    if (!value.startsWith(GRPC_TYPE)) return false;
    if (value.length === GRPC_TYPE.length) return true;
    const separator = value[GRPC_TYPE.length];
    if (separator !== "+" && separator !== ";") return false;
    this.contentSubtype = value.slice(GRPC_TYPE.length + 1);
    return true;
  }

  private takeTimeout(value: string, at: number): string | undefined {
    const timeout = parseTimeout(value);
    if (typeof timeout === "string") return `malformed grpc-timeout: ${timeout}`;
    this.timeoutMs = timeout;
    this.timeoutAt = this.timeoutAt === 0 ? at : 0;
    return undefined;
  }

  private malformed(): void {
    this.fault = { kind: "reset", code: ErrorCode.PROTOCOL_ERROR };
  }
}

/** Whether all fields are ordinary ones, as trailers require. */
export function areFields(list: readonly string[]): boolean {
  for (let i = 0; i < list.length; i += 2) {
    if (!FIELD_NAME.test(list[i]!) || BAD_VALUE.test(list[i + 1]!)) return false;
  }
  return true;
}

function binaryFault(name: string, value: string): string | undefined {
  const brokenAt = base64ErrorOffset(value);
  if (brokenAt < 0) return undefined;
  return `malformed binary metadata ${quoted(value)} in header ${quoted(name)}: illegal base64 data at input byte ${brokenAt}`;
}

const MODELS_MAX = 4;
/** Larger heads are rare, and would waste memory as long as the connection lasts. */
const MODEL_BYTES_MAX = 4096;

/**
 * Turns the fields of header blocks into request heads. Calls with a deadline usually differ only
 * in their time-out. So a few heads are kept as models, and later ones copy their results.
 */
export class HeadValidator {
  private readonly models: RequestHead[] = [];
  private nextModel = 0;

  readonly validate = (fields: readonly string[], listBytes: number): RequestHead => {
    for (const model of this.models) {
      const head = model.withTimeoutOf(fields);
      if (head !== undefined) return head;
    }
    const head = new RequestHead(fields, listBytes);
    if (head.timeoutMs !== Number.POSITIVE_INFINITY && listBytes <= MODEL_BYTES_MAX) {
      this.models[this.nextModel] = head;
      this.nextModel = (this.nextModel + 1) % MODELS_MAX;
    }
    return head;
  };
}
