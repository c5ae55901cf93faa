import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { RpcClient } from "@etcd-ts/client";
import type { StreamCall } from "@etcd-ts/grpc";
import {
  createResponseHeader,
  createWatchCreateRequest,
  createWatchResponse,
  decodeWatchResponse,
  encodeWatchRequest,
  type WatchResponse,
} from "@etcd-ts/proto";
import { WATCH_BACKLOG_BYTES } from "./limits.ts";
import { encodeFields, type Watcher, type WatchGroup, WatchGroups } from "./watch-group.ts";
import { WatchStream } from "./watch-stream.ts";

const COUNT = 600;
const header = createResponseHeader({ revision: 1 });

/** A stream with many watchers, whose groups the test plays. Watcher `i` is at revision `i + 1`. */
function openStream(t: TestContext) {
  const client = { isReading: true, responses: [] as WatchResponse[] };
  const call: Partial<StreamCall> = {
    metadata: { memo: { id: "" } } as StreamCall["metadata"],
    sendParts(parts) {
      client.responses.push(decodeWatchResponse(Buffer.concat(parts)));
      return client.isReading;
    },
    pause() {},
    resume() {},
    hold() {},
  };
  const attached: Watcher[] = [];
  const groups = new WatchGroups({} as RpcClient, undefined);
  t.mock.method(groups, "attach", (_: unknown, watchers: Iterable<Watcher>) => attached.push(...watchers));
  const stream = new WatchStream(call as StreamCall, groups);
  for (let i = 0; i < COUNT; i++) {
    const value = createWatchCreateRequest({ startRevision: i + 2 });
    stream.onMessage(Buffer.from(encodeWatchRequest({ case: "createRequest", value })));
    attached[i]!.onCreated(createWatchResponse({ header, created: true }));
  }
  client.responses.length = 0;
  return { stream, client, attached, watchers: attached.splice(0) };
}

/** The length of a list now, and after each of the next turns. */
async function lengthsByTurn(list: readonly unknown[]): Promise<number[]> {
  const lengths = [list.length];
  while (lengths.length < 4) lengths.push(await nextTurn().then(() => list.length));
  return lengths;
}

test("the suspended watchers of a stream resume in slices", async (t) => {
  const { stream, client, attached, watchers } = openStream(t);
  client.isReading = false;
  const events = [new Uint8Array(0), new Uint8Array(0)] as const;
  watchers[0]!.onEvents(header, [events]);
  const large = encodeFields({ events: [new Uint8Array(WATCH_BACKLOG_BYTES)] });
  watchers[0]!.onEvents(header, [[events[0], large]]);
  for (const watcher of watchers) watcher.onEvents(header, [events]);
  client.isReading = true;
  stream.onDrain();
  assert.deepEqual(await lengthsByTurn(attached), [256, 512, COUNT, COUNT]);
  assert.deepEqual(attached, watchers);
});

test("watchers at different revisions are sent their progress in slices", async (t) => {
  const { stream, client, watchers } = openStream(t);
  stream.onMessage(Buffer.from(encodeWatchRequest({ case: "progressRequest", value: {} })));
  for (const watcher of watchers) watcher.onProgress(header, true);
  assert.deepEqual(await lengthsByTurn(client.responses), [256, 512, COUNT, COUNT]);
  for (const { watchId, header } of client.responses) assert.equal(header?.revision, Number(watchId) + 1);
});

test("the groups of a stream are asked for progress, and left, in slices", async (t) => {
  const { stream, watchers } = openStream(t);
  const [asked, left]: [unknown[], unknown[]] = [[], []];
  const group: Partial<WatchGroup> = { requestProgress: () => asked.push(0), remove: (it) => left.push(it) };
  for (const watcher of watchers) watcher.group = group as WatchGroup;
  stream.onMessage(Buffer.from(encodeWatchRequest({ case: "progressRequest", value: {} })));
  assert.deepEqual(await lengthsByTurn(asked), [256, 512, COUNT, COUNT]);
  stream.onCancel();
  assert.deepEqual(await lengthsByTurn(left), [256, 512, COUNT, COUNT]);
});
