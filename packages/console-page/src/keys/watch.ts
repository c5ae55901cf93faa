/** Watches of ranges of keys, from a revision in the past. */

import type { RawApi } from "@etcd-ts/client/raw";
import type { WatchCreateRequest } from "@etcd-ts/proto";
import { encodeSpan, type Span } from "./key.ts";

/**
 * Yields the responses for all spans, whose indexes are their `watchId`. They share a stream,
 * because a browser opens only six connections to a host. It ends only after a response with a
 * `compactRevision`, and otherwise throws.
 */
export async function* watchSpans(
  raw: Pick<RawApi, "watch">,
  watches: readonly ({ readonly span: Span } & Partial<WatchCreateRequest>)[],
  signal: AbortSignal,
) {
  const stream = raw.watch.watch({ signal });
  for (const { span, ...options } of watches)
    stream.send({ case: "createRequest", value: { ...encodeSpan(span), ...options } });
  for await (const response of stream) {
    signal.throwIfAborted();
    if (response.canceled && !response.compactRevision) throw new Error(response.cancelReason);
    yield response;
    if (response.compactRevision > 0) return;
  }
  throw new Error("the member has closed the watch");
}
