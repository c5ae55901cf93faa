import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import type { StreamCall } from "@etcd-ts/grpc";
import { decodeSnapshotResponse, ERRORS, type SnapshotResponse } from "@etcd-ts/proto";
import type { SnapshotConsumer, SnapshotJob, StorageJobs } from "../disk/storage-jobs.ts";
import { MemberLogger } from "../log/member-logger.ts";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import { callerWith } from "../testing/caller.ts";
import { SnapshotStream } from "./snapshot-stream.ts";

const BLOB_BYTES = 32 * 1024;

/** A call whose client accepts messages until the test stops it, and a snapshot job that counts. */
class Fixture {
  readonly messages: SnapshotResponse[] = [];
  takes = true;
  onSend = () => {};
  ended: { code: number | undefined } | undefined;
  consumer!: SnapshotConsumer;
  requested = 0;
  jobEnded = false;
  readonly auth = { enabled: false, preparationFor() {}, adminError: () => ERRORS.userEmpty };
  readonly job: SnapshotJob = {
    next: () => {
      this.requested++;
    },
    end: () => {
      this.jobEnded = true;
    },
  };
  readonly stream: SnapshotStream;

  constructor(budgetBytes = Number.POSITIVE_INFINITY) {
    const call = {
      ...callerWith(),
      highWaterBytes: 0,
      hold(bytes: number) {
        this.finished = bytes > budgetBytes;
      },
      sendInto: <T>(size: number, encode: (m: T, target: Buffer, at: number) => number, message: T) => {
        const bytes = Buffer.alloc(size);
        assert.equal(encode(message, bytes, 0), size);
        this.messages.push(decodeSnapshotResponse(bytes));
        this.onSend();
        return this.takes;
      },
      end: (code?: number) => {
        this.ended = { code };
      },
    };
    const jobs = {
      openSnapshot: (consumer: SnapshotConsumer) => {
        this.consumer = consumer;
        return this.job;
      },
    };
    const member = {
      auth: this.auth,
      logins: {},
      jobs: jobs as unknown as StorageJobs,
      status: { storageVersion: "3.7.0" },
      memberLogger: new MemberLogger(SILENT_LOGGER, 1n, 1n),
      metrics: new ServerMetrics(),
      nowMs: 0,
    };
    this.stream = new SnapshotStream(call as unknown as StreamCall, member as unknown as ServedMember);
  }
}

const DIGEST = new Uint8Array(32).fill(9);

test("a snapshot is streamed in 32 KiB blobs with the remaining bytes, then the digest", () => {
  const fixture = new Fixture();
  const total = 2 * BLOB_BYTES + 4096;
  fixture.consumer.onOpen(fixture.job, total);
  assert.equal(fixture.requested, 1);
  fixture.consumer.onChunk({ bytes: new Uint8Array(total).fill(1), digest: DIGEST });
  assert.deepEqual(
    fixture.messages.map(({ blob, remainingBytes, version }) => [blob.length, remainingBytes, version]),
    [
      [BLOB_BYTES, BLOB_BYTES + 4096, "3.7.0"],
      [BLOB_BYTES, 4096, "3.7.0"],
      [4096, 0, "3.7.0"],
      [32, 0, "3.7.0"],
    ],
  );
  assert.deepEqual(Buffer.from(fixture.messages.at(-1)!.blob), Buffer.from(DIGEST));
  assert.deepEqual(fixture.ended, { code: undefined });
  assert.ok(fixture.jobEnded);
});

test("a snapshot stream pauses while its client does not read", () => {
  const fixture = new Fixture();
  fixture.consumer.onOpen(fixture.job, 4 * BLOB_BYTES);
  fixture.takes = false;
  fixture.consumer.onChunk({ bytes: new Uint8Array(BLOB_BYTES), digest: undefined });
  assert.equal(fixture.requested, 1);
  fixture.stream.onDrain();
  fixture.stream.onDrain();
  assert.equal(fixture.requested, 2);
});

test("a snapshot call that is canceled while a chunk is sent reads no further chunk", () => {
  const fixture = new Fixture();
  fixture.consumer.onOpen(fixture.job, 4 * BLOB_BYTES);
  fixture.onSend = () => fixture.stream.onCancel();
  fixture.consumer.onChunk({ bytes: new Uint8Array(BLOB_BYTES), digest: undefined });
  assert.ok(fixture.jobEnded);
  assert.equal(fixture.requested, 1);
});

test("a disconnect ends the snapshot job, and a client over its memory budget starts none", () => {
  const left = new Fixture();
  left.consumer.onOpen(left.job, BLOB_BYTES);
  left.stream.onCancel();
  assert.ok(left.jobEnded);
  assert.equal(new Fixture(BLOB_BYTES).consumer, undefined);
});

test("a snapshot is not sent if its caller has lost the permission while it waited for a commit", () => {
  const fixture = new Fixture();
  fixture.auth.enabled = true;
  fixture.consumer.onOpen(fixture.job, BLOB_BYTES);
  assert.deepEqual(
    [fixture.ended, fixture.requested, fixture.jobEnded],
    [{ code: ERRORS.userEmpty.code }, 0, true],
  );
});
