/**
 * Maps method paths to handlers. A router has no sockets: `GrpcServer` adds the HTTP/2 transport,
 * and `local-call.ts` is the in-process transport. Handlers cannot distinguish the two.
 */

import { ByteBudget, CODE_COUNT } from "@etcd-ts/base";
import { CompressionBudget } from "../message/compression.ts";
import { quoted, textOf } from "../message/error-text.ts";
import type {
  CancelReason,
  GrpcServerOptions,
  Metadata,
  MethodCounters,
  MethodKind,
  Peer,
  ServerStreamHandler,
  StreamHandler,
  UnaryCall,
  UnaryHandler,
} from "./types.ts";

export type UnaryCancelHandler = (call: UnaryCall, reason: CancelReason) => void;

export type Method =
  | {
      readonly kind: "unary";
      readonly counters: MethodCounters;
      readonly handler: UnaryHandler;
      readonly onCancel: UnaryCancelHandler | undefined;
    }
  | {
      readonly kind: "server_stream";
      readonly counters: MethodCounters;
      readonly handler: ServerStreamHandler;
    }
  | {
      readonly kind: "client_stream" | "bidi_stream";
      readonly counters: MethodCounters;
      readonly handler: StreamHandler;
    };

export function newCounters(path: string, kind: MethodKind): MethodCounters {
  return {
    path,
    kind,
    started: 0,
    handled: new Float64Array(CODE_COUNT),
    received: 0,
    sent: 0,
    receivedBytes: 0,
    sentBytes: 0,
    times: undefined,
    meter: undefined,
  };
}

/** The options that apply to every transport. */
export type RouterOptions = Pick<
  GrpcServerOptions,
  | "budget"
  | "maxReceiveMessageBytes"
  | "streamHighWaterBytes"
  | "slowCallMonitor"
  | "tracer"
  | "onUnexpected"
  | "isAuthenticated"
>;

const MIB = 1_048_576;

export const DEFAULT_ROUTER_OPTIONS: RouterOptions = {
  budget: new ByteBudget(1024 * MIB),
  maxReceiveMessageBytes: 4 * MIB,
  streamHighWaterBytes: MIB,
};

export class Router {
  readonly options: RouterOptions;
  readonly compression = new CompressionBudget();
  private readonly methods = new Map<string, Method>();
  private readonly services = new Set<string>();
  private readonly openEnded = new Set<string>();

  constructor(options: Partial<RouterOptions> = {}) {
    this.options = { ...DEFAULT_ROUTER_OPTIONS, ...options };
  }

  /**
   * Called after the in-process transport has run a handler. A plain router has no event loop, so
   * its owner ends the turn; `GrpcServer` schedules that itself.
   */
  expectTurnEnd(): void {}

  /** `onCancel` is called if a call ends before its handler has responded. */
  addUnary(path: string, handler: UnaryHandler, onCancel?: UnaryCancelHandler): void {
    this.add({ kind: "unary", counters: newCounters(path, "unary"), handler, onCancel });
  }

  addServerStream(path: string, handler: ServerStreamHandler): void {
    this.add({ kind: "server_stream", counters: newCounters(path, "server_stream"), handler });
  }

  /** The requests are a stream; the response is one too, or a single message. */
  addStream(
    path: string,
    handler: StreamHandler,
    kind: "client_stream" | "bidi_stream" = "bidi_stream",
  ): void {
    this.add({ kind, counters: newCounters(path, kind), handler });
  }

  add(method: Method): void {
    const { path } = method.counters;
    this.methods.set(path, method);
    this.services.add(path.slice(1, path.lastIndexOf("/")));
  }

  find(path: string): Method | undefined {
    return this.methods.get(path);
  }

  /** Called with the head of each call, so that a request with a valid token is not paced. */
  maybeOpenGate(peer: Peer, metadata: Metadata): void {
    if (peer.gate?.isAnonymous && this.options.isAuthenticated?.(peer, metadata)) peer.gate.open();
  }

  /** A graceful stop does not wait for calls of this method, such as watches. */
  markOpenEnded(path: string): void {
    this.openEnded.add(path);
  }

  /** Calls of this method last until the client ends them. */
  isOpenEnded(path: string): boolean {
    return this.openEnded.has(path);
  }

  /** Why no method has this path (a latin1 header value). */
  unknownText(path: string): string {
    const slash = path.lastIndexOf("/");
    if (!path.startsWith("/") || slash === 0) return `malformed method name: ${quoted(path)}`;
    const service = path.slice(1, slash);
    if (!this.services.has(service)) return `unknown service ${textOf(service)}`;
    return `unknown method ${textOf(path.slice(slash + 1))} for service ${service}`;
  }

  counters(): MethodCounters[] {
    return [...this.methods.values()].map((method) => method.counters);
  }
}
