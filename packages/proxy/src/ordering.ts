/**
 * `--experimental-serializable-ordering`: a serializable read is never served from an older
 * revision than a key-value response that the proxy returned before the read began.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { Code, decodeClientRequest, EtcdError, KVService, type ResponseHeader } from "@etcd-ts/proto";
import type { Forward } from "./caller.ts";
import { isKvMethod, type KvRequest, rangesOf } from "./namespace.ts";

const { range } = KVService.methods;
/** The delay grows by a millisecond with each attempt, to about a second in all. */
const ATTEMPTS_MAX = 45;
const BEHIND = "etcdclient: no cluster members have a revision higher than the previously received revision";

export class Ordering {
  /**
   * The highest revision returned. It is 0 until a linearizable response has covered whatever the
   * proxy returned before a restart.
   */
  private revision = 0;

  observe(header: ResponseHeader | undefined): void {
    this.revision = Math.max(this.revision, header?.revision ?? 0);
  }

  wrap(forward: Forward): Forward {
    return async (call, method, bytes) => {
      if (!isKvMethod(method)) return forward(call, method, bytes);
      const request = decodeClientRequest(method, bytes);
      const mayBeStale = isSerializable(request);
      if (mayBeStale && this.revision === 0) {
        // The proxy has no identity, so it reads a key that the caller may read.
        const key = rangesOf(request)[0]?.key;
        if (key === undefined) return forward(call, method, bytes);
        const barrier = range.request.encode(range.request.create({ key, countOnly: true }));
        this.observe(range.response.decode(await forward(call, range, barrier)).header);
      }
      const required = mayBeStale ? this.revision : 0;
      for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
        const response = await forward(call, method, bytes);
        const { header } = method.response.decode(response);
        this.observe(header);
        if ((header?.revision ?? 0) >= required) return response;
        await sleep(attempt);
      }
      throw new EtcdError({ code: Code.Unavailable, message: BEHIND });
    };
  }
}

/** A serializable request has no write, so it can be repeated. */
function isSerializable(request: KvRequest): boolean {
  if ("key" in request) return "serializable" in request && request.serializable === true;
  return [...request.success, ...request.failure].every(
    (op) => op.case === "requestRange" && op.value.serializable,
  );
}
