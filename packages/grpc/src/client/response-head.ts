/** What a block of response headers or trailers means to a gRPC client. */

import { Code } from "@etcd-ts/base";

export interface ResponseHead {
  /** A 1xx response: the real one is still to come. */
  readonly isInterim: boolean;
  /** Messages may be compressed with gzip. */
  readonly gzip: boolean;
  /** The status that ends the call, if the block has one. */
  readonly status: CallStatus | undefined;
  /** Why no messages can follow: the response does not come from a gRPC server. */
  readonly rejection: CallStatus | undefined;
  readonly fields: readonly string[];
}

export interface CallStatus {
  readonly code: Code;
  readonly text: string;
}

/** Meaning of other HTTP statuses (gRPC over HTTP/2, "HTTP to gRPC Status Code Mapping"). */
const HTTP_CODES: Readonly<Record<string, Code>> = {
  "400": Code.Internal,
  "401": Code.Unauthenticated,
  "403": Code.PermissionDenied,
  "404": Code.Unimplemented,
  "429": Code.Unavailable,
  "502": Code.Unavailable,
  "503": Code.Unavailable,
  "504": Code.Unavailable,
};

export function validateResponse(fields: readonly string[]): ResponseHead {
  const fieldOf = (name: string): string | undefined => {
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  };
  const http = fieldOf(":status");
  const status = statusOf(fieldOf("grpc-status"), fieldOf("grpc-message"));
  const isForeign = http !== undefined && status === undefined && !isGrpc(http, fieldOf("content-type"));
  return {
    isInterim: http !== undefined && /^1..$/.test(http),
    gzip: fieldOf("grpc-encoding") === "gzip",
    status,
    rejection: isForeign ? foreignStatus(http) : undefined,
    fields,
  };
}

function isGrpc(http: string, contentType = ""): boolean {
  return http === "200" && contentType.startsWith("application/grpc");
}

function foreignStatus(http: string): CallStatus {
  const text = `unexpected HTTP status code received from server: ${http}`;
  return { code: HTTP_CODES[http] ?? Code.Unknown, text };
}

function statusOf(code: string | undefined, message = ""): CallStatus | undefined {
  if (code === undefined) return undefined;
  const number = /^\d{1,9}$/.test(code) ? Number(code) : Code.Unknown;
  return { code: number as Code, text: percentDecode(message) };
}

/** Invalid encodings are left as they are. */
function percentDecode(text: string): string {
  if (!text.includes("%")) return text;
  const bytes = text.replace(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, "latin1").toString("utf8");
}
