/**
 * Responses to malformed requests, which reach no route. The texts are upstream's, since probes
 * and scanners look for them. The connection ends after each.
 */

export interface Rejection {
  /** The status line, without the version. */
  readonly status: string;
  readonly body: string;
}

export const BAD_REQUEST = plain("400 Bad Request");
export const NO_HOST = plain("400 Bad Request: missing required Host header");
export const MALFORMED_HOST = plain("400 Bad Request: malformed Host header");
export const MALFORMED_NAME = plain("400 Bad Request: invalid header name");
export const HEAD_TOO_LARGE = plain("431 Request Header Fields Too Large");
export const UNKNOWN_ENCODING: Rejection = {
  status: "501 Not Implemented",
  body: "Unsupported transfer encoding",
};
export const UNKNOWN_VERSION = plain("505 HTTP Version Not Supported: unsupported protocol version");

export function encodeRejection({ status, body }: Rejection): string {
  const fields = "Content-Type: text/plain; charset=utf-8\r\nConnection: close\r\n";
  return `HTTP/1.1 ${status}\r\n${fields}\r\n${body}`;
}

function plain(status: string): Rejection {
  return { status, body: status };
}
