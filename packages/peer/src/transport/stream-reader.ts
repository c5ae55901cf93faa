/**
 * Reads one of a peer's streams. It connects, reads until the connection ends, and connects again,
 * with backoff. A stream is dead if nothing arrives for some seconds.
 */

import type { ClientRequest, IncomingMessage } from "node:http";
import { errorMessage, HERE, type Logger, TIMER_MS_MAX } from "@etcd-ts/base";
import type { Message } from "@etcd-ts/proto";
import type { FailoverUrls } from "@etcd-ts/transport";
import { Backoff, takeChunksEarly } from "@etcd-ts/transport";
import type { Activity } from "./activity.ts";
import { hexId, type LocalMember } from "./local-member.ts";
import { failureText, isConnectionRefused, type PeerClient, readErrorText } from "./peer-client.ts";
import type { PeerCounters } from "./peer-events.ts";
import type { StreamKind } from "./stream-kind.ts";

/**
 * The first retries come quickly, because the port of a dying process can accept one more
 * connection before it refuses.
 */
const DIAL_INTERVAL_MS = 10;
/** A peer that ends each stream at once is not dialed more often than this. */
const STREAM_INTERVAL_MS = 100;
/** Below the default election timeout, so that backoff adds little to an outage. */
const DIAL_INTERVAL_MS_MAX = 500;
const MISMATCH_INTERVAL_MS = 10_000;

export interface StreamReaderParts {
  readonly kind: StreamKind;
  readonly peerId: bigint;
  readonly local: LocalMember;
  readonly client: PeerClient;
  readonly urls: FailoverUrls;
  readonly activity: Activity;
  readonly counters: PeerCounters;
  onMessages(messages: Message[]): void;
  onRemoved(): void;
  onOpen(): void;
  onRefused(url: string): void;
}

export class StreamReader {
  isOpen = false;
  private readonly log: Logger;
  private request: ClientRequest | undefined;
  private timer: NodeJS.Timeout | undefined;
  private silenceTimer: NodeJS.Timeout | undefined;
  private readMs = 0;
  private dialledMs = Number.NEGATIVE_INFINITY;
  private mismatchLoggedAtMs = Number.NEGATIVE_INFINITY;
  private readonly backoff = new Backoff(DIAL_INTERVAL_MS, DIAL_INTERVAL_MS_MAX);
  /** Whether the last dial opened a stream. */
  private hasOpened = false;
  private stopped = false;

  constructor(private readonly parts: StreamReaderParts) {
    this.log = parts.local.log;
    this.log.info(HERE, "started stream reader with remote peer", this.place);
    this.dial();
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.request?.destroy();
    this.log.info(HERE, "stopped stream reader with remote peer", this.place);
  }

  /** Cuts the backoff short, because the peer has shown that it is up. */
  resetBackoff(): void {
    this.backoff.reset();
    if (this.timer !== undefined) this.dialAgain();
  }

  private dial(): void {
    this.timer = undefined;
    this.hasOpened = false;
    const { kind, peerId, local, client, urls } = this.parts;
    this.dialledMs = performance.now();
    const url = urls.current;
    const path = `/raft/stream/${kind.path}/${hexId(local.id)}`;
    const request = client.open(url, "GET", path, { "X-Raft-To": hexId(peerId) });
    this.request = request;
    request.setTimeout(local.readTimeoutMs, () => request.destroy(new Error("i/o timeout")));
    request.on("error", (error) => {
      this.onDialFailure(url, failureText(error));
      if (!this.stopped && isConnectionRefused(error)) this.parts.onRefused(url);
    });
    request.on("response", (response) => {
      // From here on the response reports failures. Reporting one twice would dial twice.
      request.removeAllListeners("error").on("error", () => {});
      if (response.statusCode === 200) this.read(request, response, url);
      else readErrorText(response, (text) => this.onRejected(url, response, text));
    });
    request.end();
  }

  private onRejected(url: string, { statusCode: status, headers }: IncomingMessage, text: string): void {
    const { peerId, local, onRemoved } = this.parts;
    // Any server can take over a peer's address. Only a member sends this cluster's ID.
    if (status === 410 && headers["x-etcd-cluster-id"] === hexId(local.clusterId)) {
      onRemoved();
      return this.stop();
    }
    const peer = `peer ${hexId(peerId)}`;
    const reasons: Readonly<Record<number, string>> = {
      404: `${peer} failed to find local node ${hexId(local.id)}`,
      412: text === "cluster ID mismatch" ? "cluster ID mismatch" : "incompatible version",
    };
    if (text === "cluster ID mismatch") this.logMismatch(String(headers["x-etcd-cluster-id"] ?? ""), text);
    this.onDialFailure(url, reasons[status ?? 0] ?? `unhandled stream request failure: ${text}`);
  }

  /** Limits how often the warning is logged: two clusters can stay mixed up for days. */
  private logMismatch(remoteClusterId: string, error: string): void {
    if (performance.now() - this.mismatchLoggedAtMs < MISMATCH_INTERVAL_MS) return;
    this.mismatchLoggedAtMs = performance.now();
    const { peerId, local } = this.parts;
    this.log.warn(HERE, "request sent was ignored by remote peer due to cluster ID mismatch", {
      "remote-peer-id": hexId(peerId),
      "remote-peer-cluster-id": remoteClusterId,
      "local-member-id": hexId(local.id),
      "local-member-cluster-id": hexId(local.clusterId),
      error,
    });
  }

  private onDialFailure(url: string, reason: string): void {
    if (this.stopped) return;
    this.parts.urls.failed(url);
    this.parts.activity.end(`dial ${this.description}`, reason);
    this.dialAgain();
  }

  private dialAgain(): void {
    if (this.stopped) return;
    const intervalMs = this.hasOpened ? STREAM_INTERVAL_MS : this.backoff.next();
    const waitMs = this.dialledMs + intervalMs - performance.now();
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.dial(), Math.max(0, waitMs));
  }

  private read(request: ClientRequest, response: IncomingMessage, url: string): void {
    const { kind, peerId, local, activity, counters } = this.parts;
    const decoder = kind.newDecoder(peerId, local.id);
    this.log.info(HERE, "established TCP streaming connection with remote peer", this.place);
    this.isOpen = true;
    this.hasOpened = true;
    this.parts.onOpen();
    activity.begin();
    this.backoff.reset();
    let reason = "";
    const onChunk = (chunk: Buffer) => {
      this.readMs = performance.now();
      counters.receivedBytes += chunk.length;
      let messages: Message[] = [];
      try {
        messages = decoder.push(chunk);
      } catch (error) {
        reason = errorMessage(error);
        request.destroy();
      }
      // This can run raft, whose panic must end the member and not the stream.
      if (messages.length > 0) this.parts.onMessages(messages);
    };
    const { socket } = response;
    takeChunksEarly(response.on("data", onChunk), onChunk);
    takeChunksEarly(socket, (chunk) => socket.emit("data", chunk));
    // The socket's own timeout would be set again for every chunk.
    socket.setTimeout(0);
    this.readMs = performance.now();
    this.watchSilence(request);
    // A timeout is an error of the request; the response only reports that it was aborted.
    for (const source of [request, response])
      source.on("error", (error: Error) => {
        reason ||= failureText(error);
      });
    response.once("close", () => this.onLost(url, reason || (response.complete ? "EOF" : "unexpected EOF")));
  }

  private watchSilence(request: ClientRequest): void {
    const leftMs = this.readMs + this.parts.local.readTimeoutMs - performance.now();
    if (leftMs <= 0) return void request.destroy(new Error("i/o timeout"));
    this.silenceTimer = setTimeout(() => this.watchSilence(request), Math.min(leftMs, TIMER_MS_MAX)).unref();
  }

  private onLost(url: string, reason: string): void {
    this.isOpen = false;
    clearTimeout(this.silenceTimer);
    if (this.stopped) return;
    const { urls, activity, counters } = this.parts;
    this.log.warn(HERE, "lost TCP streaming connection with remote peer", {
      ...this.place,
      error: reason,
    });
    if (reason !== "EOF") {
      counters.receivedFailures++;
      urls.failed(url);
      activity.end(`read ${this.description}`, reason);
    }
    this.dialAgain();
  }

  private get place() {
    const { kind, local, peerId } = this.parts;
    return {
      "stream-reader-type": kind.title,
      "local-member-id": hexId(local.id),
      "remote-peer-id": hexId(peerId),
    };
  }

  private get description(): string {
    return `${hexId(this.parts.peerId)} on ${this.parts.kind.title}`;
  }
}
