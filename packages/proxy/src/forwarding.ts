/**
 * Forwards the calls that have one request. Messages pass as bytes, and are decoded only where a
 * layer needs their content. From the client to the member, the layers are the cache, leasing, the
 * namespace, ordering and the balancer.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import type { RpcClient } from "@etcd-ts/client";
import { ResponsePipe, type Router, type StreamCall, type UnaryCall } from "@etcd-ts/grpc";
import {
  Code,
  type Codec,
  decodeClientRequest,
  ERRORS,
  EtcdError,
  KVService,
  type Method,
  services,
} from "@etcd-ts/proto";
import { BalancedCall, type Balancer } from "./balancer.ts";
import { callerOf, type Forward, failCall } from "./caller.ts";
import { isKvMethod, type Namespace, rangesOf } from "./namespace.ts";
import type { Ordering } from "./ordering.ts";
import type { RangeCache } from "./range-cache.ts";

const { range, rangeStream } = KVService.methods;

/** These methods can change the result of a read, but their requests do not say which reads. */
const CLEARS_CACHE = /^(Compact|LeaseRevoke|AuthEnable|Lock|Unlock|Campaign|Proclaim|Resign)$/;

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

export interface ForwarderParts {
  /** For unary calls. */
  readonly forward: Forward;
  /** For server streams. */
  readonly client: RpcClient;
  readonly namespace: Namespace | undefined;
  readonly ordering: Ordering | undefined;
  readonly cache: RangeCache;
}

export class Forwarder {
  constructor(private readonly parts: ForwarderParts) {}

  addTo(router: Router): void {
    for (const method of services.flatMap(({ methods }) => Object.values<Method>(methods))) {
      if (method.kind === "unary")
        router.addUnary(
          method.path,
          (call, request) => void this.forwardUnary(call, method, request),
          ({ data }) => data instanceof BalancedCall && data.cancel(),
        );
      if (method.kind !== "serverStream") continue;
      router.addServerStream(method.path, (call, request) => {
        const pipe = new ResponsePipe(call);
        this.forwardStream(method, call, request, pipe).catch((error) => failCall(call, error));
        return pipe;
      });
    }
  }

  private async forwardUnary(call: UnaryCall, method: Method, bytes: Uint8Array): Promise<void> {
    const { forward, cache, ordering } = this.parts;
    const { isAnonymous, metadata } = callerOf(call);
    const mayCache = method === range && isAnonymous && !metadata.hasleader && ordering === undefined;
    // A cache hit is served without an await, so that the engine holds back the requests of a
    // client that does not read.
    const cached = mayCache ? cache.get(bytes) : undefined;
    if (cached !== undefined) return call.respondParts([cached]);
    try {
      const read = mayCache ? decodeClientRequest(range, bytes) : undefined;
      if (read?.serializable)
        return call.respondParts([await cache.load(bytes, read, forward(call, method, bytes))]);
      call.respondParts([await forward(call, method, bytes)]);
    } catch (error) {
      failCall(call, error);
    }
    if (cache.size > 0) this.invalidate(method, bytes);
  }

  /**
   * Drops the cached ranges that a request names. This is done after errors too, because the write
   * may have been applied. It is also done after uncached reads, because a cached response must not
   * be older than one that a client has already seen.
   */
  private invalidate(method: Method, bytes: Uint8Array): void {
    const { cache } = this.parts;
    if (CLEARS_CACHE.test(method.name)) return cache.clear();
    try {
      if (isKvMethod(method)) cache.invalidate(rangesOf(decodeClientRequest(method, bytes)));
    } catch {
      cache.clear(); // An upstream member accepts deeper txns than the proxy decodes.
    }
  }

  private async forwardStream(
    method: Method,
    call: StreamCall,
    bytes: Uint8Array,
    pipe: ResponsePipe,
  ): Promise<void> {
    const { client, namespace, ordering } = this.parts;
    const read = method === rangeStream && (namespace || ordering) && decodeClientRequest(range, bytes);
    if (read) namespace?.prefixRequest(read);
    // The read is made linearizable, since a stale stream could not be retried once chunks are
    // sent.
    if (read && ordering) read.serializable = false;
    const request = read || decodeClientRequest(method, bytes);
    const stream = client.stream(
      { ...method, response: BYTES },
      { metadata: callerOf(call).metadata, signal: pipe.signal },
    );
    try {
      stream.send(request as object); // Every decoded message is an object.
      stream.end();
      await pipe.send(stream, (response) => (read ? this.rewriteChunk(response) : response));
    } finally {
      stream.cancel();
    }
  }

  private rewriteChunk(bytes: Uint8Array): Uint8Array {
    const chunk = rangeStream.response.decode(bytes);
    this.parts.namespace?.stripResponse(chunk.rangeResponse);
    this.parts.ordering?.observe(chunk.rangeResponse?.header);
    return rangeStream.response.encode(chunk);
  }
}

/** The innermost layer. It keeps the member's call in `call.data`, for cancellation. */
export function forwardTo(balancer: Balancer, requestBytesMax: number): Forward {
  return (call, method, request) => {
    if (call.finished) throw new EtcdError(ERRORS.contextCanceled);
    if (request.length > requestBytesMax) {
      const message = `trying to send message larger than max (${request.length} vs. ${requestBytesMax})`;
      throw new EtcdError({ code: Code.ResourceExhausted, message });
    }
    const forwarded = new BalancedCall(balancer, method, request, callerOf(call), call.deadline);
    call.data = forwarded;
    return forwarded.response;
  };
}
