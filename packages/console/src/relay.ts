/**
 * A JSON gateway in front of a gRPC client. The page contacts only its own origin, so this is how
 * it reaches other members. The relay forwards the caller's token, and the members authorize.
 */

import { type ByteBudget, errorMessage, withActivity } from "@etcd-ts/base";
import type { CallOptions, HttpGet, RpcClient } from "@etcd-ts/client";
import { type Call, ResponsePipe, Router, type StreamCall } from "@etcd-ts/grpc";
import { type Exchange, type Handler, NO_SNIFF, PLAIN_TEXT, respondWithError } from "@etcd-ts/http";
import { Gateway } from "@etcd-ts/json-gateway";
import { PROBE_PATH } from "@etcd-ts/ops/doctor";
import { Code, decodeClientRequest, ERRORS, EtcdError, type Method, statusOf } from "@etcd-ts/proto";

/**
 * Relayed requests for `/metrics` and `/livez` need no login, and each one holds a connection to
 * another member.
 */
const PAGES_IN_FLIGHT = 32;
/** The requests of a watch stream after the first are not subject to flow control. */
const FURTHER_REQUESTS_BYTES = 64 * 1024;

/** Selects a member by one of its advertised client URLs. */
export const MEMBER_HEADER = "grpc-metadata-member";
/** The targets that are relayed besides calls, by path. */
export const PAGES = new Map(["/metrics", PROBE_PATH].map((target) => [target.split("?")[0]!, target]));
const REQUEST_OVERHEAD_BYTES = 128;
const PAGE_TIMEOUT_MS = 10_000;
/** A member accepts no longer token, and huge headers make it close the shared connection. */
const TOKEN_BYTES_MAX = 16 * 1024;

export type Metadata = Record<string, string>;

interface RelayOptions {
  readonly client: RpcClient;
  readonly httpGet: HttpGet;
  readonly methods: readonly Method[];
  readonly budget: ByteBudget;
  /** The endpoint for an advertised URL. Undefined if it must not be contacted. */
  resolve(url: string, metadata: Metadata): Promise<string | undefined>;
  onUnexpected(error: unknown): void;
}

export function relay({ client, httpGet, methods, budget, resolve, onUnexpected }: RelayOptions): Handler {
  async function route(member: string | undefined, token: string | undefined) {
    if ((token?.length ?? 0) > TOKEN_BYTES_MAX) throw new EtcdError(ERRORS.invalidAuthToken);
    const metadata: Metadata = token === undefined ? {} : { token };
    if (member === undefined) return { metadata };
    const endpoint = await resolve(member, metadata);
    if (endpoint !== undefined) return { metadata, endpoint };
    throw new EtcdError({ code: Code.FailedPrecondition, message: "the console does not relay to this URL" });
  }

  function forward(call: Call, signal: AbortSignal, send: (options: CallOptions) => Promise<void>) {
    route(call.metadata.get("member"), call.metadata.get("authorization"))
      .then((options) => {
        // The page repeats such calls itself, and must learn at once that there is no leader.
        const isSingleAttempt = call.metadata.has("hasleader");
        if (isSingleAttempt) options.metadata.hasleader = "true";
        return withActivity(call, () => send({ ...options, signal, isSingleAttempt }));
      })
      .catch((error) => {
        // A client from another bundle has its own error classes.
        const { code, message } = error.status ?? statusOf(error);
        call.fail(code, message);
      });
  }

  /** The page sends one request on a stream, or one for each permitted range that it watches. */
  function forwardStream(method: Method<object>, call: StreamCall) {
    const pipe = new ResponsePipe(call);
    const { onCancel, onDrain } = pipe;
    // Pausing the call instead would hide the end of its request, and that of its connection.
    const waiting: Uint8Array[] = [];
    let send: ((request: Uint8Array) => void) | undefined;
    let furtherBytes = 0;
    const onMessage = (request: Uint8Array) => {
      if (send) {
        furtherBytes += request.length + REQUEST_OVERHEAD_BYTES;
        if (method.name === "Watch" && furtherBytes <= FURTHER_REQUESTS_BYTES) return send(request);
        onCancel();
        return call.fail(Code.InvalidArgument, "the console relays no more requests on this stream");
      }
      send = (further) => void waiting.push(further);
      forward(call, pipe.signal, async (options) => {
        const stream = client.stream(method, options);
        send = (next) => stream.send(decodeClientRequest(method, next));
        for (const next of [request, ...waiting.splice(0)]) send(next);
        if (method.name !== "Watch") stream.end();
        await pipe
          .send(stream, (response) => withActivity(call, () => method.response.encode(response)))
          .finally(() => stream.cancel());
      });
    };
    return { onMessage, onCancel, onDrain, onHalfClose() {} };
  }

  let pagesInFlight = 0;
  async function forwardPage(exchange: Exchange, path: string) {
    if (pagesInFlight === PAGES_IN_FLIGHT) return respondWithError(exchange, 429, "too many requests");
    const controller = new AbortController();
    const timer = setTimeout(() => controller.abort(), PAGE_TIMEOUT_MS).unref();
    exchange.onDisconnect = () => controller.abort();
    pagesInFlight++;
    try {
      const { endpoint } = await route(
        exchange.header(MEMBER_HEADER) ?? "",
        exchange.header("authorization"),
      );
      const { text, date = "" } = await httpGet(endpoint!, path, controller.signal);
      exchange.respond(200, [PLAIN_TEXT, NO_SNIFF, ["Member-Date", date]], text);
    } catch (error) {
      // For a name with several addresses, the error has only a code.
      const isRefused = (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
      respondWithError(exchange, 502, isRefused ? "connection refused" : errorMessage(error));
    } finally {
      pagesInFlight--;
      clearTimeout(timer);
    }
  }

  const router = new Router({ budget, onUnexpected });
  for (const method of methods as readonly Method<object>[]) {
    if (method.kind === "unary")
      router.addUnary(
        method.path,
        (call, bytes) => {
          const controller = new AbortController();
          call.data = controller;
          forward(call, controller.signal, async (options) => {
            const response = await client.invoke(method, decodeClientRequest(method, bytes), options);
            withActivity(call, () => call.respond(method.response.encode(response)));
          });
        },
        ({ data }) => data instanceof AbortController && data.abort(),
      );
    else if (method.kind === "serverStream")
      router.addServerStream(method.path, (call, request) => {
        const listener = forwardStream(method, call);
        listener.onMessage(request);
        return listener;
      });
    else router.addStream(method.path, (call) => forwardStream(method, call));
  }
  const gateway = new Gateway({ server: router, tlsHeaders: [] });
  return (exchange, url) =>
    PAGES.has(url.path) ? void forwardPage(exchange, PAGES.get(url.path)!) : gateway.serve(exchange, url);
}
