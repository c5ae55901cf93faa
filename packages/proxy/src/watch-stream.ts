/**
 * A client's watch stream: its watch IDs, progress requests and flow control. Requests are handled
 * in order, so the stream is not read while a member creates a watcher.
 *
 * A slow client delays no other. Its backlog refers to the responses that watchers share, and
 * copies none. When it is full, the watchers leave their groups, and resume from the member's
 * history when the client has caught up.
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import { ClientIdMap, EMPTY_BYTES } from "@etcd-ts/base";
import type { StreamCall, StreamListener } from "@etcd-ts/grpc";
import {
  Code,
  decodeClientRequest,
  EtcdError,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { callerOf, failCall } from "./caller.ts";
import { WATCH_BACKLOG_BYTES } from "./limits.ts";
import {
  encodeFields,
  NO_WATCH_ID,
  PROGRESS_TIMEOUT_MS,
  type SharedResponse,
  type Watcher,
  type WatchGroups,
} from "./watch-group.ts";

const DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
/** Counted against a client's memory budget, with the copies of the request. */
const WATCHER_BYTES = 4096;
const BACKLOG_ENTRY_BYTES = 128;
/** How many watchers of a stream are resumed, ended or handled for progress in one turn. */
const SLICE_WATCHERS = 256;

interface ClientWatcher extends Watcher {
  id: bigint;
  encodedId: Uint8Array;
  readonly heldBytes: number;
}

export class WatchStream implements StreamListener {
  private readonly watchers = new ClientIdMap<ClientWatcher>();
  private creating: ClientWatcher | undefined;
  /** Watchers that have left their groups until the client reads again. */
  private readonly suspended = new Set<ClientWatcher>();
  /** The watchers that a progress request still waits for. */
  private readonly awaitingProgress = new Set<ClientWatcher>();
  /** The watchers in `awaitingProgress` whose groups have not been asked yet. */
  private readonly unasked = new Set<ClientWatcher>();
  /** The watchers that are still to be sent their own response to a progress request. */
  private readonly owedProgress = new Set<ClientWatcher>();
  private nextSlice: NodeJS.Immediate | undefined;
  /** Responses that wait while the call is blocked. */
  private readonly backlog: { readonly parts: readonly Uint8Array[]; readonly bytes: number }[] = [];
  private backlogBytes = 0;
  /** The response that was queued last. It is counted once, however many watchers get it. */
  private counted: readonly SharedResponse[] | undefined;
  private progressRequestedMs = 0;
  private nextId = 0n;
  private isBlocked = false;
  private isEnded = false;
  /** The latest header from a member. */
  private header: ResponseHeader | undefined;

  constructor(
    private readonly call: StreamCall,
    private readonly groups: WatchGroups,
  ) {}

  onMessage(message: Buffer): void {
    try {
      // A copy, because a watcher outlives the chunk.
      const request = decodeClientRequest(WatchService.methods.watch, new Uint8Array(message));
      if (request.case === "createRequest") this.create(request.value, message.length);
      else if (request.case === "cancelRequest") this.cancel(request.value.watchId);
      else if (request.case === "progressRequest") this.requestProgress();
    } catch (error) {
      this.fail(error);
    }
  }

  onHalfClose(): void {}

  onCancel(): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.creating?.group?.remove(this.creating);
    void leaveGroups(new Set(this.watchers.values()));
    this.watchers.clear();
    this.suspended.clear();
    this.unasked.clear();
    this.owedProgress.clear();
  }

  onDrain(): void {
    this.isBlocked = false;
    let sent = 0;
    while (sent < this.backlog.length && !this.isBlocked) {
      const { parts, bytes } = this.backlog[sent++]!;
      this.growBacklog(-bytes);
      this.sendParts(parts, 0);
    }
    this.backlog.splice(0, sent);
    if (this.isBlocked) return;
    this.counted = undefined;
    this.runSlice();
    if (this.creating === undefined && !this.isBlocked) this.call.resume();
  }

  /** Does a part of the work that grows with the number of watchers. A drain continues it. */
  private runSlice(): void {
    if (this.isBlocked || this.isEnded || this.nextSlice !== undefined) return;
    if (this.suspended.size + this.unasked.size + this.owedProgress.size === 0) return;
    this.nextSlice = setImmediate(() => {
      this.nextSlice = undefined;
      this.runSlice();
    });
    if (this.suspended.size > 0) this.groups.attach(callerOf(this.call), takeSlice(this.suspended));
    for (const { group } of takeSlice(this.unasked)) group?.requestProgress();
    for (const { id, nextRevision } of takeSlice(this.owedProgress))
      this.send({ header: { ...this.header!, revision: nextRevision - 1 }, watchId: id });
  }

  private create(request: WatchCreateRequest, requestBytes: number): void {
    const caller = callerOf(this.call);
    const watcher: ClientWatcher = {
      request,
      id: request.watchId,
      encodedId: EMPTY_BYTES,
      heldBytes: WATCHER_BYTES + 3 * requestBytes + 16 * request.filters.length + caller.id.length,
      nextRevision: request.startRevision,
      group: undefined,
      onCreated: (response) => this.onCreated(watcher, response),
      onEvents: (header, fragments) => this.onEvents(watcher, header, fragments),
      onProgress: (header, wasRequested) => this.onProgress(watcher, header, wasRequested),
      onCanceled: (response) => {
        // As on a member, the ID stays in use until the client cancels it.
        watcher.group?.remove(watcher);
        this.owedProgress.delete(watcher);
        this.send({ ...response, watchId: watcher.id });
      },
      onError: (error) => this.fail(error),
    };
    this.creating = watcher;
    this.call.pause();
    this.groups.attach(caller, [watcher]);
    this.call.hold(watcher.heldBytes);
  }

  private onCreated(watcher: ClientWatcher, response: WatchResponse): void {
    this.header = response.header;
    if (watcher !== this.creating) {
      // The token may have expired. Unavailable makes the client log in and resume by itself.
      if (response.canceled)
        this.fail(new EtcdError({ code: Code.Unavailable, message: response.cancelReason }));
      return;
    }
    this.creating = undefined;
    if (response.canceled || (watcher.id !== 0n && this.watchers.has(watcher.id))) {
      this.release(watcher);
      this.send({
        ...response,
        watchId: NO_WATCH_ID,
        canceled: true,
        cancelReason: response.cancelReason || DUPLICATE_ID,
      });
    } else {
      while (this.watchers.has(this.nextId) && watcher.id === 0n) this.nextId++;
      watcher.id ||= this.nextId++;
      watcher.encodedId = encodeFields({ watchId: watcher.id });
      this.watchers.set(watcher.id, watcher);
      this.send({ ...response, watchId: watcher.id });
      if (this.awaitingProgress.size > 0) this.awaitProgress([watcher]);
    }
    if (!this.isBlocked) this.call.resume();
  }

  private onEvents(
    watcher: ClientWatcher,
    header: ResponseHeader,
    fragments: readonly SharedResponse[],
  ): void {
    this.header = header;
    for (const [head, body] of fragments)
      this.sendParts([head, watcher.encodedId, body], fragments === this.counted ? 0 : body.length);
    if (this.backlogBytes > 0) this.counted = fragments;
    if (this.backlogBytes <= WATCH_BACKLOG_BYTES) return;
    watcher.group?.remove(watcher);
    this.suspended.add(watcher);
  }

  private cancel(watchId: bigint): void {
    const watcher = this.watchers.get(watchId);
    if (watcher === undefined) return;
    this.watchers.delete(watchId);
    this.release(watcher);
    this.send({ header: this.header, watchId, canceled: true });
  }

  /** A request costs work for every watcher, so those in a burst share one response. */
  private requestProgress(): void {
    const nowMs = performance.now();
    if (this.awaitingProgress.size > 0 && nowMs - this.progressRequestedMs < PROGRESS_TIMEOUT_MS) return;
    this.progressRequestedMs = nowMs;
    this.awaitProgress(this.watchers.values());
  }

  private awaitProgress(watchers: Iterable<ClientWatcher>): void {
    for (const watcher of watchers) {
      this.awaitingProgress.add(watcher);
      if (watcher.group !== undefined) this.unasked.add(watcher);
    }
    this.runSlice();
  }

  private onProgress(watcher: ClientWatcher, header: ResponseHeader, wasRequested: boolean): void {
    this.header = header;
    if (this.isBlocked) return;
    if (!wasRequested) {
      if (watcher.request.progressNotify) this.send({ header, watchId: watcher.id });
    } else if (this.awaitingProgress.delete(watcher) && this.awaitingProgress.size === 0)
      this.reportProgress(header);
  }

  /** Groups advance independently. If no revision is true for all watchers, each gets its own. */
  private reportProgress(header: ResponseHeader): void {
    const watchers = [...this.watchers.values()];
    if (watchers.every(({ nextRevision }) => nextRevision === header.revision + 1))
      return this.send({ header, watchId: NO_WATCH_ID });
    for (const watcher of watchers) this.owedProgress.add(watcher);
    this.runSlice();
  }

  private release(watcher: ClientWatcher): void {
    watcher.group?.remove(watcher);
    this.suspended.delete(watcher);
    this.awaitingProgress.delete(watcher);
    this.unasked.delete(watcher);
    this.owedProgress.delete(watcher);
    this.call.hold(-watcher.heldBytes);
  }

  private send(response: Partial<WatchResponse>): void {
    const bytes = encodeFields(response);
    this.sendParts([bytes], bytes.length);
  }

  /** `retainedBytes` is the memory that the response would add to the backlog. */
  private sendParts(parts: readonly Uint8Array[], retainedBytes: number): void {
    if (this.isEnded) return;
    if (this.isBlocked) {
      const bytes = retainedBytes + BACKLOG_ENTRY_BYTES;
      this.backlog.push({ parts, bytes });
      this.growBacklog(bytes);
    } else {
      const hasCapacity = this.call.sendParts(parts);
      if (hasCapacity) return;
      this.isBlocked = true;
      this.call.pause();
    }
  }

  private growBacklog(bytes: number): void {
    this.backlogBytes += bytes;
    this.call.hold(bytes);
  }

  private fail(error: unknown): void {
    if (!this.isEnded) failCall(this.call, error, { isStream: true });
    this.onCancel();
  }
}

/** The last watcher of a group also cancels its stream, which is slow. */
async function leaveGroups(watchers: Set<ClientWatcher>): Promise<void> {
  for (;;) {
    for (const watcher of takeSlice(watchers)) watcher.group?.remove(watcher);
    if (watchers.size === 0) return;
    await nextTurn();
  }
}

/** Removes and returns the first watchers. */
function takeSlice(watchers: Set<ClientWatcher>): ClientWatcher[] {
  const slice: ClientWatcher[] = [];
  for (const watcher of watchers) {
    watchers.delete(watcher);
    slice.push(watcher);
    if (slice.length === SLICE_WATCHERS) break;
  }
  return slice;
}
