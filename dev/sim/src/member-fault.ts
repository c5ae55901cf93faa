/** Planted bugs in a member. They make its parts do what the server never does. */

import type { StreamListener, UnaryCall } from "@etcd-ts/grpc";
import {
  decodeWatchResponse,
  encodePutResponse,
  encodeWatchResponse,
  type RequestOp,
  type TxnRequest,
} from "@etcd-ts/proto";
import { contentsOf, type Member, type MethodRow, type WatchSink } from "@etcd-ts/server";
import type { PlantedBug } from "./planted-bugs.ts";

const FORGOTTEN_MS = 3000;

export function plantInMember(bug: PlantedBug | undefined, member: Member): void {
  const { lessor, watches } = member;
  switch (bug) {
    case "snapshot-before-commit": {
      const { state } = member;
      state.persistence.whenCommitted = (_index, then) => then();
      Object.defineProperty(state, "committed", { get: () => contentsOf(state), set: () => {} });
      const { begin } = state.snapshots;
      state.snapshots.begin = (index, save) => {
        const { backend } = state;
        // The snapshot is saved at once, and must get past its assertion.
        Reflect.set(state, "backend", { committedIndex: index });
        begin.call(state.snapshots, index, save);
        Reflect.set(state, "backend", backend);
      };
      return omitCommitAssertion(member);
    }
    case "batch-inside-entry":
      return omitCommitAssertion(member);
    case "renewal-ignored": {
      const { renew } = lessor;
      lessor.renew = (id, nowMs) => {
        const ttlSeconds = lessor.status(id, nowMs)?.ttlSeconds;
        return ttlSeconds ?? renew.call(lessor, id, nowMs);
      };
      return;
    }
    case "restart-counts-down": {
      const { promote } = lessor;
      lessor.promote = (nowMs) => promote.call(lessor, nowMs - FORGOTTEN_MS, 0);
      return;
    }
    case "expiry-forgotten":
      lessor.nextExpiryMs = () => Number.POSITIVE_INFINITY;
      return;
    case "missed-events-forgotten": {
      const { onDrain } = watches;
      watches.onDrain = (stream) => {
        stream.victims = [];
        onDrain.call(watches, stream);
      };
      return;
    }
    case "progress-too-early": {
      const { requestProgress } = watches;
      watches.requestProgress = (stream) => {
        const { blocked, victims } = stream;
        stream.blocked = false;
        stream.victims = [];
        stream.syncedCount += victims.length;
        requestProgress.call(watches, stream);
        stream.syncedCount -= victims.length;
        stream.blocked = blocked;
        stream.victims = victims;
      };
      return;
    }
    case "revision-split": {
      const { openStream } = watches;
      watches.openStream = (sink) => openStream.call(watches, new SplittingSink(sink));
      return;
    }
    case "compares-ignored":
      return changeTransactions(member, (request) => ({ ...request, compare: [] }));
    case "old-revision-ignored":
      return changeTransactions(member, (request) => ({
        ...request,
        success: request.success.map(withoutRevision),
      }));
  }
}

/** Returns a row of the method table, with a faulty handler if the bug belongs to that method. */
export function plantInHandler(bug: PlantedBug | undefined, row: MethodRow): MethodRow {
  const { path } = row.method;
  const withHandler = (handle: MethodRow["handle"]) => ({ ...row, handle });
  if (bug === "put-handler-responds-early" && path === "/etcdserverpb.KV/Put") {
    return withHandler((member, call, request) => {
      row.handle(member, call, request);
      const header = member.headers.at(member.store.currentRevision + 1);
      (call as UnaryCall).respond(encodePutResponse({ header, prevKv: undefined }));
    });
  }
  if (bug === "get-handler-drops-revision" && path === "/etcdserverpb.KV/Range") {
    return withHandler((member, call, request) =>
      row.handle(member, call, Object.assign({}, request, { revision: 0 })),
    );
  }
  if (bug === "watch-handler-drops-drain" && path === "/etcdserverpb.Watch/Watch") {
    return withHandler((...parameters) =>
      Object.assign(row.handle(...parameters) as StreamListener, { onDrain() {} }),
    );
  }
  return row;
}

/** Sends the last event of a response in a response of its own. */
class SplittingSink implements WatchSink {
  constructor(private readonly sink: WatchSink) {}

  get queuedBytes(): number {
    return this.sink.queuedBytes;
  }

  sendInto<T>(
    size: number,
    encode: (message: T, target: Buffer, position: number) => number,
    message: T,
  ): boolean {
    const bytes = Buffer.alloc(size);
    encode(message, bytes, 0);
    return this.split(bytes);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return this.split(Buffer.concat(parts));
  }

  private split(bytes: Buffer): boolean {
    const response = decodeWatchResponse(bytes);
    const { events } = response;
    if (events.length < 2) return this.send(bytes);
    this.send(encodeWatchResponse({ ...response, events: events.slice(0, -1) }));
    return this.send(encodeWatchResponse({ ...response, events: events.slice(-1) }));
  }

  private send(bytes: Uint8Array): boolean {
    const copy = (from: Uint8Array, target: Buffer, position: number) => {
      target.set(from, position);
      return position + from.length;
    };
    return this.sink.sendInto(bytes.length, copy, bytes);
  }

  pause(): void {
    this.sink.pause();
  }

  resume(): void {
    this.sink.resume();
  }

  hold(bytes: number): void {
    this.sink.hold(bytes);
  }
}

function changeTransactions({ store }: Member, change: (request: TxnRequest) => TxnRequest): void {
  const { txn } = store;
  store.txn = (request) => txn.call(store, change(request));
}

function withoutRevision(operation: RequestOp): RequestOp {
  if (operation.case !== "requestRange") return operation;
  return { ...operation, value: { ...operation.value, revision: 0 } };
}

/** The assertion would stop the member before a checker can show that it finds the bug too. */
function omitCommitAssertion({ state }: Member): void {
  state.onCommitted = (report) => {
    state.backend.onCommitted(report);
    Reflect.set(state, "committed", Reflect.get(state, "committing"));
    state.persistence.onCommitted();
  };
}
