/**
 * Connects the member to the others. It follows changes of the membership, sends raft's messages,
 * and passes on those that arrive.
 *
 * A member that has just joined does not know the cluster until the leader has sent it the log.
 * Before it finds itself among the members, its peers are the members that it found when it joined,
 * and every other member that writes to it as a member of the same cluster.
 */

import { Readable } from "node:stream";
import { type Logger, StepRunner } from "@etcd-ts/base";
import type { Message } from "@etcd-ts/proto";
import { MessageType } from "@etcd-ts/proto";
import {
  type Member,
  type MemberEvent,
  type MemberRecord,
  type PeerCall,
  type PeerPort,
  SERVER_VERSION,
  type SnapshotToSend,
} from "@etcd-ts/server";
import type { ReaderThread, SnapshotReading } from "@etcd-ts/storage";
import { sendPeerRequest } from "./peer-requests.ts";
import type { PeerDialOptions } from "./transport/peer-client.ts";
import { PeerClient } from "./transport/peer-client.ts";
import type { StreamKind } from "./transport/stream-kind.ts";
import type { OutgoingStream } from "./transport/stream-writer.ts";
import { Transport } from "./transport/transport.ts";

const SNAPSHOT_CHUNK_BYTES = 1024 * 1024;
/** Limit of the unknown senders. A cluster has fewer members than this. */
const UNKNOWN_SENDERS_MAX = 16;
const EXIT_DELAY_MS = 1000;

export interface PeerNetworkParts {
  readonly connecting: PeerDialOptions;
  /** The advertised URLs of this member. */
  readonly peerUrls: readonly string[];
  /** A stream is dead if nothing arrives for this time. */
  readonly readTimeoutMs: number;
  readonly log: Logger;
  readonly member: Member;
  readonly clusterId: bigint;
  readonly reader: ReaderThread;
  /** The members that were found when this one joined. */
  readonly found: readonly MemberRecord[];
  receive(message: Message): void;
  emit(event: MemberEvent): void;
  /** The cluster has removed this member. */
  onRemoved(): void;
}

export class PeerNetwork implements PeerPort {
  private readonly transport: Transport;
  /** Shares its connections with the transport, whose prober keeps one open. */
  private readonly client: PeerClient;
  /** Clients can occupy all of these connections, so raft's messages must not wait for them. */
  private readonly forwarding: PeerClient;
  /**
   * Node's HTTP client takes a fifth of a millisecond for a call, and clients can cause thousands.
   */
  private readonly calls = new StepRunner({ stepsPerTurn: 64 });
  private members: readonly MemberRecord[] = [];
  private unknownSenders = 0;

  constructor(private readonly parts: PeerNetworkParts) {
    const { connecting, log, member, clusterId } = parts;
    this.client = new PeerClient(connecting);
    this.forwarding = new PeerClient(connecting);
    this.transport = new Transport({
      local: {
        ...connecting,
        id: member.id,
        clusterId,
        version: SERVER_VERSION,
        peerUrls: parts.peerUrls,
        readTimeoutMs: parts.readTimeoutMs,
        log,
      },
      client: this.client,
      events: {
        onMessages: (messages) => {
          // failpoint: raftDropHeartbeat then return
          // A snapshot is valid only together with its database, which streams do not carry.
          for (const message of messages) if (message.type !== MessageType.Snap) parts.receive(message);
        },
        onUnreachable: (member) => this.emit({ kind: "unreachable", member }),
        onSnapshotSent: (to, succeeded) => this.emit({ kind: "snapshot-sent", to, failed: !succeeded }),
        onActive: (member, isActive) => this.emit({ kind: "peer-active", member, isActive }),
        onRefused: (member) => this.emit({ kind: "peer-refused", member }),
        // One member's report is enough: after `--force-new-cluster` only one member knows of the
        // removal, and the others would form a second cluster.
        onRemoved: () => parts.onRemoved(),
      },
      countersOf: (id) => member.metrics.peer(id),
    });
    for (const { id, peerUrls } of parts.found) this.add(id, peerUrls);
    this.follow(member.membership.list());
  }

  /** Sets the members of the cluster. */
  follow(members: readonly MemberRecord[]): void {
    if (members === this.members) return;
    this.members = members;
    for (const { id, peerUrls } of members) this.add(id, peerUrls);
    if (this.parts.member.membership.isRemoved(this.parts.member.id)) this.leave();
    if (members.every(({ id }) => id !== this.parts.member.id)) return;
    this.unknownSenders = 0;
    const ids = new Set(members.map(({ id }) => id));
    for (const id of this.transport.peerIds()) if (!ids.has(id)) this.transport.removePeer(id);
  }

  /** Waits, because other members may not know yet that the removal is committed. */
  private leave(): void {
    setTimeout(() => this.parts.onRemoved(), EXIT_DELAY_MS);
  }

  private add(id: bigint, urls: readonly string[]): void {
    if (id !== this.parts.member.id && urls.length > 0) this.transport.addPeer(id, urls);
  }

  // ---- sending ----------------------------------------------------------------------------------

  send(messages: readonly Message[]): void {
    this.transport.send(messages);
  }

  callPeer({ job, to, request }: PeerCall): void {
    this.calls.add(() => {
      const urls = this.transport.urlsOf(to);
      const client = request.kind === "versions" ? this.client : this.forwarding;
      sendPeerRequest(client, urls, request, this.parts.member.requestTimeoutMs).then((response) =>
        this.parts.emit({ kind: "peer-response", job, response }),
      );
      return false;
    });
  }

  /** Delays the event, because the transport can report something while the member is sending. */
  private emit(event: MemberEvent): void {
    setImmediate(() => this.parts.emit(event));
  }

  sendSnapshot({ message, root }: SnapshotToSend): void {
    const reading = this.parts.reader.snapshot(root, { omitsDigest: true });
    const database = Readable.from(chunksOf(reading), { objectMode: false });
    this.transport.sendSnapshot(message, database, reading.bytes);
  }

  // ---- receiving --------------------------------------------------------------------------------

  knows(id: bigint): boolean {
    return this.transport.knows(id);
  }

  /**
   * An unknown sender writes to this member as a member of the same cluster. This member may not
   * know yet that the sender was added.
   */
  addSender(id: bigint, urls: readonly string[]): void {
    const { membership } = this.parts.member;
    if (this.knows(id) || membership.isRemoved(id) || this.unknownSenders === UNKNOWN_SENDERS_MAX) return;
    this.unknownSenders++;
    this.add(id, urls);
  }

  attach(id: bigint, kind: StreamKind, stream: OutgoingStream): void {
    this.transport.attach(id, kind, stream);
  }

  /** Takes a message that did not come by a stream. */
  receive(message: Message): void {
    this.parts.receive(message);
  }

  stop(): void {
    this.transport.stop();
    this.forwarding.close();
  }
}

async function* chunksOf(reading: SnapshotReading): AsyncGenerator<Uint8Array> {
  try {
    for (let left = reading.bytes; left > 0; ) {
      const { bytes } = await reading.next(SNAPSHOT_CHUNK_BYTES);
      left -= bytes.length;
      yield bytes;
    }
  } finally {
    reading.end();
  }
}
