/**
 * Connects this member to all others over real sockets (`peer-protocol.md`). The host passes in
 * raft's messages at the end of a turn.
 */

import type { Readable } from "node:stream";
import { assert, HERE } from "@etcd-ts/base";
import { type Message, MessageType } from "@etcd-ts/proto";
import type { FailoverUrls } from "@etcd-ts/transport";
import { hexId, identityHeaders, type LocalMember } from "./local-member.ts";
import type { PeerClient } from "./peer-client.ts";
import type { PeerCounters, PeerEvents } from "./peer-events.ts";
import { RemotePeer } from "./remote-peer.ts";
import type { StreamKind } from "./stream-kind.ts";
import type { OutgoingStream } from "./stream-writer.ts";

/** A third of the time after which a silent stream is dead. */
const HEARTBEAT_MS = 5000 / 3;

export interface TransportParts {
  readonly local: LocalMember;
  readonly client: PeerClient;
  readonly events: PeerEvents;
  countersOf(id: bigint): PeerCounters;
}

export class Transport {
  private readonly client: PeerClient;
  private readonly peers = new Map<bigint, RemotePeer>();
  private readonly heartbeat: NodeJS.Timeout;

  constructor(private readonly parts: TransportParts) {
    this.client = parts.client.withHeaders(identityHeaders(parts.local));
    this.heartbeat = setInterval(() => {
      for (const peer of this.peers.values()) peer.sendHeartbeat();
    }, HEARTBEAT_MS);
  }

  // ---- membership -------------------------------------------------------------------------------

  addPeer(id: bigint, urls: readonly string[]): void {
    const known = this.peers.get(id);
    if (known !== undefined) return known.urls.replace(urls);
    const { local, events } = this.parts;
    const peer = new RemotePeer({
      id,
      urls,
      local,
      client: this.client,
      counters: this.parts.countersOf(id),
      onMessages: events.onMessages,
      onUnreachable: () => events.onUnreachable(id),
      onActive: (isActive) => events.onActive(id, isActive),
      onRefused: () => events.onRefused(id),
      onSnapshotSent: (succeeded) => events.onSnapshotSent(id, succeeded),
      onRemoved: () => events.onRemoved(),
    });
    this.peers.set(id, peer);
    local.log.info(HERE, "added remote peer", {
      "local-member-id": hexId(local.id),
      "remote-peer-id": hexId(id),
      "remote-peer-urls": urls,
    });
  }

  removePeer(id: bigint): void {
    const { local, events } = this.parts;
    this.peers.get(id)?.stop();
    const wasPeer = this.peers.delete(id);
    if (!wasPeer) return;
    events.onActive(id, false);
    local.log.info(HERE, "removed remote peer", {
      "local-member-id": hexId(local.id),
      "removed-remote-peer-id": hexId(id),
    });
  }

  knows(id: bigint): boolean {
    return this.peers.has(id);
  }

  /** Shared by all traffic to the peer, so that a dead URL is found only once. */
  urlsOf(id: bigint): FailoverUrls | undefined {
    return this.peers.get(id)?.urls;
  }

  peerIds(): readonly bigint[] {
    return [...this.peers.keys()];
  }

  // ---- sending ----------------------------------------------------------------------------------

  /**
   * Sends the messages of one turn in order. Messages to unknown members are dropped, which raft
   * expects.
   */
  send(messages: readonly Message[]): void {
    for (const { type } of messages) {
      // An upstream member would accept it, discard its log, and then fail to find the database.
      assert(type !== MessageType.Snap, "a snapshot is sent only with its database");
    }
    for (const peer of this.peers.values()) {
      const ofPeer: Message[] = [];
      for (const message of messages) if (message.to === peer.id) ofPeer.push(message);
      if (ofPeer.length > 0) peer.send(ofPeer.length === 1 ? ofPeer : coalesceAppendResponses(ofPeer));
    }
  }

  /** `database` must be open, and its first bytes must come at once. */
  sendSnapshot(message: Message, database: Readable, databaseBytes: number): void {
    const peer = this.peers.get(message.to);
    if (peer !== undefined) return peer.sendSnapshot(message, database, databaseBytes);
    database.destroy();
    this.parts.events.onSnapshotSent(message.to, false);
  }

  // ---- receiving --------------------------------------------------------------------------------

  /** Called when a known peer (see {@link knows}) has opened one of its streams. */
  attach(id: bigint, kind: StreamKind, stream: OutgoingStream): void {
    this.peers.get(id)!.attach(kind, stream);
  }

  stop(): void {
    clearInterval(this.heartbeat);
    for (const peer of this.peers.values()) peer.stop();
    this.peers.clear();
    this.client.close();
  }
}

/**
 * Drops acceptances of appends to the same member that the furthest one includes. Rejections stay:
 * without one, the leader would notice the gap in this member's log only after its next heartbeat.
 */
export function coalesceAppendResponses(messages: readonly Message[]): readonly Message[] {
  let furthest: Message | undefined;
  for (const message of messages) {
    if (isAcceptance(message) && (furthest === undefined || includes(message, furthest))) furthest = message;
  }
  return messages.filter((message) => message === furthest || !isAcceptance(message));
}

function isAcceptance({ type, reject }: Message): boolean {
  return type === MessageType.AppResp && !reject;
}

/** A response of an earlier term says nothing to a leader of a later one. */
function includes(one: Message, other: Message): boolean {
  return one.term > other.term || (one.term === other.term && one.index >= other.index);
}
