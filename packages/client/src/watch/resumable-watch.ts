/**
 * A watch that survives the loss of its stream, at the level of protocol messages.
 *
 * Invariant: every event below `nextRevision` has been delivered, and none at or above it. Only
 * events and progress notifications of this watch's own stream advance it. The header of a
 * response with events does not: it runs ahead while the watch catches up.
 *
 * Each watch has its own stream. So flow control pauses a slow reader alone, a progress
 * notification cannot be mistaken for another watch's, and a new watch carries the current token.
 */

import {
  Code,
  decodeEvent,
  decodeKeyValue,
  errorByMessage,
  KVService,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import type { QueuedStream } from "../rpc/client-stream.ts";
import { isError, RequestError } from "../rpc/request-error.ts";
import { isTransient } from "../rpc/retry-policy.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { tinyRange } from "../rpc/tiny-range.ts";
import { brand } from "../runtime/brand.ts";
import { backoffMs, childController, nowMs, sleep } from "../runtime/timers.ts";
import { Freshness } from "./freshness.ts";

/** A watch cannot deliver every revision. Read the current state again, or use `follow`. */
export class WatchGapError extends Error {
  static {
    brand(WatchGapError, "WatchGapError");
  }

  override readonly name = "WatchGapError";
  /** `"compacted"`: the history is gone. `"restored"`: the cluster was replaced or rolled back. */
  readonly reason: "compacted" | "restored";
  /** The compaction revision, or the current revision of the restored cluster. */
  readonly revision: number;

  constructor(reason: "compacted" | "restored", revision: number) {
    super(`the watch cannot continue: the cluster was ${reason} to revision ${revision}`);
    this.reason = reason;
    this.revision = revision;
  }
}

export interface ResumableWatchOptions {
  readonly signal?: AbortSignal | undefined;
  /**
   * Keeps the stream at a failing member while the others have compacted the watch's position.
   * For an owner that cannot recover from a gap by reading again.
   */
  readonly avoidsGaps?: boolean | undefined;
  /** Keeps the stream at a member without a leader too, until the client leaves that member. */
  readonly staysWithoutLeader?: boolean | undefined;
  /** Requests progress when the cluster is ahead, so that no compaction overtakes the watch. */
  readonly requestsProgress?: boolean | undefined;
  /** The header of an earlier read. If set, a rollback behind it throws a {@link WatchGapError}. */
  readonly observed?: ResponseHeader | undefined;
  /** When that read began, on the monotonic clock. Default: now. */
  readonly observedAtMs?: number | undefined;
  /**
   * Called with true when the stream is down, or the watch was last known to be current three probe
   * intervals ago, and with false when it is current again. It starts as current. Implies
   * `requestsProgress`. The watch fails if a compaction prevents the check.
   */
  readonly onStale?: ((isStale: boolean) => void) | undefined;
}

/** The ID in the response to a progress request. */
export const NO_WATCH_ID = -1n;
const CREATE_TIMEOUT_MS = 10_000;
/** A half-duplex transport has no pings. Reopening the stream is its only liveness check. */
const HALF_DUPLEX_IDLE_MS = 30_000;
/** Each login can be overtaken by a change of the auth store, but not indefinitely. */
const LOGINS_MAX = 3;
const PROXY_FAILURE = /^rpc error: code = (Unavailable|DeadlineExceeded|Canceled) /;
/** A member that loses its leader ends the stream, and the watch moves to another. */
const METADATA = { hasleader: "true" };

export class ResumableWatch {
  private stream: QueuedStream<WatchRequest, WatchResponse> | undefined;
  private freshness: Freshness | undefined;
  private nextRevision: number;
  /** The revision after the last event, without the progress since. */
  private afterLastEvent: number;
  /** The position to fall back to, if the watch has resumed at `afterLastEvent`. */
  private fallbackRevision = 0;
  /** The header with the highest revision so far. */
  private observed: ResponseHeader | undefined;
  /** An error that ends the watch. A read has found it, while the stream showed nothing. */
  private failure: unknown;
  /** Set while a progress request on the current stream has had no response. */
  private unanswered: { readonly repeats: number; readonly repeatAtMs: number } | undefined;

  constructor(
    private readonly client: RpcClient,
    private readonly request: Partial<WatchCreateRequest>,
    private readonly options: ResumableWatchOptions = {},
  ) {
    this.nextRevision = request.startRevision ?? 0;
    this.afterLastEvent = this.nextRevision;
    this.observed = options.observed;
  }

  /** What `onStale` reports, but as of this moment. False without that option. */
  get isCurrent(): boolean {
    return this.freshness?.isCurrent === true;
  }

  /** Yields events and progress notifications. Ends only after a response with `canceled`. */
  async *responses(): AsyncGenerator<WatchResponse> {
    const { client, request } = this;
    const { signal, onStale, observedAtMs, requestsProgress } = this.options;
    const freshness =
      onStale &&
      new Freshness(client, {
        request,
        observedAtMs,
        onStale,
        // Unread responses mean that the owner is slow, and not the member.
        onStuck: () => {
          if (!this.stream?.isReadable) this.stream?.cancel();
        },
      });
    this.freshness = freshness;
    for (let failures = 0, logins = 0; ; failures++) {
      if (this.failure) throw this.failure;
      const { token } = client;
      let revision: number | undefined;
      // A member that only pauses still delivers every event on its stream, whatever is compacted
      // meanwhile. The new member is asked once for each position of the watch.
      const moveUnlessCompacted = (): void => {
        if (revision === this.nextRevision) return;
        revision = this.nextRevision;
        client
          .unary(
            KVService.methods.range,
            { ...tinyRange(request.key), revision },
            { timeoutMs: CREATE_TIMEOUT_MS },
          )
          .then(stream.cancel, (error) => {
            if (!isError(error, "compacted")) stream.cancel();
          });
      };
      const onMove = this.options.avoidsGaps ? moveUnlessCompacted : undefined;
      const metadata = this.options.staysWithoutLeader ? undefined : METADATA;
      const stream = client.stream(WatchService.methods.watch, { metadata, signal, onMove });
      this.stream = stream;
      this.unanswered = undefined;
      const monitoring = childController(signal, client.closed);
      if (requestsProgress && this.observed === undefined) this.rewind();
      const startRevision = this.nextRevision;
      try {
        stream.send({ case: "createRequest", value: { ...request, startRevision } });
        let fragments: Uint8Array[] = [];
        let isCreated = false;
        for (;;) {
          if (!stream.isReadable) {
            const keepsStream = await this.waitForResponse(stream, isCreated);
            if (!keepsStream) break;
          }
          const response = stream.read();
          if (response === undefined) break;
          if (response.compactRevision > 0 && this.fallbackRevision > startRevision) {
            const current = await this.readRevision(CREATE_TIMEOUT_MS, signal);
            // A cluster that is behind that position has been restored.
            if (current < this.fallbackRevision - 1) return yield response;
            this.afterLastEvent = this.fallbackRevision;
            this.nextRevision = this.fallbackRevision;
            break;
          }
          if (response.canceled) {
            // Upstream's gRPC proxy rejects a new watch while it cannot reach its member.
            const { code, row } = cancelError(response);
            if (code === Code.Unavailable || PROXY_FAILURE.test(response.cancelReason)) break;
            if (row?.retry !== "reauthenticate" || logins >= LOGINS_MAX) return yield response;
            if (token === client.token) await client.logIn({ signal });
            logins++;
            break;
          }
          if (response.watchId === NO_WATCH_ID) this.unanswered = undefined;
          // Every response is checked, because a proxy keeps the stream open while the cluster is
          // restored.
          if (this.mayBeRestored(response.header)) await this.readRevision(CREATE_TIMEOUT_MS, signal);
          if (response.created) {
            this.nextRevision ||= (response.header?.revision ?? 0) + 1;
            this.afterLastEvent ||= this.nextRevision;
            freshness?.onCreated(this.nextRevision - 1);
            if (freshness || requestsProgress) this.checkUntilAborted(monitoring.signal).catch(this.fail);
            isCreated = true;
            logins = 0;
          } else if (isCreated) {
            if (fragments.length > 0) response.events = fragments.concat(response.events);
            fragments = response.fragment ? takeLastRevision(response.events) : [];
            if (response.fragment && response.events.length === 0) continue;
            const isDeliverable = dropEventsBefore(startRevision, response);
            if (!isDeliverable) continue;
            this.advance(response);
            failures = 0;
            yield response;
            freshness?.onDelivered(this.nextRevision - 1);
          }
        }
      } catch (error) {
        if (signal?.aborted || !isTransient(error)) throw error;
      } finally {
        freshness?.stop();
        monitoring.abort();
        stream.cancel();
      }
      freshness?.onDown();
      await sleep(backoffMs(failures), signal, client.closed);
      await client.monitor.outage.waitForEnd(signal);
    }
  }

  /** The notification arrives as one of the responses. */
  requestProgress(): void {
    this.stream?.send({ case: "progressRequest", value: {} });
  }

  /** Returns false if the stream should be replaced. */
  private async waitForResponse(
    stream: QueuedStream<WatchRequest, WatchResponse>,
    isCreated: boolean,
  ): Promise<boolean> {
    if (!isCreated || this.client.closed.aborted || this.client.pool.isHalfDuplex) {
      await stream.readable(isCreated ? HALF_DUPLEX_IDLE_MS : CREATE_TIMEOUT_MS);
      if (!stream.isReadable && !isCreated) this.client.pool.leave(stream.endpoint);
      return stream.isReadable;
    }
    await stream.readable(Number.POSITIVE_INFINITY);
    return true;
  }

  /**
   * Compares a new stream with each of the client's probes. Behind a proxy, a restore shows only as
   * silence until the cluster has reached the watch.
   */
  private async checkUntilAborted(signal: AbortSignal): Promise<void> {
    const { freshness, request } = this;
    const { monitor } = this.client;
    // The watch is stale until the first read, so it does not wait for a probe.
    for (let readsAtOnce = freshness !== undefined; ; readsAtOnce = false) {
      const read = readsAtOnce ? undefined : await monitor.nextRead(tinyRange(request.key).key, signal);
      if (signal.aborted) return;
      const shared = this.mayBeRestored(read?.header) ? undefined : read;
      const startMs = shared?.startMs ?? nowMs();
      let revision = shared?.header.revision;
      try {
        revision ??= await this.readRevision(monitor.intervalMs, signal);
        if (signal.aborted) return;
        if (revision >= this.nextRevision) this.maybeRequestProgress();
        await freshness?.check(revision, startMs, signal);
      } catch (error) {
        if (signal.aborted) return;
        // Without a confirmation, the watch gets stale. After a compaction, it would stay so.
        if (!(error instanceof RequestError) || error.reason === "compacted") throw error;
        // The stream outlives the token and the permission that a read needs.
        if (revision === undefined) this.maybeRequestProgress();
      }
    }
  }

  /**
   * Upstream's gRPC proxy ignores progress requests, and logs an error for each, so they become
   * ever rarer. Members ignore them only before the start revision or while the watch catches up.
   */
  private maybeRequestProgress(): void {
    const { unanswered, stream } = this;
    const { monitor, pool } = this.client;
    if (stream === undefined || stream.isReadable || pool.isHalfDuplex) return;
    if (unanswered === undefined) this.unanswered = { repeats: 0, repeatAtMs: 0 };
    else if (!monitor.isDirect(stream.endpoint)) {
      if (nowMs() < unanswered.repeatAtMs) return;
      const repeats = unanswered.repeats + 1;
      this.unanswered = { repeats, repeatAtMs: nowMs() + monitor.intervalMs * 4 ** repeats };
    }
    this.requestProgress();
  }

  /**
   * Whether the header does not continue the observed history. It may also come from a lagging
   * member, so a linearizable read must decide.
   */
  private mayBeRestored(header: ResponseHeader | undefined): boolean {
    return this.observed !== undefined && !(header && continues(header, this.observed));
  }

  /** Reads linearizably. Rejects with a {@link WatchGapError} after a restore. */
  private readonly readRevision = async (timeoutMs: number, signal: AbortSignal | undefined) => {
    const { client, request, observed } = this;
    const { header } = await client.unary(KVService.methods.range, tinyRange(request.key), {
      signal,
      timeoutMs,
    });
    if (observed && !continues(header!, observed)) throw new WatchGapError("restored", header!.revision);
    return header!.revision;
  };

  /** Ends the watch with the error of a check that runs beside the stream. */
  private readonly fail = (error: unknown): void => {
    this.failure = error;
    this.stream?.cancel();
  };

  /**
   * A watch that does not detect restores would skip the new history up to its old position. So it
   * resumes after its last event, as clientv3 does, unless that has been compacted.
   */
  private rewind(): void {
    this.fallbackRevision = Math.max(this.fallbackRevision, this.nextRevision);
    this.nextRevision = this.afterLastEvent;
  }

  private advance({ header, events }: WatchResponse): void {
    const last = events.at(-1);
    const revision = last ? revisionOf(last) : (header?.revision ?? 0);
    // The progress of a lagging member can be behind this watch.
    this.nextRevision = Math.max(this.nextRevision, revision + 1);
    if (last) this.afterLastEvent = this.nextRevision;
    this.fallbackRevision = 0;
    if (header && this.observed && continues(header, this.observed)) this.observed = header;
  }
}

/**
 * A lagging upstream member can send events from before the start revision (etcd-io/etcd#20221).
 * Returns false if no others remain, because the response would then look like progress.
 */
function dropEventsBefore(startRevision: number, { events }: WatchResponse): boolean {
  if (events.length === 0) return true;
  const first = events.findIndex((event) => revisionOf(event) >= startRevision);
  if (first > 0) events.splice(0, first);
  return first >= 0;
}

/** Removes the events of the last revision, which the next fragment may continue. */
function takeLastRevision(events: Uint8Array[]): Uint8Array[] {
  if (events.length === 0) return [];
  const last = revisionOf(events.at(-1)!);
  // This avoids decoding a revision of many fragments again for each of them.
  if (revisionOf(events[0]!) === last) return events.splice(0);
  return events.splice(events.findLastIndex((event) => revisionOf(event) < last) + 1);
}

function revisionOf(event: Uint8Array): number {
  return decodeKeyValue(decodeEvent(event).kv!).modRevision;
}

function continues(later: ResponseHeader, earlier: ResponseHeader): boolean {
  return later.clusterId === earlier.clusterId && later.revision >= earlier.revision;
}

/** The header of a linearizable read. The user needs permission to read `key`. */
export async function currentHeader(
  client: RpcClient,
  key: Uint8Array,
  signal: AbortSignal | undefined,
): Promise<ResponseHeader> {
  return (await client.persist(KVService.methods.range, tinyRange(key), signal)).header!;
}

/** Throws a {@link WatchGapError} or a {@link RequestError} if the server has ended the watch. */
export function throwIfCanceled(response: WatchResponse): void {
  if (response.compactRevision > 0) throw new WatchGapError("compacted", response.compactRevision);
  if (response.canceled) throw cancelError(response);
}

function cancelError({ cancelReason }: WatchResponse): RequestError {
  const message = cancelReason.replace(/^rpc error: code = \w+ desc = /, "") || "the watch was canceled";
  return new RequestError(errorByMessage(message) ?? { code: Code.Unknown, message }, false, "not-applied");
}
