/** The head of a response and the framing of its body, in upstream's order. */

/** Name and value. */
export type ResponseField = readonly [string, string];

export interface ResponseHead {
  readonly status: number;
  readonly fields: readonly ResponseField[];
  /** Length of the body. Undefined if it is streamed. */
  readonly length: number | undefined;
}

/** What the request and its connection require of the response. */
export interface ResponseConstraints {
  /** The request is HTTP/1.0. */
  readonly isHttp10: boolean;
  /** The request was a HEAD. */
  readonly isHeadOnly: boolean;
  /** The connection serves further requests. */
  readonly persistent: boolean;
}

const LINE_END = /[\r\n]+/g;
const CHUNK_END = Buffer.from("\r\n");
export const LAST_CHUNK = Buffer.from("0\r\n\r\n");
export const CONTINUE = Buffer.from("HTTP/1.1 100 Continue\r\n\r\n");

export function hasBody(status: number): boolean {
  return status >= 200 && status !== 204 && status !== 304;
}

export function encodeHead(head: ResponseHead, terms: ResponseConstraints): string {
  const lines = [`HTTP/1.${terms.isHttp10 ? 0 : 1} ${head.status} ${reasonOf(head.status)}`];
  for (const [name, value] of head.fields) {
    if (name !== "Connection") lines.push(`${name}: ${value.replace(LINE_END, " ")}`);
  }
  lines.push(`Date: ${new Date().toUTCString()}`, ...framingFields(head, terms));
  return `${lines.join("\r\n")}\r\n\r\n`;
}

/**
 * Whether only the end of the connection can mark the end of the response. This is so for HTTP/1.0
 * and an unknown length.
 */
export function endsWithConnection({ status, length }: ResponseHead, terms: ResponseConstraints): boolean {
  return terms.isHttp10 && length === undefined && hasBody(status) && !terms.isHeadOnly;
}

/** Encodes one chunk. It is copied into one buffer if that is cheaper than two more writes. */
export function encodeChunk(bytes: Uint8Array): Uint8Array[] {
  const size = `${bytes.length.toString(16)}\r\n`;
  if (bytes.length > COPIED_BYTES_MAX) return [Buffer.from(size, "latin1"), bytes, CHUNK_END];
  const chunk = Buffer.allocUnsafe(size.length + bytes.length + CHUNK_END.length);
  for (let i = 0; i < size.length; i++) chunk[i] = size.charCodeAt(i);
  chunk.set(bytes, size.length);
  chunk.set(CHUNK_END, size.length + bytes.length);
  return [chunk];
}

const COPIED_BYTES_MAX = 16 * 1024;

function framingFields({ status, length }: ResponseHead, terms: ResponseConstraints): string[] {
  const fields: string[] = [];
  const isEmptyHead = terms.isHeadOnly && length === 0;
  if (hasBody(status) && length !== undefined && !isEmptyHead) fields.push(`Content-Length: ${length}`);
  if (terms.persistent && terms.isHttp10) fields.push("Connection: keep-alive");
  if (!terms.persistent && !terms.isHttp10) fields.push("Connection: close");
  if (isChunked({ status, length }, terms)) fields.push("Transfer-Encoding: chunked");
  return fields;
}

export function isChunked(
  { status, length }: Pick<ResponseHead, "status" | "length">,
  { isHttp10, isHeadOnly }: ResponseConstraints,
): boolean {
  return length === undefined && !isHttp10 && !isHeadOnly && hasBody(status);
}

function reasonOf(status: number): string {
  return REASONS[status] ?? `status code ${status}`;
}

const REASONS: Readonly<Record<number, string>> = {
  200: "OK",
  201: "Created",
  202: "Accepted",
  204: "No Content",
  206: "Partial Content",
  301: "Moved Permanently",
  302: "Found",
  303: "See Other",
  304: "Not Modified",
  307: "Temporary Redirect",
  308: "Permanent Redirect",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  406: "Not Acceptable",
  408: "Request Timeout",
  409: "Conflict",
  410: "Gone",
  411: "Length Required",
  412: "Precondition Failed",
  413: "Request Entity Too Large",
  415: "Unsupported Media Type",
  416: "Requested Range Not Satisfiable",
  417: "Expectation Failed",
  421: "Misdirected Request",
  426: "Upgrade Required",
  429: "Too Many Requests",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  501: "Not Implemented",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Gateway Timeout",
  505: "HTTP Version Not Supported",
};
