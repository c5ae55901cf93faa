/**
 * The JSON gateway as a transport, over `fetch`. A call is one POST. The responses of a stream
 * arrive as lines of JSON; its requests must all be sent in the tick in which it was opened.
 */

import { allServices, Code, ERRORS, type Method, type Status } from "@etcd-ts/proto";
import type { Channel, ChannelCall, ChannelCallOptions, ChannelListener } from "../rpc/channel.ts";
import { checkOptions, FUNCTION, isObject } from "../runtime/arguments.ts";
import { noop, startTimer } from "../runtime/timers.ts";
import { messageFromJson, messageToJson } from "./json-message.ts";

/** The options of {@link gateway}. */
export interface GatewayOptions {
  /** Replaces the global `fetch`, for example to add headers or client certificates. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
}

/**
 * The transport over etcd's JSON gateway, for the option `channel`. It is the default in browsers.
 * An endpoint may have a path, for a gateway behind a reverse proxy.
 */
export function gateway(options: GatewayOptions = {}): (endpoint: string) => Channel {
  const { fetch: send = fetch } = checkOptions(options, { fetch: FUNCTION });
  const methods = allServices.flatMap((service) => Object.values<Method>(service.methods));
  return (endpoint) => {
    if (/^unixs?:/i.test(endpoint)) throw new TypeError("the gateway transport needs an HTTP endpoint");
    const base = (/^https?:\/\//i.test(endpoint) ? endpoint : `http://${endpoint}`).replace(/\/+$/, "");
    const isCrossOrigin = pageOrigin() !== undefined && pageOrigin() !== new URL(base).origin;
    const post: Post = (path, init) => {
      // etcd's CORS policy does not allow this header, so the browser would block the request.
      if (isCrossOrigin) delete init.headers["grpc-metadata-hasleader"];
      return send(base + path, init);
    };
    return {
      isReady: true,
      isHalfDuplex: true,
      open: (path, listener, call) =>
        new GatewayCall(post, methods.find((method) => method.path === path)!, listener, call),
      close: noop,
    };
  };
}

/** The origin of the page or worker. Undefined outside a browser. */
export function pageOrigin(): string | undefined {
  return (globalThis as { origin?: string }).origin;
}

type Post = (path: string, init: RequestInit & { headers: Record<string, string> }) => Promise<Response>;

const OK: Status = { code: Code.OK, message: "" };
/**
 * These codes prove that a request was not sent. Browsers do not say why a request failed, so there
 * every failure has an unknown outcome.
 */
const CONNECT_ERRORS = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "UND_ERR_CONNECT_TIMEOUT"];
/** The gRPC codes for HTTP errors of a proxy, which have no gRPC status in their body. */
const HTTP_CODES: Readonly<Record<number, Code>> = {
  401: Code.Unauthenticated,
  403: Code.PermissionDenied,
  404: Code.Unimplemented,
  429: Code.Unavailable,
  502: Code.Unavailable,
  503: Code.Unavailable,
  504: Code.Unavailable,
};

class GatewayCall implements ChannelCall {
  private readonly method: Method;
  private readonly listener: ChannelListener;
  private readonly controller = new AbortController();
  private readonly cancelTimer: () => void;
  private body = "";
  private isSent = false;
  private resumed: Promise<void> | undefined;
  resume = noop;

  constructor(post: Post, method: Method, listener: ChannelListener, options: ChannelCallOptions) {
    this.method = method;
    this.listener = listener;
    this.cancelTimer = startTimer(options.timeoutMs, () => this.finish(ERRORS.contextDeadlineExceeded));
    Promise.resolve()
      .then(() => this.exchange(post, options.metadata))
      .then(
        (status) => this.finish(status),
        (error) => {
          const message = `${error?.message}${error?.cause?.message ? `: ${error.cause.message}` : ""}`;
          this.finish({ code: Code.Unavailable, message }, CONNECT_ERRORS.includes(error?.cause?.code));
        },
      );
  }

  send(message: Uint8Array): void {
    if (this.isSent) throw new TypeError("over the gateway, a stream must send all its requests at once");
    const { request } = this.method;
    this.body += `${JSON.stringify(messageToJson(request.typeName, request.decode(message)))}\n`;
  }

  end(): void {}

  stop(): void {
    this.finish(ERRORS.contextCanceled);
  }

  pause(): void {
    this.resumed = new Promise((resolve) => {
      this.resume = resolve;
    });
  }

  private async exchange(post: Post, metadata: readonly string[]): Promise<Status> {
    const { name, kind, gatewayPaths } = this.method;
    const { signal } = this.controller;
    signal.throwIfAborted();
    this.isSent = true;
    if (!gatewayPaths[0]) return { code: Code.Unimplemented, message: `the gateway does not serve ${name}` };
    const headers = headersOf(metadata);
    const response = await post(gatewayPaths[0], { method: "POST", headers, body: this.body, signal });
    if (!response.ok) return httpStatus(response.status, await response.text());
    if (kind === "unary") this.deliver(await response.json());
    else
      for await (const line of linesOf(response.body!)) {
        const { result, error } = JSON.parse(line);
        if (error !== undefined) return httpStatus(response.status, line);
        this.deliver(result);
        await this.resumed;
      }
    return OK;
  }

  private deliver(json: unknown): void {
    this.controller.signal.throwIfAborted();
    const { response } = this.method;
    this.listener.onMessage(response.encode(messageFromJson(response.typeName, json)));
  }

  private finish({ code, message }: Status, isUnsent = !this.isSent): void {
    if (this.controller.signal.aborted) return;
    this.controller.abort();
    this.cancelTimer();
    this.resume();
    this.listener.onStatus({ code, text: message }, isUnsent);
  }
}

function headersOf(metadata: readonly string[]): Record<string, string> {
  const headers: Record<string, string> = { "content-type": "application/json" };
  for (let i = 0; i < metadata.length; i += 2)
    headers[metadata[i] === "token" ? "authorization" : `grpc-metadata-${metadata[i]}`] = metadata[i + 1]!;
  return headers;
}

/** A stream wraps its status in `error`, and etcd 3.5 calls the code `grpc_code` there. */
function httpStatus(httpCode: number, body: string): Status {
  try {
    const json = JSON.parse(body);
    const { grpc_code, code = grpc_code, message } = isObject(json.error) ? json.error : json;
    if (code > Code.OK && code <= Code.Unauthenticated && typeof message === "string")
      return { code, message };
  } catch {
    // The response is not etcd's.
  }
  return {
    code: HTTP_CODES[httpCode] ?? Code.Unknown,
    message: `HTTP ${httpCode}: ${body.slice(0, 200).trim()}`,
  };
}

async function* linesOf(body: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let partial = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = decoder.decode(chunk.value, { stream: true }).split("\n");
    lines[0] = partial + lines[0];
    partial = lines.pop()!;
    yield* lines.filter((line) => line !== "");
  }
  if (partial !== "") yield partial;
}
