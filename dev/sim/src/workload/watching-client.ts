/**
 * A client that watches a range during the whole run. After a crash of its member, it continues at
 * the first revision that it has not received. It records each response. Sometimes it requests
 * progress, and sometimes it stops reading for a while.
 */

import type { Random } from "@etcd-ts/base";
import { asBuffer, keyBytes, keyString, utf8String } from "@etcd-ts/base";
import { LocalStreamCall, type Router, type StreamSink } from "@etcd-ts/grpc";
import {
  createWatchCreateRequest,
  decodeEvent,
  decodeKeyValue,
  decodeWatchResponse,
  EventType,
  encodeWatchRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { type Member, NO_END, ONE_KEY } from "@etcd-ts/server";
import type { Scheduler } from "../scheduler.ts";
import type { Endpoint } from "./endpoint.ts";
import { asRoot } from "./endpoint.ts";
import type { History, WatchedEvent, WatchHistory } from "./history.ts";

/** How often it checks whether its member was restarted. */
const POLL_MS = 20;
/** The longest time for which it stops reading. */
const PAUSE_MS_MAX = 400;

export class WatchingClient {
  /** Undefined if there is none, or if its member is down. */
  private connection: Connection | undefined;
  private watched: Member | undefined;

  constructor(
    private readonly timeline: WatchHistory,
    private readonly scheduler: Scheduler,
    private readonly member: Endpoint,
    private readonly random: Random,
  ) {}

  start(): void {
    this.poll();
  }

  private poll(): void {
    const { member } = this.member;
    if (member !== this.watched || this.connection?.isOver === true) {
      this.watched = member;
      this.connection = undefined;
      // A client connects some time after the member's start.
      if (member?.isPublished === true) this.connect();
      else this.watched = undefined;
    }
    if (this.connection !== undefined && this.random.below(20) === 0) this.connection.requestProgress();
    this.scheduler.after(POLL_MS, () => this.poll());
  }

  private connect(): void {
    this.member.dispatch((_, router) => {
      this.connection = new Connection(this.timeline, router, this.scheduler, this.random, this.member);
    });
  }
}

/** One stream to one run of the member. */
class Connection implements StreamSink {
  isOver = false;
  queuedBytes = 0;
  private readonly call: LocalStreamCall;

  constructor(
    private readonly timeline: WatchHistory,
    private readonly router: Router,
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    private readonly host: Endpoint,
  ) {
    this.call = new LocalStreamCall(router, WatchService.methods.watch.path, asRoot(), this);
    this.call.start();
    const { low, high, nextRevision: startRevision } = timeline;
    const rangeEnd = keyBytes(high === ONE_KEY ? "" : high === NO_END ? "\0" : high);
    const value = createWatchCreateRequest({ key: keyBytes(low), rangeEnd, startRevision });
    this.send({ case: "createRequest", value });
  }

  requestProgress(): void {
    this.ifConnected(() => this.send({ case: "progressRequest", value: {} }));
  }

  onMessage(message: Buffer): void {
    this.onResponse(decodeWatchResponse(message));
    if (this.queuedBytes > 0 || this.random.below(4) > 0) return;
    this.queuedBytes = this.call.highWaterBytes + 1;
    this.scheduler.after(this.random.below(PAUSE_MS_MAX), () =>
      this.ifConnected(() => {
        this.queuedBytes = 0;
        this.call.onDrain();
      }),
    );
  }

  onEndOfCall(): void {
    this.isOver = true;
  }

  onReady(): void {}

  private send(request: WatchRequest): void {
    this.call.deliver(asBuffer(encodeWatchRequest(request)));
  }

  private ifConnected(step: () => void): void {
    this.host.dispatch((_, router) => {
      if (router === this.router) step();
    });
  }

  private onResponse(response: WatchResponse): void {
    const { timeline } = this;
    if (response.canceled) {
      // The revision was compacted. The client misses the removed events, and knows it.
      this.isOver = true;
      if (response.compactRevision === 0) timeline.endings.push(response.cancelReason);
      timeline.nextRevision = Math.max(timeline.nextRevision, response.compactRevision);
      timeline.missedBelow = timeline.nextRevision;
      return;
    }
    const { revision } = response.header!;
    const events = response.events.map(eventOf);
    if (response.created) {
      if (timeline.nextRevision === 0) timeline.nextRevision = revision + 1;
      if (timeline.firstRevision === 0) timeline.firstRevision = timeline.nextRevision;
      return;
    }
    timeline.responses.push({ atMs: this.scheduler.nowMs, revision, events });
    const last = events.at(-1);
    timeline.nextRevision = Math.max(timeline.nextRevision, (last?.revision ?? revision) + 1);
  }
}

function eventOf(bytes: Uint8Array): WatchedEvent {
  const event = decodeEvent(bytes);
  const kv = decodeKeyValue(event.kv!);
  const value = event.type === EventType.DELETE ? undefined : utf8String(kv.value);
  return { revision: kv.modRevision, key: keyString(kv.key), value };
}

/** Starts watchers of all keys, of a group and of one key. */
export function startWatchingClients(
  scheduler: Scheduler,
  connect: () => Endpoint,
  random: Random,
  history: History,
): void {
  const timelines = [
    history.watch("watch of all", "\0", NO_END),
    history.watch("watch of a group", "g0/", "g00"),
    history.watch("watch of a key", "k/0", ONE_KEY),
  ];
  for (const timeline of timelines) new WatchingClient(timeline, scheduler, connect(), random).start();
}
