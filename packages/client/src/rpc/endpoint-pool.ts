/**
 * The endpoints of a cluster and the connections to them. Calls stay with one endpoint until it
 * fails. Each endpoint has one link for new calls, created by the first. Any other link is retired:
 * it is closed after its last call.
 */

import type { Channel, ChannelCall, ChannelCallOptions } from "./channel.ts";
import { type CallKind, Link, type LinkListener } from "./link.ts";

export class EndpointPool {
  private index = 0;
  /** Where a round of attempts at all endpoints begins. */
  private firstIndex = 0;
  private readonly active = new Map<string, Link>();
  private readonly retired = new Set<Link>();

  /** `onUse` is called when a call starts or fails. */
  constructor(
    public endpoints: readonly string[],
    private readonly createChannel: (endpoint: string) => Channel,
    private readonly onUse: () => void,
  ) {}

  get current(): string {
    return this.endpoints[this.index]!;
  }

  get isHalfDuplex(): boolean {
    return this.link(this.current).channel.isHalfDuplex === true;
  }

  get links(): Link[] {
    return [...this.active.values(), ...this.retired];
  }

  open(
    endpoint: string,
    path: string,
    listener: LinkListener,
    options: ChannelCallOptions,
    kind: CallKind,
  ): ChannelCall {
    const link = kind === "stream" ? this.linkForStream(endpoint) : this.link(endpoint);
    this.onUse();
    return link.open(path, listener, options, kind);
  }

  /** The link for new calls to `endpoint`. */
  link(endpoint: string): Link {
    let link = this.active.get(endpoint);
    if (link === undefined) {
      link = new Link(endpoint, this.createChannel(endpoint), this.maybeClose);
      this.active.set(endpoint, link);
    }
    return link;
  }

  /** A further link to the same endpoint, if the transport allows it. Activate it or close it. */
  another({ endpoint, channel }: Link): Link | undefined {
    const other = channel.another?.();
    return other && new Link(endpoint, other, this.maybeClose);
  }

  isActive(link: Link): boolean {
    return this.active.get(link.endpoint) === link;
  }

  /** Makes `link` the one for new calls to its endpoint. */
  activate(link: Link): void {
    const previous = this.active.get(link.endpoint);
    this.retired.delete(link);
    this.active.set(link.endpoint, link);
    if (previous !== undefined && previous !== link) this.retire(previous);
  }

  /** Sends new calls to `endpoint`, unless it has been removed. */
  select(endpoint: string): void {
    if (this.endpoints.includes(endpoint)) this.index = this.endpoints.indexOf(endpoint);
  }

  /** Begins at a random endpoint, so that clients with the same list spread over the members. */
  startAtRandom(): void {
    this.firstIndex = Math.floor(Math.random() * this.endpoints.length);
    this.index = this.firstIndex;
  }

  /** Marks the endpoint's link, so that the monitor probes it soon. */
  suspect(endpoint: string): void {
    const link = this.active.get(endpoint);
    if (link !== undefined) link.isSuspect = true;
    this.onUse();
  }

  /** Leaves a member that has failed a call. */
  leave(endpoint: string): void {
    const link = this.active.get(endpoint);
    if (link !== undefined) link.hasFailed = true;
    this.suspect(endpoint);
    this.advanceFrom(endpoint);
  }

  /** Leaves an unreachable endpoint. Returns true if all have been tried, so a pause is due. */
  skip(endpoint: string): boolean {
    const isReady = (candidate: string) => this.active.get(candidate)?.channel.isReady;
    const ready = this.endpoints.findIndex((other) => isReady(other) && !this.active.get(other)!.hasFailed);
    // A connected member that rejects calls is followed by the next one, so that all are tried.
    if (ready >= 0 && !isReady(endpoint)) {
      if (endpoint === this.current) this.index = ready;
      return false;
    }
    if (isReady(endpoint)) this.leave(endpoint);
    else this.advanceFrom(endpoint);
    return this.index === this.firstIndex % this.endpoints.length;
  }

  replace(endpoints: readonly string[]): void {
    this.index = Math.max(0, endpoints.indexOf(this.current));
    this.endpoints = endpoints;
    for (const [endpoint, link] of this.active) {
      if (endpoints.includes(endpoint)) continue;
      this.active.delete(endpoint);
      this.retire(link);
    }
  }

  close(): void {
    const { links } = this;
    this.active.clear();
    this.retired.clear();
    for (const link of links) link.close();
  }

  /** Switches to the next endpoint, unless another call has already left this one. */
  private advanceFrom(endpoint: string): void {
    if (endpoint === this.current) this.index = (this.index + 1) % this.endpoints.length;
  }

  /** At the member's limit, a stream would wait for another to end, which may never happen. */
  private linkForStream(endpoint: string): Link {
    const link = this.link(endpoint);
    if (link.freeStreams > 0) return link;
    const hasRoom = (other: Link) => other.endpoint === endpoint && other.freeStreams > 0 && !other.hasFailed;
    const next = this.links.find(hasRoom) ?? this.another(link) ?? link;
    this.activate(next);
    return next;
  }

  private retire(link: Link): void {
    this.retired.add(link);
    this.maybeClose(link);
  }

  /**
   * Closes a retired link that has no calls. This is deferred, because the caller may be a callback
   * of the link's own channel.
   */
  private readonly maybeClose = (link: Link): void => {
    if (!this.retired.has(link)) return;
    void Promise.resolve().then(() => {
      if (link.calls.size === 0 && this.retired.delete(link)) link.close();
    });
  };
}
