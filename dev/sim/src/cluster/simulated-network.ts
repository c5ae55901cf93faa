/**
 * The network between members. Messages are sent as bytes. Like a connection, a link keeps their
 * order unless a fault changes it.
 *
 * Each direction of a link has its own faults. It can be cut (messages are lost), be blocked
 * (messages arrive together when it is free again), or reverse the messages of a round, as some
 * releases of upstream do.
 */

import type { Random } from "@etcd-ts/base";
import { decodeMessage, encodeMessage, type Message } from "@etcd-ts/proto";
import type { Scheduler } from "../scheduler.ts";
import type { FaultCounts } from "./fault-counts.ts";

/** The quality of the network without faults. Probabilities are per thousand messages. */
export interface NetworkConditions {
  readonly delayMsMin: number;
  readonly delayMsSpread: number;
  readonly losses: number;
  readonly duplicates: number;
  /** Messages that arrive out of order. */
  readonly strays: number;
}

/** The longest additional delay of such a message. */
const STRAY_MS_MAX = 300;

export const CALM: NetworkConditions = {
  delayMsMin: 0.2,
  delayMsSpread: 1,
  losses: 0,
  duplicates: 0,
  strays: 0,
};

interface Link {
  isCut: boolean;
  isReversing: boolean;
  cloggedUntilMs: number;
  /** Messages in order cannot arrive before this time. */
  lastArrivalMs: number;
}

/** Returns false if the member does not run. */
type Receive = (message: Message) => boolean;

export interface NetworkWatcher {
  /** Called with every message before its fate is decided. */
  onSent(message: Message): void;
  /** Called when a message is lost. The sender will be notified. */
  onLost(message: Message): void;
}

export class SimulatedNetwork {
  conditions = CALM;
  private readonly receivers = new Map<bigint, Receive>();
  private readonly links = new Map<string, Link>();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    private readonly counts: FaultCounts,
    private readonly watcher: NetworkWatcher,
  ) {}

  join(member: bigint, receive: Receive): void {
    this.receivers.set(member, receive);
  }

  /** Sends the messages of one turn. */
  send(from: bigint, messages: readonly Message[]): void {
    for (const message of messages) this.watcher.onSent(message);
    for (const to of new Set(messages.map((message) => message.to))) {
      const round = messages.filter((message) => message.to === to);
      const link = this.link(from, to);
      if (link.isReversing && round.length > 1) {
        round.reverse();
        this.counts.add("rounds reversed");
      }
      for (const message of round) this.sendOne(link, message);
    }
  }

  /** Delivers the message of a snapshot after its database has arrived. */
  deliverNow(message: Message): void {
    this.watcher.onSent(message);
    this.receivers.get(message.to)?.(decodeMessage(encodeMessage(message)));
  }

  /** The time until the messages that are in order on this link have arrived. */
  drainMs(from: bigint, to: bigint): number {
    return Math.max(0, this.link(from, to).lastArrivalMs - this.scheduler.nowMs);
  }

  isCut(from: bigint, to: bigint): boolean {
    return this.link(from, to).isCut;
  }

  cut(from: bigint, to: bigint): void {
    this.link(from, to).isCut = true;
  }

  reverse(from: bigint, to: bigint): void {
    this.link(from, to).isReversing = true;
  }

  clog(from: bigint, to: bigint, durationMs: number): void {
    this.link(from, to).cloggedUntilMs = this.scheduler.nowMs + durationMs;
  }

  heal(): void {
    for (const link of this.links.values()) {
      link.isCut = false;
      link.isReversing = false;
      link.cloggedUntilMs = 0;
    }
  }

  private sendOne(link: Link, message: Message): void {
    const { random, conditions, counts } = this;
    if (link.isCut || random.below(1000) < conditions.losses) {
      counts.add(link.isCut ? "messages cut off" : "messages lost");
      return this.watcher.onLost(message);
    }
    const bytes = encodeMessage(message);
    this.deliver(link, message.to, bytes);
    if (random.below(1000) >= conditions.duplicates) return;
    counts.add("messages duplicated");
    this.deliver(link, message.to, bytes);
  }

  private deliver(link: Link, to: bigint, bytes: Uint8Array): void {
    const { random, conditions, scheduler, counts } = this;
    const { nowMs } = scheduler;
    let atMs = nowMs + conditions.delayMsMin + (random.below(1000) / 1000) * conditions.delayMsSpread;
    if (link.cloggedUntilMs > nowMs) counts.add("messages clogged");
    atMs = Math.max(atMs, link.cloggedUntilMs);
    if (random.below(1000) < conditions.strays) {
      atMs += random.below(STRAY_MS_MAX);
      counts.add("messages out of order");
    } else {
      atMs = Math.max(atMs, link.lastArrivalMs);
      link.lastArrivalMs = atMs;
    }
    scheduler.after(atMs - nowMs, () => {
      const message = decodeMessage(bytes);
      if (this.receivers.get(to)?.(message) !== true) this.watcher.onLost(message);
    });
  }

  private link(from: bigint, to: bigint): Link {
    const name = `${from}>${to}`;
    let link = this.links.get(name);
    if (link === undefined) {
      link = { isCut: false, isReversing: false, cloggedUntilMs: 0, lastArrivalMs: 0 };
      this.links.set(name, link);
    }
    return link;
  }
}
