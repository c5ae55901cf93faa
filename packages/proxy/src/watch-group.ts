/**
 * Coalesces watches. A group is one watch on a member, on its own stream, and the watchers that
 * receive its events.
 *
 * Every watcher starts in a new group, so the member authorizes and validates each one. A group
 * that has caught up with the member merges into another with the same caller and request.
 *
 * Invariant: a group's `nextRevision` is at most that of each of its watchers, so none misses an
 * event. A watcher that is ahead skips the events that it does not need.
 */

import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { keyString, mapKey } from "@etcd-ts/base";
import type { ClientStream, RpcClient } from "@etcd-ts/client";
import {
  Code,
  createWatchResponse,
  decodeEvent,
  decodeKeyValue,
  ERRORS,
  EtcdError,
  encodeWatchCreateRequest,
  encodeWatchResponse,
  type ResponseHeader,
  statusOf,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import type { Caller } from "./caller.ts";
import { joinEvents } from "./joined-events.ts";
import type { Namespace } from "./namespace.ts";

/** The watch ID of a response that is for no particular watcher. */
export const NO_WATCH_ID = -1n;
const RECONNECT_DELAY_MS = 100;
/** A member may drop a progress request, so a group repeats one after this time if asked again. */
export const PROGRESS_TIMEOUT_MS = 50;

/** How many watchers of a group are served in one turn. */
const FAN_OUT_WATCHERS = 2048;

/** An encoded response: the fields before its watch ID, and those after it. */
export type SharedResponse = readonly [header: Uint8Array, body: Uint8Array];

export interface Watcher {
  readonly request: WatchCreateRequest;
  /** All earlier events have been sent. 0 until the member has chosen the start. */
  nextRevision: number;
  group: WatchGroup | undefined;
  /** The member has accepted or rejected the watch. Called again whenever it is resumed. */
  onCreated(response: WatchResponse): void;
  /** The fragments of one response. */
  onEvents(header: ResponseHeader, fragments: readonly SharedResponse[]): void;
  onProgress(header: ResponseHeader, wasRequested: boolean): void;
  onCanceled(response: WatchResponse): void;
  onError(error: unknown): void;
}

/** What the groups of a proxy share. */
export class WatchGroups {
  readonly mergeTargets = new Map<string, WatchGroup>();
  /** For metrics: watchers and deliveries beyond the first of each group. */
  coalescedWatchers = 0;
  coalescedEvents = 0;

  constructor(
    readonly client: RpcClient,
    readonly namespace: Namespace | undefined,
  ) {}

  /** Starts or resumes watchers, each at its `nextRevision`. Equal ones share a watch at once. */
  attach(caller: Caller, watchers: Iterable<Watcher>): void {
    const started = new Map<string, WatchGroup>();
    for (const watcher of watchers) {
      const group = new WatchGroup(this, caller, watcher);
      const id = mapKey(watcher.nextRevision + group.key);
      if (!started.has(id)) started.set(id, group);
      started.get(id)!.add(watcher);
    }
    for (const group of started.values()) void group.run();
  }
}

export class WatchGroup {
  private readonly groups: WatchGroups;
  private readonly caller: Caller;
  private readonly request: WatchCreateRequest;
  readonly key: string;
  /** The group ends when this becomes empty. */
  private readonly watchers = new Set<Watcher>();
  private nextRevision: number;
  private stream: ClientStream<WatchRequest, WatchResponse> | undefined;
  /** Undefined while no member serves the watch. */
  private memberId: bigint | undefined;
  private progressRequestedMs: number | undefined;

  constructor(groups: WatchGroups, caller: Caller, watcher: Watcher) {
    this.groups = groups;
    this.caller = caller;
    // Progress notifications keep the position of a quiet watch ahead of compactions.
    this.request = { ...watcher.request, watchId: 0n, startRevision: 0, progressNotify: true };
    groups.namespace?.prefixRange(this.request);
    this.key = mapKey(caller.id + keyString(encodeWatchCreateRequest(this.request)));
    this.nextRevision = watcher.nextRevision;
  }

  /** Serves the watchers until none is left, and resumes at another member after a failure. */
  async run(): Promise<void> {
    while (this.watchers.size > 0) {
      try {
        await this.receive();
      } catch (error) {
        const { code, message } = statusOf(error);
        const isRetriable =
          (code === Code.Unavailable || code === Code.Canceled) && message !== ERRORS.noLeader.message;
        this.memberId = undefined;
        if (!isRetriable) await this.fanOut((watcher) => watcher.onError(error));
      }
      this.memberId = undefined;
      if (this.watchers.size > 0) await sleep(RECONNECT_DELAY_MS);
    }
  }

  remove(watcher: Watcher): void {
    watcher.group = undefined;
    this.watchers.delete(watcher);
    if (this.watchers.size > 0) this.groups.coalescedWatchers--;
    else {
      this.stream?.cancel();
      if (this.groups.mergeTargets.get(this.key) === this) this.groups.mergeTargets.delete(this.key);
    }
  }

  requestProgress(): void {
    const nowMs = performance.now();
    if (this.memberId === undefined || nowMs - (this.progressRequestedMs ?? 0) < PROGRESS_TIMEOUT_MS) return;
    this.progressRequestedMs = nowMs;
    this.stream?.send({ case: "progressRequest", value: {} });
  }

  add(watcher: Watcher): void {
    if (this.watchers.size > 0) this.groups.coalescedWatchers++;
    this.watchers.add(watcher);
    watcher.group = this;
  }

  private async receive(): Promise<void> {
    const stream = this.groups.client.stream(WatchService.methods.watch, { metadata: this.caller.metadata });
    this.stream = stream;
    stream.send({ case: "createRequest", value: { ...this.request, startRevision: this.nextRevision } });
    const fragments: WatchResponse[] = [];
    for await (const response of joinEvents(stream)) {
      const { header } = response;
      if (this.watchers.size === 0) return;
      if (header === undefined)
        throw new EtcdError({ code: Code.Internal, message: "watch response without a header" });
      if (response.created) this.onCreated(header, response);
      else if (response.canceled) return this.onCanceled(response);
      else if (response.events.length === 0) await this.onProgress(header, response.watchId === NO_WATCH_ID);
      else {
        fragments.push(response);
        if (response.fragment) continue;
        await this.onEvents(header, fragments.splice(0));
      }
      if (this.watchers.size > 0 && this.nextRevision === header.revision + 1) this.maybeMerge();
    }
  }

  private onCreated(header: ResponseHeader, response: WatchResponse): void {
    this.memberId = header.memberId;
    this.nextRevision ||= header.revision + 1;
    for (const watcher of this.watchers) {
      watcher.nextRevision ||= this.nextRevision;
      watcher.onCreated(response);
    }
  }

  /** Watchers that are ahead of a compaction stay, and the group resumes for them. */
  private onCanceled(response: WatchResponse): Promise<void> {
    // No other group may merge into this one meanwhile.
    this.memberId = undefined;
    this.nextRevision = Number.POSITIVE_INFINITY;
    return this.fanOut((watcher) => {
      if (response.compactRevision === 0 || watcher.nextRevision < response.compactRevision)
        watcher.onCanceled(response);
      else this.nextRevision = Math.min(this.nextRevision, watcher.nextRevision);
    });
  }

  private onProgress(header: ResponseHeader, wasRequested: boolean): Promise<void> {
    if (wasRequested) this.progressRequestedMs = undefined;
    const next = header.revision + 1;
    this.nextRevision = Math.max(this.nextRevision, next);
    return this.fanOut((watcher) => {
      if (watcher.nextRevision > next) return;
      watcher.nextRevision = next;
      watcher.onProgress(header, wasRequested);
    });
  }

  private onEvents(header: ResponseHeader, fragments: readonly WatchResponse[]): Promise<void> {
    const first = revisionOf(fragments[0]!.events[0]!);
    const last = revisionOf(fragments.at(-1)!.events.at(-1)!);
    const suffixes = new EventSuffixes(fragments, this.groups.namespace);
    this.nextRevision = last + 1;
    this.groups.coalescedEvents += this.watchers.size - 1;
    return this.fanOut((watcher) => {
      const from = watcher.nextRevision;
      if (from > last) return;
      watcher.nextRevision = last + 1;
      watcher.onEvents(header, suffixes.from(from <= first ? 0 : from));
    });
  }

  /**
   * `nextRevision` has already advanced, so a watcher that joins meanwhile needs none of the
   * events.
   */
  private async fanOut(deliver: (watcher: Watcher) => void): Promise<void> {
    let served = 0;
    for (const watcher of this.watchers) {
      deliver(watcher);
      served++;
      if (served % FAN_OUT_WATCHERS === 0) await nextTurn();
    }
  }

  /** A group on another member is no target, because that member may be partitioned. */
  private maybeMerge(): void {
    const target = this.groups.mergeTargets.get(this.key);
    if (target === undefined || target.memberId !== this.memberId)
      this.groups.mergeTargets.set(this.key, this);
    else if (target !== this && target.nextRevision <= this.nextRevision) {
      for (const watcher of this.watchers) {
        this.remove(watcher);
        target.add(watcher);
      }
      if (this.progressRequestedMs !== undefined) target.requestProgress();
    }
  }
}

/**
 * The events of one response from a revision on. Thousands of watchers can be ahead of their group,
 * so those at the same revision share the result, and no event is decoded twice.
 */
export class EventSuffixes {
  private readonly fragments: readonly WatchResponse[];
  private readonly known = new Map<number, readonly SharedResponse[]>();
  private revisions: readonly number[][] | undefined;

  constructor(fragments: readonly WatchResponse[], namespace: Namespace | undefined) {
    this.fragments = namespace
      ? fragments.map((it) => ({ ...it, events: it.events.map((event) => namespace.stripEvent(event)) }))
      : fragments;
  }

  /** 0: all events. */
  from(revision: number): readonly SharedResponse[] {
    const suffix = this.known.get(revision) ?? this.encode(revision);
    this.known.set(revision, suffix);
    return suffix;
  }

  private encode(revision: number): SharedResponse[] {
    if (revision > 0) this.revisions ??= this.fragments.map(({ events }) => events.map(revisionOf));
    return this.fragments.flatMap(({ header, fragment, events: all }, i): SharedResponse[] => {
      const events = revision === 0 ? all : all.filter((_, at) => this.revisions![i]![at]! >= revision);
      return events.length === 0 ? [] : [[encodeFields({ header }), encodeFields({ fragment, events })]];
    });
  }
}

/** Encodes some fields of a response. Concatenated results form one message. */
export function encodeFields(fields: Partial<WatchResponse>): Uint8Array {
  return encodeWatchResponse(createWatchResponse(fields));
}

function revisionOf(event: Uint8Array): number {
  return decodeKeyValue(decodeEvent(event).kv!).modRevision;
}
