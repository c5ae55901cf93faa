/** Range and RangeStream as tasks (`api-semantics.md`). */

import { createRangeRequest, type RangeRequest, SortTarget } from "@etcd-ts/proto";
import type { PinnedReader, StoreState } from "../state/store-state.ts";
import type { Progress, RangeStreamTask, ReadTask, StoreError, TaskResult } from "../state/store-types.ts";
import { FetchSize } from "./key-value-reader.ts";
import { RangeScan } from "./range-scan.ts";
import { KVS_TAG, rangeResponse, rangeStreamResponse } from "./responses.ts";

const NO_HEADER = new Uint8Array(0);
/** Number of keys in the first chunk of a stream. */
const FIRST_CHUNK_KEYS = 10;

/** Why a read at `revision` is rejected. 0 or below means the newest revision. */
export function readError(state: StoreState, revision: number): StoreError | undefined {
  if (revision > state.currentRevision) return "ErrGRPCFutureRev";
  return revision > 0 && revision < state.compactRevision ? "ErrGRPCCompacted" : undefined;
}

export class RangeTask implements ReadTask, PinnedReader {
  outcome: TaskResult | undefined;
  /** The first slice chooses the revision that the whole task reads. */
  revision = 0;
  private reading: RangeScan | undefined;
  private currentRevision = 0;

  constructor(
    private readonly state: StoreState,
    private readonly request: RangeRequest,
  ) {}

  get readBytes(): number {
    return this.reading?.kvs.size ?? 0;
  }

  get heldBytes(): number {
    return this.reading?.heldBytes ?? 0;
  }

  run(budget: number): Progress {
    this.reading ??= this.begin();
    if (this.reading === undefined) return "done";
    const progress = this.reading.run(budget);
    if (progress !== "done") {
      this.state.readers.add(this);
      return progress;
    }
    const { kvs, more, count } = this.reading;
    const header = this.state.headers.encode(this.currentRevision);
    this.outcome = { error: undefined, response: rangeResponse(header, kvs, more, count) };
    this.close();
    return "done";
  }

  close(): void {
    this.state.readers.delete(this);
  }

  private begin(): RangeScan | undefined {
    const { state, request } = this;
    const error = readError(state, request.revision);
    if (error !== undefined) {
      this.outcome = { error, response: undefined };
      return undefined;
    }
    this.currentRevision = state.currentRevision;
    this.revision = request.revision > 0 ? request.revision : state.currentRevision;
    return new RangeScan(state, request, this.revision);
  }
}

/**
 * A range in chunks. The first chunk fixes the revision. Nothing is pinned between chunks, so a
 * slow receiver can get an error after some chunks, because of a compaction.
 */
export class StreamTask implements RangeStreamTask, PinnedReader {
  outcome: TaskResult | undefined;
  ended = false;
  /** The requested revision, until the first slice fixes it. */
  revision: number;
  private currentRevision = 0;
  private reading: RangeScan | undefined;
  private low: Uint8Array;
  private chunkKeys: number;
  /** How many keys the request's limit still allows. */
  private keysLeft: number;
  /** Number of keys in the whole range. Known with the first chunk. */
  private total = -1;
  private readonly fetchSize = new FetchSize();

  constructor(
    private readonly state: StoreState,
    private readonly request: RangeRequest,
    private readonly maxRequestBytes: number,
  ) {
    this.revision = request.revision;
    this.low = request.key;
    this.keysLeft = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
    // A negative limit requests everything in one chunk. In an order other than by key, each chunk
    // would have to look at all keys. (Upstream sorts chunk by chunk: keys come twice, or not.)
    const isWhole = request.limit < 0 || request.sortTarget !== SortTarget.KEY;
    this.chunkKeys = isWhole ? Number.POSITIVE_INFINITY : FIRST_CHUNK_KEYS;
  }

  get readBytes(): number {
    return this.reading?.kvs.size ?? 0;
  }

  get heldBytes(): number {
    return this.reading?.heldBytes ?? 0;
  }

  run(budget: number): Progress {
    if (this.reading === undefined) {
      const error = readError(this.state, this.revision);
      if (error !== undefined) {
        this.outcome = { error, response: undefined };
        this.ended = true;
        return "done";
      }
      this.reading = this.openChunk();
    }
    const progress = this.reading.run(budget);
    if (progress !== "done") {
      this.state.readers.add(this);
      return progress;
    }
    this.close();
    this.endChunk(this.reading);
    return "done";
  }

  next(): void {
    this.outcome = undefined;
    this.reading = undefined;
  }

  close(): void {
    this.state.readers.delete(this);
  }

  private openChunk(): RangeScan {
    if (this.total < 0) {
      this.currentRevision = this.state.currentRevision;
      if (this.revision <= 0) this.revision = this.currentRevision;
    }
    const keys = Math.min(this.chunkKeys, this.keysLeft);
    const request = createRangeRequest({
      ...this.request,
      key: this.low,
      limit: Number.isFinite(keys) ? keys : 0,
    });
    return new RangeScan(this.state, request, this.revision, KVS_TAG, this.fetchSize);
  }

  private endChunk(chunk: RangeScan): void {
    if (this.total < 0) this.total = chunk.count;
    this.keysLeft -= chunk.kvs.count;
    this.low = chunk.nextLow;
    this.ended = !chunk.more || this.keysLeft <= 0;
    const response = this.ended
      ? rangeResponse(this.state.headers.encode(this.currentRevision), chunk.kvs, chunk.more, this.total)
      : rangeResponse(NO_HEADER, chunk.kvs, false, 0);
    this.outcome = { error: undefined, response: rangeStreamResponse(response) };
    if (response.size < this.maxRequestBytes / 2) this.chunkKeys *= 2;
    else if (response.size > this.maxRequestBytes * 2)
      this.chunkKeys = Math.max(1, Math.floor(this.chunkKeys / 2));
  }
}
