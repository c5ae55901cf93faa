/**
 * Connects a member to the others. Its messages use the simulated network. The database of a
 * snapshot is sent in pieces, and the message follows. The member is told which others it can
 * reach.
 *
 * A snapshot fails if either member stops or the link is cut before all of it is on the receiver's
 * disk.
 */

import type { Message } from "@etcd-ts/proto";
import type { MemberRecord, PeerCall, PeerPort, PeerResponse, SnapshotToSend } from "@etcd-ts/server";
import { type PageStream, Snapshotter } from "@etcd-ts/storage";
import { DIRECTORY } from "../simulated-storage.ts";
import { answerPeer } from "./peer-responses.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

const LOOK_MS = 150;
const PIECE_BYTES = 32 * 1024;
const PIECE_MS_MAX = 20;
const SILENCE_MS = 200;
const ANSWER_MS_MAX = 10;
const CALL_TIMEOUT_MS = 2000;

export class SimulatedPeers implements PeerPort {
  private readonly own: ClusterMember;
  private readonly cluster: SimulatedCluster;
  private active = new Set<bigint>();
  private others: readonly bigint[] = [];

  constructor(own: ClusterMember, cluster: SimulatedCluster) {
    this.own = own;
    this.cluster = cluster;
    this.lookLater();
  }

  follow(members: readonly MemberRecord[]): void {
    this.others = members.map(({ id }) => id).filter((id) => id !== this.own.id);
  }

  send(messages: readonly Message[]): void {
    this.cluster.network.send(this.own.id, messages);
  }

  sendSnapshot({ message, root }: SnapshotToSend): void {
    const receiver = this.cluster.memberOf(message.to);
    const { simulated } = this.own;
    const { member: life } = simulated;
    const stream = simulated.openSnapshot(root);
    const end = (failed: boolean) => {
      if (simulated.member === life) simulated.tell({ kind: "snapshot-sent", to: message.to, failed });
    };
    if (receiver === undefined || stream === undefined) return this.cluster.soon(SILENCE_MS, () => end(true));
    const transfer = new SnapshotTransfer(this.cluster, this.own, receiver, message, stream, end);
    this.cluster.soon(PIECE_MS_MAX, () => transfer.goOn());
  }

  callPeer({ job, to, request }: PeerCall): void {
    const { own, cluster } = this;
    const life = own.simulated.member;
    let isAnswered = false;
    const answer = (said: PeerResponse) => {
      if (isAnswered) return;
      isAnswered = true;
      cluster.soon(ANSWER_MS_MAX, () => {
        if (own.simulated.member === life) own.simulated.tell({ kind: "peer-response", job, response: said });
      });
    };
    cluster.soon(ANSWER_MS_MAX, () => {
      if (!cluster.areConnected(own.id, to)) return answer({ kind: "unavailable" });
      cluster.memberOf(to)!.simulated.handOver((member) => answerPeer(member, request, answer));
    });
    cluster.after(CALL_TIMEOUT_MS, () => answer({ kind: "unavailable" }));
  }

  /** Called for a new process, which does not know yet who can be reached. */
  reset(): void {
    this.active = new Set();
  }

  private lookLater(): void {
    this.cluster.soon(LOOK_MS, () => {
      if (this.own.isRunning) this.look();
      this.lookLater();
    });
  }

  private look(): void {
    for (const member of this.others) {
      const isActive = this.cluster.areConnected(this.own.id, member);
      if (isActive === this.active.has(member)) continue;
      if (isActive) this.active.add(member);
      else this.active.delete(member);
      this.own.simulated.tell({ kind: "peer-active", member, isActive });
    }
  }
}

/** A database that is being sent. */
class SnapshotTransfer {
  private readonly cluster: SimulatedCluster;
  private readonly sender: ClusterMember;
  private readonly receiver: ClusterMember;
  private readonly message: Message;
  private readonly stream: PageStream;
  private readonly end: (failed: boolean) => void;
  private readonly senderLife: unknown;
  private readonly receiverLife: unknown;
  private readonly name: string;

  constructor(
    cluster: SimulatedCluster,
    sender: ClusterMember,
    receiver: ClusterMember,
    message: Message,
    stream: PageStream,
    end: (failed: boolean) => void,
  ) {
    this.cluster = cluster;
    this.sender = sender;
    this.receiver = receiver;
    this.message = message;
    this.stream = stream;
    this.end = end;
    this.senderLife = sender.simulated.member;
    this.receiverLife = receiver.simulated.member;
    this.name = `tmp-received-${cluster.nextNumber()}`;
  }

  goOn(): void {
    const { stream, receiver, cluster } = this;
    if (!this.isPossible) return this.end(true);
    if (receiver.process.isPaused) return cluster.soon(PIECE_MS_MAX, () => this.goOn());
    const { position } = stream;
    const piece = stream.next(PIECE_BYTES);
    receiver.process.run(() => {
      this.write(piece, position);
      if (stream.position === stream.bytes) this.finish();
      else cluster.soon(PIECE_MS_MAX, () => this.goOn());
    });
    // The power may have failed during this piece.
    if (!receiver.isRunning) this.end(true);
  }

  private get isPossible(): boolean {
    const { cluster, sender, receiver } = this;
    if (sender.simulated.member !== this.senderLife || receiver.simulated.member !== this.receiverLife)
      return false;
    return receiver.isRunning && cluster.areConnected(sender.id, receiver.id);
  }

  private write(piece: Uint8Array, position: number): void {
    const file = this.receiver.disk.open(
      `${DIRECTORY.snap}/${this.name}`,
      position === 0 ? "create" : "write",
    );
    file.write(piece, 0, piece.length, position);
    if (this.stream.position === this.stream.bytes) file.sync();
    file.close();
  }

  private finish(): void {
    const { receiver, message } = this;
    new Snapshotter(receiver.disk, DIRECTORY.snap).keepDatabase(this.name, message.snapshot!.metadata.index);
    this.cluster.network.hand(message);
    this.end(false);
  }
}
