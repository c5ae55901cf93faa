/**
 * Forwards the calls that have one request. Messages pass as bytes, and are decoded only where the
 * namespace or the cache needs their keys. The client library provides failover, and never repeats
 * a key-value write that a member may have applied.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import type { RpcClient } from "@etcd-ts/client";
import type { Router, StreamCall, UnaryCall } from "@etcd-ts/grpc";
import { type Codec, KVService, LeaseService, type Method, services } from "@etcd-ts/proto";
import { callerOf, failCall } from "./caller.ts";
import { type KvRequest, type KvResponse, type Namespace, rangesOf } from "./namespace.ts";
import type { RangeCache } from "./range-cache.ts";

const { range, rangeStream, put, deleteRange, txn } = KVService.methods;
const { leaseTimeToLive } = LeaseService.methods;

/** These methods can change the result of a read, but their requests do not say of which. */
const CLEARS_CACHE = /^(Compact|LeaseRevoke|AuthEnable|Lock|Unlock|Campaign|Proclaim|Resign)$/;
/** Counted against a client's memory budget: what the client library buffers for a stream. */
const STREAM_BUFFER_BYTES = 2 * 1024 * 1024;
const IDLE_CONTROLLERS_MAX = 1024;

const BYTES: Codec<Uint8Array> = {
  typeName: "bytes",
  create: () => EMPTY_BYTES,
  decode: (bytes, start, end) => bytes.subarray(start, end),
  encode: (bytes) => bytes,
  sizeOf: (bytes) => bytes.length,
  write(bytes, target, position) {
    target.set(bytes, position);
    return position + bytes.length;
  },
};

type Handler = (call: UnaryCall, request: Uint8Array) => Promise<Uint8Array>;

export class Forwarder {
  private readonly client: RpcClient;
  private readonly namespace: Namespace | undefined;
  private readonly cache: RangeCache;
  /** Reused, because an AbortSignal is expensive to create. */
  private readonly idleControllers: AbortController[] = [];

  constructor(client: RpcClient, namespace: Namespace | undefined, cache: RangeCache) {
    this.client = client;
    this.namespace = namespace;
    this.cache = cache;
  }

  addTo(router: Router): void {
    for (const method of services.flatMap(({ methods }) => Object.values<Method>(methods))) {
      if (method.kind === "unary") addUnary(router, method, this.handlerOf(method));
      if (method.kind !== "serverStream") continue;
      router.addServerStream(method.path, (call, request) => {
        const controller = new AbortController();
        let wake = () => {};
        const drained = () =>
          new Promise<void>((resolve) => {
            wake = resolve;
          });
        this.forwardStream(method, call, request, controller.signal, drained).catch((error) =>
          failCall(call, error),
        );
        return {
          onDrain: () => wake(),
          onCancel() {
            controller.abort();
            wake();
          },
        };
      });
    }
  }

  private handlerOf(method: Method): Handler {
    if (method === range) return this.cachedRange();
    for (const write of [put, deleteRange, txn]) if (method === write) return this.invalidating(write);
    const { namespace, cache } = this;
    const forward = this.unchanged(method);
    if (CLEARS_CACHE.test(method.name))
      return (call, bytes) => forward(call, bytes).finally(() => cache.clear());
    if (method !== leaseTimeToLive || namespace === undefined) return forward;
    return async (call, bytes) => {
      const response = leaseTimeToLive.response.decode(await forward(call, bytes));
      return leaseTimeToLive.response.encode({ ...response, keys: namespace.stripKeys(response.keys) });
    };
  }

  private cachedRange(): Handler {
    const load = this.namespaced(range);
    // A cached response must not be older than a linearizable one that a client has already seen.
    const bypass = this.invalidating(range);
    return (call, bytes) => {
      const request = range.request.decode(bytes);
      const { isAnonymous, metadata } = callerOf(call);
      if (!request.serializable || !isAnonymous || metadata.hasleader) return bypass(call, bytes);
      return this.cache.read(bytes, request, () => load(call, bytes));
    };
  }

  /** Invalidates after an error too, because the write may have been applied. */
  private invalidating(method: Method<KvRequest, KvResponse>): Handler {
    const forward = this.namespaced(method);
    return async (call, bytes) => {
      try {
        return await forward(call, bytes);
      } finally {
        if (this.cache.size > 0) this.cache.invalidate(rangesOf(method.request.decode(bytes)));
      }
    };
  }

  private namespaced(method: Method<KvRequest, KvResponse>): Handler {
    const { namespace } = this;
    const forward = this.unchanged(method);
    if (namespace === undefined) return forward;
    return async (call, bytes) => {
      const request = method.request.encode(namespace.prefixRequest(method.request.decode(bytes)));
      const response = method.response.decode(await forward(call, request));
      namespace.stripResponse(response);
      return method.response.encode(response);
    };
  }

  private unchanged(method: Method): Handler {
    const raw = { ...method, request: BYTES, response: BYTES };
    return async (call, bytes) => {
      const controller = this.idleControllers.pop() ?? new AbortController();
      call.data = controller;
      try {
        return await this.client.invoke(raw, bytes, {
          metadata: callerOf(call).metadata,
          timeoutMs: call.deadline - performance.now(),
          signal: controller.signal,
        });
      } finally {
        call.data = undefined;
        if (!controller.signal.aborted && this.idleControllers.length < IDLE_CONTROLLERS_MAX)
          this.idleControllers.push(controller);
      }
    };
  }

  private async forwardStream(
    method: Method,
    call: StreamCall,
    bytes: Uint8Array,
    signal: AbortSignal,
    drained: () => Promise<void>,
  ): Promise<void> {
    const namespace = method === rangeStream ? this.namespace : undefined;
    const request = namespace?.prefixRequest(range.request.decode(bytes)) ?? method.request.decode(bytes);
    const stream = this.client.stream(
      { ...method, response: BYTES },
      { metadata: callerOf(call).metadata, signal },
    );
    try {
      stream.send(request as object); // Every decoded message is an object.
      stream.end();
      for await (const response of stream) {
        if (call.send(namespace ? stripChunk(namespace, response) : response)) continue;
        call.hold(STREAM_BUFFER_BYTES);
        if (call.finished) return;
        await drained();
        call.hold(-STREAM_BUFFER_BYTES);
      }
      call.end();
    } finally {
      stream.cancel();
    }
  }
}

/** Adds or replaces a method. An AbortController in `call.data` is aborted on cancellation. */
export function addUnary(router: Router, { path }: Method, handler: Handler): void {
  router.addUnary(
    path,
    async (call, request) => {
      try {
        call.respond(await handler(call, request));
      } catch (error) {
        failCall(call, error);
      }
    },
    ({ data }) => data instanceof AbortController && data.abort(),
  );
}

function stripChunk(namespace: Namespace, bytes: Uint8Array): Uint8Array {
  const chunk = rangeStream.response.decode(bytes);
  namespace.stripResponse(chunk.rangeResponse);
  return rangeStream.response.encode(chunk);
}
