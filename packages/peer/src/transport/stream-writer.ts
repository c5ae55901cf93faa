/**
 * Writes one stream to a peer. The peer opens the connection; a new connection replaces the old
 * one, which may be half dead. What a slow peer does not read waits in the connection up to a
 * limit. Messages beyond the limit are dropped; raft repeats those that matter.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import type { Message } from "@etcd-ts/proto";
import { LINK_HEARTBEAT } from "../framing/link.ts";
import { hexId, type LocalMember } from "./local-member.ts";
import type { PeerCounters } from "./peer-events.ts";
import type { FrameEncoder, StreamKind } from "./stream-kind.ts";

/** A member that reads its stream slowly or not at all would fill the leader's memory. */
export const PEER_STREAM_QUEUE_BYTES = 64 * 1024 * 1024;

/** The endless response to a peer's request. */
export interface OutgoingStream {
  /** Bytes that were written but are still in this process. */
  readonly queuedBytes: number;
  write(bytes: Buffer): void;
  close(): void;
  /** Set by the writer, and called when the connection has closed. */
  onClosed: () => void;
}

export class StreamWriter {
  private stream: OutgoingStream | undefined;
  private encoder: FrameEncoder | undefined;
  private readonly log: Logger;

  constructor(
    private readonly kind: StreamKind,
    private readonly peerId: bigint,
    private readonly local: LocalMember,
    private readonly counters: PeerCounters,
  ) {
    this.log = local.log;
    this.log.info(HERE, "started stream writer with remote peer", this.ids);
  }

  get isAttached(): boolean {
    return this.stream !== undefined;
  }

  attach(stream: OutgoingStream): void {
    const { kind, local, peerId } = this;
    this.detach()?.close();
    this.stream = stream;
    this.encoder = kind.newEncoder();
    stream.onClosed = () => {
      if (this.stream !== stream) return;
      this.detach();
      this.log.warn(HERE, "lost TCP streaming connection with remote peer", this.place);
    };
    this.log.info(HERE, "set message encoder", {
      from: hexId(local.id),
      to: hexId(peerId),
      "stream-type": kind.title,
    });
    this.log.info(HERE, "established TCP streaming connection with remote peer", this.place);
  }

  /** A stream must be attached. If the peer is too slow, drops the messages and returns false. */
  send(messages: readonly Message[]): boolean {
    const stream = this.stream!;
    if (stream.queuedBytes > PEER_STREAM_QUEUE_BYTES) return false;
    const frames = this.encoder!.encode(messages);
    this.counters.sentBytes += frames.length;
    stream.write(frames);
    return true;
  }

  /** Shows the peer that the connection is alive. The peer waits at most five seconds for it. */
  sendHeartbeat(): void {
    if (this.stream?.queuedBytes === 0) this.send([LINK_HEARTBEAT]);
  }

  close(): void {
    const ofRemote = { "stream-writer-type": this.kind.title, "remote-peer-id": hexId(this.peerId) };
    const stream = this.detach();
    stream?.close();
    if (stream !== undefined)
      this.log.warn(HERE, "closed TCP streaming connection with remote peer", ofRemote);
    this.log.info(HERE, "stopped TCP streaming connection with remote peer", ofRemote);
  }

  private detach(): OutgoingStream | undefined {
    const { stream } = this;
    this.stream = undefined;
    this.encoder = undefined;
    return stream;
  }

  private get place() {
    return { "stream-writer-type": this.kind.title, ...this.ids };
  }

  private get ids() {
    return { "local-member-id": hexId(this.local.id), "remote-peer-id": hexId(this.peerId) };
  }
}
