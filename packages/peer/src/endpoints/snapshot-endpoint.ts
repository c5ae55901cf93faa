/**
 * Receives a snapshot from the leader (`peer-protocol.md`): first a message, and then the
 * database, which is written directly to the disk. Raft gets the message when the database is
 * durable.
 */

import { formatMilliseconds, HERE, humanBytes, InputBuffer } from "@etcd-ts/base";
import { type BodyListener, type Exchange, respondWithError } from "@etcd-ts/http";
import { type Message, MessageType } from "@etcd-ts/proto";
import { hex, v2DataInSnapshot } from "@etcd-ts/server";
import type { PeerHttpParts } from "./endpoint-context.ts";
import { decodedMessage, isFromMember, PEER_MESSAGE_BYTES } from "./endpoint-context.ts";
import { IncomingDatabase, type KeptDatabase } from "./incoming-database.ts";

const LENGTH_BYTES = 8;
/** If more than this is not written yet, the sender must wait. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024;

export function receiveSnapshot(exchange: Exchange, parts: PeerHttpParts): void {
  const receipt = new SnapshotReceipt(exchange, parts);
  exchange.onDisconnect = () => receipt.onBroken("the sender has left");
  exchange.receiveBody(receipt);
}

class SnapshotReceipt implements BodyListener {
  /** Collects the body until the raft message at its start is complete. */
  private readonly head = new InputBuffer();
  private messageBytes: number | undefined;
  private message: Message | undefined;
  private database: IncomingDatabase | undefined;
  private readonly begunAtMs = performance.now();
  private bytes = 0;
  private isOver = false;

  constructor(
    private readonly exchange: Exchange,
    private readonly parts: PeerHttpParts,
  ) {}

  onData(bytes: Buffer): void {
    if (this.isOver) return;
    if (this.database !== undefined) return this.store(bytes);
    this.head.append(bytes);
    if (this.messageBytes === undefined) {
      const length = this.head.takeWhole(LENGTH_BYTES)?.readBigUInt64BE();
      if (length === undefined) return;
      if (length > PEER_MESSAGE_BYTES)
        return this.reject(400, "failed to decode raft message (error limit exceeded)");
      this.messageBytes = Number(length);
    }
    const message = this.head.takeWhole(this.messageBytes);
    if (message !== undefined) this.beginDatabase(decodedMessage(message));
  }

  onEnd(): void {
    if (this.isOver) return;
    if (this.database === undefined) {
      const isEmpty = this.messageBytes === undefined && this.head.length === 0;
      return this.reject(400, `failed to decode raft message (${isEmpty ? "EOF" : "unexpected EOF"})`);
    }
    this.isOver = true;
    const { message, database } = this;
    database.keep(message!.snapshot!.metadata.index).then(
      (kept) => this.deliver(message!, kept),
      (error: Error) => this.fail(error.message),
    );
  }

  onBroken(reason: string): void {
    if (this.isOver) return;
    this.isOver = true;
    this.fail(reason);
  }

  private beginDatabase(message: Message | undefined): void {
    if (message === undefined) return this.reject(400, "failed to decode raft message (malformed message)");
    if (message.type !== MessageType.Snap || message.snapshot === undefined)
      return this.reject(400, "wrong raft message type");
    if (!isFromMember(message, this.parts))
      return this.reject(500, "failed to process raft message (no such peer)");
    const v2Data = v2DataInSnapshot(`the snapshot from member ${hex(message.from)}`, message.snapshot.data);
    const isAccepted = v2Data === undefined || this.parts.onV2Data(v2Data);
    if (!isAccepted) return this.reject(500, `failed to process raft message (${v2Data})`);
    this.message = message;
    this.parts.handle.view.metrics.peer(message.from).receivedSnapshots.begin();
    this.parts.log.info(HERE, "receiving database snapshot", {
      ...this.fields,
      "incoming-snapshot-message-size-bytes": this.messageBytes,
      "incoming-snapshot-message-size": humanBytes(this.messageBytes!),
    });
    this.database = new IncomingDatabase(this.parts.snapDirectory);
    const rest = this.head.take(this.head.length);
    if (rest.length > 0) this.store(rest);
  }

  private store(bytes: Buffer): void {
    const database = this.database!;
    this.bytes += bytes.length;
    database.write(bytes, () => {
      if (database.waitingBytes <= WAITING_BYTES_MAX) this.exchange.resumeBody();
    });
    if (database.waitingBytes > WAITING_BYTES_MAX) this.exchange.pauseBody();
  }

  private deliver(message: Message, { path, syncMs }: KeptDatabase): void {
    const { log, handle, network } = this.parts;
    const tookMs = performance.now() - this.begunAtMs;
    const { metrics } = handle.view;
    metrics.peer(message.from).receivedSnapshots.end(true, tookMs);
    metrics.receivedSnapFsync.observe(syncMs / 1000);
    metrics.receivedSnapSave.observe(tookMs / 1000);
    const size = humanBytes(this.bytes);
    log.info(HERE, "saved database snapshot to disk", { path, bytes: this.bytes, size });
    log.info(HERE, "received and saved database snapshot", {
      ...this.fields,
      "incoming-snapshot-size-bytes": this.bytes,
      "incoming-snapshot-size": size,
      "download-took": formatMilliseconds(tookMs),
    });
    network.receive(message);
    this.exchange.respond(204, [], "");
  }

  private fail(reason: string): void {
    const { database, message } = this;
    if (database === undefined) return;
    const { log, handle } = this.parts;
    handle.view.metrics.peer(message!.from).receivedSnapshots.end(false, 0);
    void database.drop();
    log.warn(HERE, "failed to save incoming database snapshot", {
      ...this.fields,
      error: reason,
    });
    respondWithError(this.exchange, 500, `failed to save KV snapshot (${reason})`);
  }

  private reject(status: number, text: string): void {
    this.isOver = true;
    respondWithError(this.exchange, status, text);
  }

  private get fields() {
    const { handle } = this.parts;
    const { from, snapshot } = this.message!;
    return {
      "local-member-id": hex(handle.view.id),
      "remote-snapshot-sender-id": hex(from),
      "incoming-snapshot-index": snapshot!.metadata.index,
    };
  }
}
