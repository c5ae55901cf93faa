/**
 * One other member of the cluster. There are two streams from it, two streams to it, single
 * messages and snapshots. Messages to it take the first way that is open:
 *
 *     appends     -> its stream of appends, else its stream of messages, else a request each
 *     all others  -> its stream of messages, else a request each
 */

import type { Readable } from "node:stream";
import { HERE, humanBytes, type LogFields, type Logger } from "@etcd-ts/base";
import { type Message, MessageType, sizeOfMessage } from "@etcd-ts/proto";
import { FailoverUrls } from "@etcd-ts/transport";
import { Activity } from "./activity.ts";
import { hexId, type LocalMember } from "./local-member.ts";
import type { PeerClient } from "./peer-client.ts";
import type { PeerCounters } from "./peer-events.ts";
import { Pipeline } from "./pipeline.ts";
import { Prober } from "./prober.ts";
import { postSnapshot } from "./snapshot-post.ts";
import { APPENDS, MESSAGES, type StreamKind } from "./stream-kind.ts";
import { StreamReader } from "./stream-reader.ts";
import { type OutgoingStream, StreamWriter } from "./stream-writer.ts";

export interface RemotePeerParts {
  readonly id: bigint;
  readonly urls: readonly string[];
  readonly local: LocalMember;
  readonly client: PeerClient;
  readonly counters: PeerCounters;
  onMessages(messages: Message[]): void;
  onUnreachable(): void;
  onActive(isActive: boolean): void;
  onRefused(): void;
  onSnapshotSent(succeeded: boolean): void;
  onRemoved(): void;
}

export class RemotePeer {
  readonly id: bigint;
  readonly activity: Activity;
  readonly urls: FailoverUrls;
  private readonly log: Logger;
  private readonly ids: LogFields;
  private readonly appends: StreamWriter;
  private readonly messages: StreamWriter;
  private readonly readers: readonly StreamReader[];
  private readonly pipeline: Pipeline;
  private readonly prober: Prober;
  /** The URLs that have refused since a stream last opened. Undefined once that is reported. */
  private refusing: Set<string> | undefined;

  constructor(private readonly parts: RemotePeerParts) {
    const { id, local, counters, client } = parts;
    this.id = id;
    this.log = local.log;
    const remote = { "remote-peer-id": hexId(id) };
    this.ids = { "local-member-id": hexId(local.id), ...remote };
    this.log.info(HERE, "starting remote peer", remote);
    this.urls = new FailoverUrls(parts.urls);
    this.activity = new Activity(id, counters, this.log, parts.onActive);
    this.appends = new StreamWriter(APPENDS, id, local, counters);
    this.messages = new StreamWriter(MESSAGES, id, local, counters);
    this.pipeline = new Pipeline({
      peerId: id,
      client,
      urls: this.urls,
      activity: this.activity,
      counters,
      onLost: () => this.onLost(),
    });
    this.readers = [APPENDS, MESSAGES].map((kind) => this.reader(kind));
    this.log.info(HERE, "started HTTP pipelining with remote peer", this.ids);
    this.log.info(HERE, "started remote peer", remote);
    this.prober = new Prober({ peerId: id, client, urls: this.urls, counters, log: this.log });
  }

  /** Called when the peer has opened one of its streams. */
  attach(kind: StreamKind, stream: OutgoingStream): void {
    (kind === APPENDS ? this.appends : this.messages).attach(stream);
    for (const reader of this.readers) reader.resetBackoff();
    this.activity.begin();
  }

  /** Sends the messages of one turn in order. None of them may be a snapshot. */
  send(messages: readonly Message[]): void {
    const appends: Message[] = [];
    const others: Message[] = [];
    for (const message of messages) (message.type === MessageType.App ? appends : others).push(message);
    const appendWriter = this.appends.isAttached ? this.appends : this.messages;
    const areAppendsKept = this.sendBy(appendWriter, appends);
    const areOthersKept = this.sendBy(this.messages, others);
    if (!areAppendsKept || !areOthersKept) this.onLost();
  }

  private sendBy(writer: StreamWriter, messages: readonly Message[]): boolean {
    if (messages.length === 0) return true;
    if (writer.isAttached) return writer.send(messages);
    return messages.map((message) => this.pipeline.send(message)).every(Boolean);
  }

  sendHeartbeat(): void {
    this.appends.sendHeartbeat();
    this.messages.sendHeartbeat();
  }

  sendSnapshot(message: Message, database: Readable, databaseBytes: number): void {
    const url = this.urls.current;
    const { id, local, client, counters, onSnapshotSent } = this.parts;
    const bytes = sizeOfMessage(message) + databaseBytes;
    const size = { bytes, size: humanBytes(bytes) };
    const { index } = message.snapshot!.metadata;
    const fields = { "snapshot-index": index, "remote-peer-id": hexId(id), ...size };
    this.log.info(HERE, "sending merged snapshot", { from: hexId(local.id), to: hexId(id), ...size });
    this.log.info(HERE, "sending database snapshot", fields);
    database.once("end", () => {
      const sent = { bytes: databaseBytes, size: humanBytes(databaseBytes) };
      this.log.info(HERE, "sent database snapshot to writer", sent);
    });
    const begunAtMs = performance.now();
    counters.sentSnapshots.begin();
    postSnapshot(client, url, message, database, (outcome) => {
      counters.sentSnapshots.end(outcome.kind === "accepted", performance.now() - begunAtMs);
      if (outcome.kind === "accepted") {
        this.activity.begin();
        this.log.info(HERE, "sent database snapshot", fields);
      } else {
        this.urls.failed(url);
        this.activity.end("post snapshot", outcome.reason);
        this.log.warn(HERE, "failed to send database snapshot", {
          ...fields,
          error: outcome.reason,
        });
      }
      onSnapshotSent(outcome.kind === "accepted");
    });
  }

  stop(): void {
    const remote = { "remote-peer-id": hexId(this.parts.id) };
    this.log.info(HERE, "stopping remote peer", remote);
    this.prober.stop();
    this.appends.close();
    this.messages.close();
    this.pipeline.stop();
    this.log.info(HERE, "stopped HTTP pipelining with remote peer", this.ids);
    for (const reader of this.readers) reader.stop();
    this.log.info(HERE, "stopped remote peer", remote);
  }

  private onLost(): void {
    this.parts.counters.sentFailures++;
    this.parts.onUnreachable();
  }

  private onRefused(url: string): void {
    const { refusing, readers, appends, messages, urls } = this;
    if (refusing === undefined || readers.some(({ isOpen }) => isOpen)) return;
    refusing.add(url);
    if (appends.isAttached || messages.isAttached || !urls.candidates.every((it) => refusing.has(it))) return;
    this.refusing = undefined;
    this.parts.onRefused();
  }

  private reader(kind: StreamKind): StreamReader {
    const { id, local, client, counters, onMessages, onRemoved } = this.parts;
    const { urls, activity } = this;
    return new StreamReader({
      kind,
      peerId: id,
      local,
      client,
      urls,
      activity,
      counters,
      onMessages,
      onRemoved,
      onOpen: () => {
        this.refusing = new Set();
      },
      onRefused: (url) => this.onRefused(url),
    });
  }
}
