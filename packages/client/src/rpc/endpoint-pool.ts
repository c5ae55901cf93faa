/**
 * The endpoints of a cluster and the channels to them. Calls stay with one endpoint until it
 * fails. A channel is created by its first call; a retired channel is closed after its last.
 */

import { Code } from "@etcd-ts/proto";
import { nowMs } from "../runtime/timers.ts";
import type { Channel, ChannelCall, ChannelCallOptions, ChannelListener } from "./channel.ts";

interface Link {
  readonly channel: Channel;
  readonly calls: Set<ChannelCall>;
  messagesReceived: number;
  /** Whether the member has failed a call. Its connection then says nothing about its health. */
  hasFailed: boolean;
}

/** A shorter timeout says more about the caller than about the connection. */
const SILENCE_MS_MIN = 500;

export class EndpointPool {
  endpoints: readonly string[];
  private index = 0;
  private readonly links = new Map<string, Link>();
  private readonly retired = new Set<Link>();
  private readonly createChannel: (endpoint: string) => Channel;
  private readonly replacesSilent: boolean;

  constructor(
    endpoints: readonly string[],
    createChannel: (endpoint: string) => Channel,
    replacesSilent: boolean,
  ) {
    this.endpoints = endpoints;
    this.createChannel = createChannel;
    this.replacesSilent = replacesSilent;
  }

  get current(): string {
    return this.endpoints[this.index]!;
  }

  get isHalfDuplex(): boolean {
    return this.link(this.current).channel.isHalfDuplex === true;
  }

  open(endpoint: string, path: string, listener: ChannelListener, options: ChannelCallOptions): ChannelCall {
    const link = this.link(endpoint);
    const { messagesReceived } = link;
    const startMs = nowMs();
    let call: ChannelCall | undefined;
    let ended = false;
    const tracker: ChannelListener = {
      onMessage(message) {
        link.messagesReceived++;
        listener.onMessage(message);
      },
      onStatus: (status, isUnsent) => {
        ended = true;
        if (call !== undefined) link.calls.delete(call);
        // A connection that died while idle is never pinged if calls time out before a ping is due.
        const isSilent =
          status.code === Code.DeadlineExceeded &&
          link.messagesReceived === messagesReceived &&
          nowMs() - startMs >= SILENCE_MS_MIN;
        if (isSilent && !isUnsent && this.replacesSilent) this.retire(endpoint, link);
        this.maybeClose(link);
        listener.onStatus(status, isUnsent);
      },
    };
    call = link.channel.open(path, tracker, options);
    if (!ended) link.calls.add(call);
    return call;
  }

  /** The channel for new calls to `endpoint`, or undefined if the next call creates one. */
  channelOf(endpoint: string): Channel | undefined {
    return this.links.get(endpoint)?.channel;
  }

  /** Leaves a member that has failed a call. */
  leave(endpoint: string): void {
    const link = this.links.get(endpoint);
    if (link !== undefined) link.hasFailed = true;
    this.advanceFrom(endpoint);
  }

  /** Leaves an unreachable endpoint. Returns true if all have been tried, so a pause is due. */
  skip(endpoint: string): boolean {
    const isReady = (candidate: string) => this.links.get(candidate)?.channel.isReady;
    const ready = this.endpoints.findIndex((other) => isReady(other) && !this.links.get(other)!.hasFailed);
    // A connected member that rejects calls is followed by the next one, so that all get a turn.
    if (ready >= 0 && !isReady(endpoint)) {
      if (endpoint === this.current) this.index = ready;
      return false;
    }
    if (isReady(endpoint)) this.leave(endpoint);
    else this.advanceFrom(endpoint);
    return this.index === 0;
  }

  replace(endpoints: readonly string[]): void {
    this.index = Math.max(0, endpoints.indexOf(this.current));
    this.endpoints = endpoints;
    for (const [endpoint, link] of this.links) if (!endpoints.includes(endpoint)) this.retire(endpoint, link);
  }

  close(): void {
    const links = [...this.links.values(), ...this.retired];
    this.links.clear();
    this.retired.clear();
    for (const { calls, channel } of links) {
      for (const call of calls) call.stop();
      channel.close();
    }
  }

  /** Switches to the next endpoint, unless another call has already left this one. */
  private advanceFrom(endpoint: string): void {
    if (endpoint === this.current) this.index = (this.index + 1) % this.endpoints.length;
  }

  private link(endpoint: string): Link {
    let link = this.links.get(endpoint);
    if (link === undefined) {
      link = {
        channel: this.createChannel(endpoint),
        calls: new Set(),
        messagesReceived: 0,
        hasFailed: false,
      };
      this.links.set(endpoint, link);
    }
    return link;
  }

  private retire(endpoint: string, link: Link): void {
    if (this.links.get(endpoint) !== link) return;
    this.links.delete(endpoint);
    this.retired.add(link);
    this.maybeClose(link);
  }

  private maybeClose(link: Link): void {
    // Not from within the channel's own callback.
    if (link.calls.size === 0 && this.retired.delete(link))
      void Promise.resolve().then(() => link.channel.close());
  }
}
