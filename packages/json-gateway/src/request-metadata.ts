/**
 * Converts the headers of an HTTP request to metadata and a timeout, and finds the encoding of its
 * bytes. Used for plain requests and for WebSocket handshakes.
 */

import { hostOf } from "@etcd-ts/base";
import { type CallOrigin, LocalMetadata, timeoutToMs, withoutCertificate } from "@etcd-ts/grpc";
import type { Exchange, RequestUrl } from "@etcd-ts/http";
import type { Status } from "@etcd-ts/proto";
import { badRequest } from "./gateway-error.ts";
import { QUOTED_BYTES_MAX } from "./limits.ts";

/** Headers that belong to HTTP itself. Services get them with a prefix. */
const PERMANENT = new Set(
  (
    "accept accept-charset accept-language accept-ranges authorization cache-control content-type cookie date expect from " +
    "if-match if-modified-since if-none-match if-schedule-tag-match if-unmodified-since max-forwards origin pragma referer " +
    "user-agent via warning"
  ).split(" "),
);
const PREFIX = "grpc-metadata-";

export interface CallContext {
  readonly metadata: LocalMetadata;
  /** Infinity if there is none. */
  readonly timeoutMs: number;
}

export type ContextOutcome =
  | {
      readonly ok: true;
      readonly context: CallContext;
      /** Whether keys and values are text, and not base64. */
      readonly textMode: boolean;
    }
  | { readonly ok: false; readonly rejected: Status };

export function callContext(exchange: Exchange, { query }: RequestUrl): ContextOutcome {
  const fields: string[] = [];
  for (let i = 0; i < exchange.fields.length; i += 2) {
    const rejected = addField(fields, exchange.fields[i]!, exchange.fields[i + 1]!);
    if (rejected !== undefined) return { ok: false, rejected };
  }
  fields.push("x-forwarded-for", forwardedFor(exchange), "x-forwarded-host", exchange.host);
  const timeout = exchange.header("grpc-timeout");
  const timeoutMs = timeout === undefined ? 0 : timeoutToMs(timeout);
  if (timeoutMs === undefined) return { ok: false, rejected: badRequest(`invalid grpc-timeout: ${timeout}`) };
  // Upstream has no such choice, and ignores the query. A typo here would store bytes that the
  // client did not mean.
  const encoding = query.get("encoding") ?? exchange.header("etcd-encoding") ?? "base64";
  if (encoding !== "utf8" && encoding !== "base64")
    return { ok: false, rejected: badRequest("unknown encoding: it is utf8 or base64") };
  // A timeout of zero means none.
  const context = { metadata: new LocalMetadata(fields), timeoutMs: timeoutMs || Number.POSITIVE_INFINITY };
  return { ok: true, context, textMode: encoding === "utf8" };
}

/** The origin of a gateway call. Its memory is charged to the client's connection. */
export function originOf(
  context: CallContext,
  client: Pick<Exchange, "peer" | "account" | "isHalfClosed">,
): CallOrigin {
  const { peer, account } = client;
  const hold = (bytes: number) => (bytes < 0 ? account.release(-bytes) : account.hold(bytes));
  return { ...context, peer: withoutCertificate(peer), hold, isDetached: () => client.isHalfClosed === true };
}

function addField(fields: string[], name: string, value: string): Status | undefined {
  const key = name.toLowerCase();
  if (key === "authorization") fields.push(key, value);
  if (PERMANENT.has(key)) fields.push(`grpcgateway-${key}`, value);
  if (!key.startsWith(PREFIX)) return undefined;
  if (key.endsWith("-bin")) {
    const broken = brokenBase64At(value);
    if (broken >= 0) {
      const reason = `illegal base64 data at input byte ${broken}`;
      return badRequest(`invalid binary header ${canonicalName(key.slice(0, QUOTED_BYTES_MAX))}: ${reason}`);
    }
  }
  fields.push(key.slice(PREFIX.length), value);
  return undefined;
}

function forwardedFor(exchange: Exchange): string {
  const before = exchange.header("x-forwarded-for");
  const address = hostOf(exchange.peer.address).replace(/^\[(.*)\]$/, "$1");
  return before === undefined ? address : `${before}, ${address}`;
}

/** `grpc-metadata-some-bin` becomes `Grpc-Metadata-Some-Bin`. */
function canonicalName(key: string): string {
  return key.replace(/(^|-)([a-z])/g, (_, dash: string, letter: string) => dash + letter.toUpperCase());
}

/**
 * The offset of the first invalid character, or −1 if the value is valid base64, with or without
 * padding.
 */
function brokenBase64At(value: string): number {
  const padded = value.length % 4 === 0;
  const letters = /^[A-Za-z\d+/]*/.exec(value)![0].length;
  const rest = value.slice(letters);
  if (rest === "") return !padded && letters % 4 === 1 ? letters - 1 : -1;
  return padded && (rest === "=" || rest === "==") ? -1 : letters;
}
