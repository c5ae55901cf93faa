/**
 * The queue behind locks and elections, in the key layout of Go's `concurrency` package:
 *
 *     NAME/694d77aa9e38    one key for each contender, attached to the lease with this ID
 *
 * The key with the lowest creation revision owns the lock. Each contender watches only its
 * predecessor. The client does the waiting, so a contender keeps its position when a member fails.
 */

import { concatBytes, utf8Bytes } from "@etcd-ts/base";
import {
  createRangeResponse,
  decodeEvent,
  decodeKeyValue,
  type Event,
  EventType,
  type KeyValue,
  KVService,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  SortOrder,
  SortTarget,
  type WatchCreateRequest,
} from "@etcd-ts/proto";
import { comparison } from "../kv/comparison.ts";
import { type ByteRange, prefixEnd } from "../kv/keyspace.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { backoffMs, childController, nowMs, sleep } from "../runtime/timers.ts";
import { ResumableWatch, throwIfCanceled, WatchGapError } from "../watch/resumable-watch.ts";

/** A contender's key. */
export interface Ticket {
  readonly key: Uint8Array;
  readonly createRevision: number;
}

export class WaitQueue {
  /** Reads the key of the owner. */
  readonly ownerRequest: Partial<RangeRequest>;
  private readonly client: RpcClient;
  private readonly range: ByteRange;

  constructor(client: RpcClient, name: Uint8Array) {
    const key = concatBytes([name, utf8Bytes("/")]);
    this.client = client;
    this.range = { key, rangeEnd: prefixEnd(key) };
    this.ownerRequest = {
      ...this.range,
      sortTarget: SortTarget.CREATE,
      sortOrder: SortOrder.ASCEND,
      limit: 1,
    };
  }

  keyOf(lease: bigint): Uint8Array {
    return concatBytes([this.range.key, utf8Bytes(lease.toString(16))]);
  }

  /** Creates the contender's key, unless an attempt whose response was lost has created it. */
  async join(lease: bigint, value: Uint8Array, signal: AbortSignal): Promise<Ticket> {
    const key = this.keyOf(lease);
    const { header, responses } = await this.client.persist(
      KVService.methods.txn,
      {
        compare: [comparison(key, "createRevision", "==", 0)],
        success: [{ case: "requestPut", value: { key, value, lease } }],
        failure: [{ case: "requestRange", value: { key } }],
      },
      signal,
    );
    const existing = responses[0]?.case === "responseRange" ? responses[0].value.kvs[0] : undefined;
    return { key, createRevision: existing ? decodeKeyValue(existing).createRevision : header!.revision };
  }

  /**
   * Waits until no older key exists, then reads the ticket's own key. Returns undefined if that is
   * gone: an empty queue ahead does not make an expired contender the owner. `onPredecessor` can
   * throw to end the wait.
   */
  async waitUntilFirst(
    ticket: Ticket,
    signal: AbortSignal,
    onPredecessor?: (ahead: KeyValue) => void,
  ): Promise<RangeResponse | undefined> {
    for (;;) {
      const { header, kvs } = await this.predecessor(ticket, signal);
      if (kvs[0] === undefined) return await this.confirm(ticket, signal);
      const ahead = decodeKeyValue(kvs[0]);
      onPredecessor?.(ahead);
      const wait = childController(signal);
      // A watch can stall behind a proxy. A waiter that missed the deletion would block all later
      // ones.
      await Promise.race([
        this.waitForDeletion(ahead.key, header!, wait.signal),
        this.pollForDeletion(ahead, header!, wait.signal),
      ]).finally(() => wait.abort());
    }
  }

  private predecessor({ createRevision }: Ticket, signal: AbortSignal): Promise<RangeResponse> {
    const newestBefore = { sortOrder: SortOrder.DESCEND, maxCreateRevision: createRevision - 1 };
    return this.read({ ...this.ownerRequest, ...newestBefore }, signal);
  }

  /**
   * Resolves when the ticket's key no longer exists. Rejects if reads of it have been rejected for
   * `graceMs`: a change of a password or role does not end a lock, but hides its end.
   */
  async waitForLoss(ticket: Ticket, signal: AbortSignal, graceMs = 0): Promise<void> {
    for (let failures = 0, deadlineMs: number | undefined; ; ) {
      try {
        const own = await this.confirm(ticket, signal);
        deadlineMs = undefined;
        if (own === undefined) return;
        const isDeleted = await this.waitForDeletion(ticket.key, own.header!, signal);
        if (isDeleted) return;
      } catch (error) {
        deadlineMs ??= nowMs() + graceMs;
        if (signal.aborted || nowMs() >= deadlineMs) throw error;
        await sleep(backoffMs(failures++), signal);
      }
    }
  }

  /** Yields the current owner, then each new owner or value. `kvs` is empty while there is none. */
  async *owners(signal?: AbortSignal): AsyncGenerator<RangeResponse> {
    for (let reported = -1; ; ) {
      const { header, kvs } = await this.read(this.ownerRequest, signal);
      const owner = kvs[0] && decodeKeyValue(kvs[0]);
      const revision = owner?.modRevision ?? 0;
      if (revision !== reported) yield createRangeResponse({ header, kvs, count: kvs.length });
      reported = revision;
      for await (const event of this.eventsAfter(owner ? { key: owner.key } : this.range, header!, signal)) {
        if (owner === undefined || event.type === EventType.DELETE) break;
        reported = decodeKeyValue(event.kv!).modRevision;
        yield createRangeResponse({ header: event.header, kvs: [event.kv!], count: 1 });
      }
    }
  }

  private async confirm(ticket: Ticket, signal: AbortSignal): Promise<RangeResponse | undefined> {
    const own = await this.read({ key: ticket.key }, signal);
    return own.kvs[0] && decodeKeyValue(own.kvs[0]).createRevision === ticket.createRevision
      ? own
      : undefined;
  }

  private read(request: Partial<RangeRequest>, signal: AbortSignal | undefined): Promise<RangeResponse> {
    return this.client.persist(KVService.methods.range, request, signal);
  }

  /** Reads the key again after each of the client's probes that does not rule out a change. */
  private async pollForDeletion(ticket: Ticket, since: ResponseHeader, signal: AbortSignal): Promise<void> {
    for (let seen: ResponseHeader | undefined = since; seen !== undefined; ) {
      const probe = await this.client.monitor.nextRead(ticket.key, signal);
      if (signal.aborted) return;
      if (!(probe && isSameState(probe.header, seen))) seen = (await this.confirm(ticket, signal))?.header;
    }
  }

  /** Returns true when the key is deleted, and false if the watch has missed revisions. */
  private async waitForDeletion(
    key: Uint8Array,
    after: ResponseHeader,
    signal: AbortSignal,
  ): Promise<boolean> {
    for await (const { type } of this.eventsAfter({ key }, after, signal))
      if (type === EventType.DELETE) return true;
    return false;
  }

  /**
   * Yields the events after a read. If the watch misses revisions, it ends, and the caller reads
   * again.
   */
  private async *eventsAfter(
    range: Partial<WatchCreateRequest>,
    observed: ResponseHeader,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Event & { readonly header: ResponseHeader | undefined }> {
    const request = { ...range, startRevision: observed.revision + 1 };
    const options = { signal, observed, requestsProgress: true };
    try {
      for await (const response of new ResumableWatch(this.client, request, options).responses()) {
        throwIfCanceled(response);
        for (const event of response.events) yield { ...decodeEvent(event), header: response.header };
      }
    } catch (error) {
      if (!(error instanceof WatchGapError)) throw error;
    }
  }
}

/** A restored cluster can reach the same revision with other keys, but hardly in the same term. */
function isSameState(a: ResponseHeader, b: ResponseHeader): boolean {
  return a.revision === b.revision && a.raftTerm === b.raftTerm && a.clusterId === b.clusterId;
}
