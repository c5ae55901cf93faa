/**
 * A Snapshot call (`formats.md`). It sends the database's pages in messages of 32 KiB, and
 * then the SHA-256 of all of them. It reads only as fast as the client does.
 */

import type { ServerStreamListener, StreamCall } from "@etcd-ts/grpc";
import {
  type SnapshotResponse,
  type Status,
  sizeOfSnapshotResponse,
  writeSnapshotResponse,
} from "@etcd-ts/proto";
import type { SnapshotChunk } from "@etcd-ts/storage";
import { authorizationError } from "../auth/permission-check.ts";
import type { SnapshotConsumer, SnapshotJob } from "../disk/storage-jobs.ts";
import type { ServedMember } from "../node/served-member.ts";
import { identify } from "./authorization.ts";

/** Permanent: clients of upstream see this size. */
const BLOB_BYTES = 32 * 1024;
/** How much is read from the disk at a time. */
const CHUNK_BYTES = 8 * BLOB_BYTES;

export class SnapshotStream implements SnapshotConsumer, ServerStreamListener {
  private job: SnapshotJob | undefined;
  private version = "";
  private begunAtMs = 0;
  private remainingBytes = 0;
  private totalBytes = 0;
  private beganAtMs = 0;
  /** Whether the queue was full after the last chunk. */
  private isSuspended = false;

  constructor(
    private readonly call: StreamCall,
    private readonly member: ServedMember,
  ) {
    call.highWaterBytes = CHUNK_BYTES;
    call.hold(CHUNK_BYTES); // For the read in flight. This can end the call.
    if (!call.finished) this.job = member.jobs.openSnapshot(this);
  }

  /** The snapshot has waited for a commit, and can contain what was written after a revocation. */
  onOpen(job: SnapshotJob, bytes: number): void {
    const { member, call } = this;
    this.job = job;
    const onChecked = (error: Status | undefined) => {
      if (error === undefined) return this.begin(bytes);
      job.end();
      call.end(error.code, error.message);
    };
    identify(
      member,
      call,
      (identity) => onChecked(authorizationError(member.auth, identity, "admin")),
      onChecked,
    );
  }

  private begin(bytes: number): void {
    this.remainingBytes = bytes;
    this.totalBytes = bytes;
    this.version = this.member.status.storageVersion;
    this.beganAtMs = this.member.nowMs;
    this.member.memberLogger.snapshotBegins(bytes, this.version, this.call);
    this.begunAtMs = this.member.metrics.clock.nowMs();
    this.readNextChunk();
  }

  onChunk({ bytes, digest }: SnapshotChunk): void {
    let taken = true;
    for (let at = 0; at < bytes.length; at += BLOB_BYTES) {
      const blob = bytes.subarray(at, at + BLOB_BYTES);
      this.remainingBytes -= blob.length;
      taken = this.send(blob);
    }
    if (digest !== undefined) this.finish(digest);
    else if (taken) this.readNextChunk();
    else this.isSuspended = true;
  }

  onDrain(): void {
    if (!this.isSuspended) return;
    this.isSuspended = false;
    this.readNextChunk();
  }

  /** Can be called within `send`, after which nothing more may be read. */
  onCancel(): void {
    this.job?.end();
    this.job = undefined;
  }

  private finish(digest: Uint8Array): void {
    const { metrics } = this.member;
    metrics.databaseSnapshot.observe((metrics.clock.nowMs() - this.begunAtMs) / 1000);
    const { memberLogger, nowMs } = this.member;
    memberLogger.snapshotChecksum(this.totalBytes, digest.length);
    this.send(digest);
    memberLogger.snapshotSent(this.totalBytes, this.version, nowMs - this.beganAtMs);
    this.job?.end();
    this.call.end();
  }

  private readNextChunk(): void {
    this.job?.next(CHUNK_BYTES);
  }

  private send(blob: Uint8Array): boolean {
    const { remainingBytes, version } = this;
    const message: SnapshotResponse = { header: undefined, remainingBytes, blob, version };
    return this.call.sendInto(sizeOfSnapshotResponse(message), writeSnapshotResponse, message);
  }
}
