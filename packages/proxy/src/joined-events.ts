/**
 * A member sends one response for each revision, and the proxy would copy each to every watcher.
 * Joining those that have already arrived makes a burst cheaper for the proxy and for its clients,
 * and delays nothing. A member does the same for a watcher that lags.
 */

import type { WatchResponse } from "@etcd-ts/proto";

/** The limit is that of a member, and far below the size at which clients reject a message. */
const JOINED_BYTES_MAX = 32 * 1024;
/** A member never sends more revisions than this in one response. */
const JOINED_EVENTS_MAX = 1000;

export interface WatchResponses extends AsyncIterable<WatchResponse> {
  /** Whether the next response, or the end, is available without waiting. */
  readonly isReadable: boolean;
}

/** Takes the responses for one watcher. A failure may omit the events just before it. */
export async function* joinEvents(responses: WatchResponses): AsyncGenerator<WatchResponse> {
  let joined: WatchResponse | undefined;
  let joinedBytes = 0;
  for await (const response of responses) {
    const bytes = response.events.reduce((sum, event) => sum + event.length, 0);
    const isJoinable = bytes > 0 && !response.fragment;
    if (
      joined !== undefined &&
      isJoinable &&
      joinedBytes + bytes <= JOINED_BYTES_MAX &&
      joined.events.length + response.events.length <= JOINED_EVENTS_MAX
    ) {
      joined.header = response.header;
      joined.events.push(...response.events);
      joinedBytes += bytes;
    } else {
      if (joined !== undefined) yield joined;
      [joined, joinedBytes] = [response, bytes];
    }
    if (isJoinable && responses.isReadable) continue;
    yield joined;
    joined = undefined;
  }
  if (joined !== undefined) yield joined;
}
