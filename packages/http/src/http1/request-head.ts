/**
 * The head of a request: first line and header fields. They are checked in upstream's order, so
 * that a request with several faults gets the same response.
 */

import { allValues, firstValue, HeaderFields, hasWord, isToken, trimBlanks } from "./header-fields.ts";
import {
  BAD_REQUEST,
  MALFORMED_HOST,
  MALFORMED_NAME,
  NO_HOST,
  type Rejection,
  UNKNOWN_ENCODING,
  UNKNOWN_VERSION,
} from "./rejection.ts";

/** How the end of the body is found. A length of 0 means no body. */
export type BodyFraming = { readonly kind: "length"; readonly bytes: number } | { readonly kind: "chunked" };

export interface RequestHead {
  readonly method: string;
  /** The request target, as it was sent. */
  readonly target: string;
  /** From an absolute target, or else from the `Host` header. Empty if there is neither. */
  readonly host: string;
  /**
   * An HTTP/1.0 request: the response has no chunks, and the connection ends unless the client asks
   * to keep it.
   */
  readonly isHttp10: boolean;
  /** Name, value, name, value, ...; names as sent. */
  readonly fields: readonly string[];
  readonly framing: BodyFraming;
  /** The client wants to keep the connection. */
  readonly persistent: boolean;
  /** `continue`: the client waits for `100 Continue` before it sends the body. */
  readonly expectation: "none" | "continue" | "unknown";
}

interface RequestLine {
  readonly method: string;
  readonly target: string;
  readonly major: number;
  readonly minor: number;
  readonly host: string | undefined;
}

const VERSION = /^HTTP\/(\d)\.(\d)$/;
/** A longer number is above the maximum, or has zeros that nobody sends. */
const LENGTH = /^\d{1,40}$/;
const LENGTH_MAX = 2n ** 63n - 1n;
const NO_BODY: BodyFraming = { kind: "length", bytes: 0 };
const CHUNKED: BodyFraming = { kind: "chunked" };
/** Fields that would change what the head has already decided. */
const FORBIDDEN_TRAILERS = ["content-length", "trailer", "transfer-encoding"];

/** Parses the lines of a head, one by one, without their line ends. */
export class HeadParser {
  private line: RequestLine | undefined;
  private readonly fields = new HeaderFields();

  /** Returns undefined while the head is incomplete. */
  add(text: string): RequestHead | Rejection | undefined {
    if (this.line === undefined) {
      this.line = parseLine(text);
      return this.line === undefined ? BAD_REQUEST : undefined;
    }
    const outcome = this.fields.add(text);
    if (outcome === "more") return undefined;
    return outcome === "end" ? validateHead(this.line, this.fields.list) : outcome;
  }
}

export function isRejection(outcome: RequestHead | Rejection): outcome is Rejection {
  return "status" in outcome;
}

function parseLine(text: string): RequestLine | undefined {
  const [method, target, version, ...more] = text.split(" ", 4);
  if (target === undefined || version === undefined || more.length > 0) return undefined;
  const [, major, minor] = VERSION.exec(version) ?? [];
  if (!isToken(method!) || major === undefined) return undefined;
  const outcome = validateTarget(method!, target);
  if (!outcome.ok) return undefined;
  return { method: method!, target, major: Number(major), minor: Number(minor), host: outcome.host };
}

function validateHead(line: RequestLine, fields: readonly string[]): RequestHead | Rejection {
  const hosts = allValues(fields, "host");
  if (hosts.length > 1) return BAD_REQUEST;
  const isHttp10 = line.major === 1 && line.minor === 0;
  const framing = framingOf(fields, isHttp10);
  if ("status" in framing) return framing;
  if (line.major !== 1) return UNKNOWN_VERSION;
  const rejection = validateHost(line, hosts[0]) ?? validateName(fields);
  if (rejection !== undefined) return rejection;
  return {
    method: line.method,
    target: line.target,
    host: line.host || (hosts[0] ?? ""),
    isHttp10,
    fields,
    framing,
    persistent: persists(fields, framing, isHttp10),
    expectation: expectationOf(fields, framing, isHttp10),
  };
}

function framingOf(fields: readonly string[], isHttp10: boolean): BodyFraming | Rejection {
  const encodings = isHttp10 ? [] : allValues(fields, "transfer-encoding");
  const isChunked = encodings.length === 1 && encodings[0]!.toLowerCase() === "chunked";
  if (encodings.length > 0 && !isChunked) return UNKNOWN_ENCODING;
  const lengths = allValues(fields, "content-length");
  const length = lengths.length === 0 ? NO_BODY : lengthOf(lengths);
  if (length === undefined) return BAD_REQUEST;
  if (!isChunked) return length;
  const trailers = allValues(fields, "trailer");
  const isForbidden = trailers.some((list) => FORBIDDEN_TRAILERS.some((name) => hasWord(list, name)));
  return isForbidden ? BAD_REQUEST : CHUNKED;
}

/** The same length may be given twice. */
function lengthOf(values: readonly string[]): BodyFraming | undefined {
  const [first = ""] = values;
  if (!LENGTH.test(first) || values.some((value) => trimBlanks(value) !== first)) return undefined;
  return BigInt(first) > LENGTH_MAX ? undefined : { kind: "length", bytes: Number(first) };
}

function validateHost({ method, minor }: RequestLine, host: string | undefined): Rejection | undefined {
  if (host === undefined) return minor > 0 && method !== "CONNECT" ? NO_HOST : undefined;
  return isHost(host) ? undefined : MALFORMED_HOST;
}

/** Rejects names with a blank before the colon, which earlier checks let pass. */
function validateName(fields: readonly string[]): Rejection | undefined {
  return fields.some((name, i) => i % 2 === 0 && !isToken(name)) ? MALFORMED_NAME : undefined;
}

function expectationOf(
  fields: readonly string[],
  framing: BodyFraming,
  isHttp10: boolean,
): RequestHead["expectation"] {
  const expected = firstValue(fields, "expect") ?? "";
  if (expected === "") return "none";
  if (!hasWord(expected, "100-continue")) return "unknown";
  const hasBody = framing.kind === "chunked" || framing.bytes > 0;
  return hasBody && !isHttp10 ? "continue" : "none";
}

/**
 * Whether the connection can continue. A length is ignored if there are chunks, and so are chunks
 * in HTTP/1.0. But then nothing after the request is served: a proxy in front that sees another end
 * could mix up the requests of two clients.
 */
function persists(fields: readonly string[], framing: BodyFraming, isHttp10: boolean): boolean {
  const connection = allValues(fields, "connection");
  if (connection.some((list) => hasWord(list, "close"))) return false;
  const isAmbiguous = firstValue(fields, isHttp10 ? "transfer-encoding" : "content-length") !== undefined;
  if (isAmbiguous && (isHttp10 || framing.kind === "chunked")) return false;
  return !isHttp10 || connection.some((list) => hasWord(list, "keep-alive"));
}

// The target of a request line: `/path?query`, `http://host/path?query`, `*`, or `host:port` for
// CONNECT. This only finds malformed requests; the routes check the path.

const CONTROL = /[^\x21-\x7e\x80-\xff]/;
const BROKEN_ESCAPE = /%(?![\da-fA-F]{2})/;
const SCHEME = /^[a-zA-Z][a-zA-Z\d+.-]*:/;
const HOST = /^[^:[\]]*(?::\d*)?$|^\[[\da-fA-F:.%]+\](?::\d*)?$/;
const FOREIGN_TO_HOSTS = /[^!$%&'()*+,\-.:;=[\]_~\da-zA-Z]/;

/** The result: whether the target is valid, and its host. */
export interface TargetOutcome {
  readonly ok: boolean;
  /** The host of an absolute target, which takes precedence over the `Host` header. */
  readonly host?: string;
}

const MALFORMED: TargetOutcome = { ok: false };
const PLAIN: TargetOutcome = { ok: true };

function validateTarget(method: string, target: string): TargetOutcome {
  if (target === "" || CONTROL.test(target)) return MALFORMED;
  if (target === "*") return PLAIN;
  const queryStart = target.indexOf("?");
  const path = queryStart < 0 ? target : target.slice(0, queryStart);
  if (target.startsWith("/")) return BROKEN_ESCAPE.test(path) ? MALFORMED : PLAIN;
  if (method === "CONNECT") return validateAuthority(path);
  const scheme = SCHEME.exec(path)?.[0];
  if (scheme === undefined) return MALFORMED;
  const rest = path.slice(scheme.length);
  if (!rest.startsWith("/")) return PLAIN;
  if (BROKEN_ESCAPE.test(rest)) return MALFORMED;
  return rest.startsWith("//") ? validateAuthority(rest.slice(2)) : PLAIN;
}

function validateAuthority(text: string): TargetOutcome {
  const [authority = ""] = text.split("/", 1);
  const host = authority.slice(authority.lastIndexOf("@") + 1);
  return isHost(host) && HOST.test(host) ? { ok: true, host } : MALFORMED;
}

/** Whether a `Host` header has only characters of hosts and ports. Their order is not checked. */
function isHost(text: string): boolean {
  return !FOREIGN_TO_HOSTS.test(text);
}
