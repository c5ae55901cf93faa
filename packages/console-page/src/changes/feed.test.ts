import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes } from "@etcd-ts/base";
import { EventType, encodeEvent, encodeKeyValue, type WatchCreateRequest } from "@etcd-ts/proto";
import { prefixSpan } from "../keys/key.ts";
import { Feed, ITEMS_MAX } from "./feed.ts";

const RESPONSE = { watchId: 0n, compactRevision: 0, events: [] };

function put(modRevision: number, key = "a/1", bytes = 1) {
  const fields = { createRevision: 1, modRevision, version: 2, lease: 0n };
  const kv = encodeKeyValue({ key: keyBytes(key), value: new Uint8Array(bytes), ...fields });
  return encodeEvent({ type: EventType.PUT, kv, prevKv: kv });
}

const newFeed = (...prefixes: string[]) =>
  new Feed(prefixes.map(prefixSpan), 1000, { now: () => 7, pause: async () => {} });

/** Each stream delivers its responses, and the last one breaks. Returns the start revisions. */
async function follow(feed: Feed, revision: number, ...streams: object[][]) {
  const starts: number[] = [];
  const watch = () => ({
    send: ({ value }: { value: WatchCreateRequest }) => starts.push(value.startRevision),
    async *[Symbol.asyncIterator]() {
      for (const response of streams.shift()!) yield { ...RESPONSE, ...response };
    },
  });
  const raw = { kv: { range: async () => ({ header: { revision } }) }, watch: { watch } };
  await assert.rejects(
    feed.follow(raw as never, new AbortController().signal, () => {}),
    /closed the watch/,
  );
  return starts;
}

const listed = ({ items }: Feed) =>
  items.map((item) =>
    "changes" in item
      ? `${item.revision}: ${item.count}${item.isPartial ? "+" : ""}${item.seenAtMs ? " live" : ""}`
      : `${item.from}-${item.revision} ${item.reason}`,
  );

test("it starts in the past, joins the spans by revision, and continues after a break", async () => {
  const feed = newFeed("a/", "b/");
  const responses = [
    { events: [put(4500), put(5001)] },
    { watchId: 1n, events: [put(4400, "b/1"), put(4500, "b/1")] },
  ];
  assert.deepEqual(await follow(feed, 5000, responses), [4001, 4001]);
  assert.deepEqual(await follow(feed, 5002, [{ events: [put(5001), put(5002)] }]), [5002, 4501]);
  assert.deepEqual(listed(feed), ["5002: 1", "5001: 1 live", "4500: 2", "4400: 1"]);
});

test("compaction and a long absence leave gaps, and a rollback starts it again", async () => {
  const feed = newFeed("a/");
  await follow(feed, 50, [{ compactRevision: 20 }], [{ events: [put(30)] }]);
  assert.deepEqual([listed(feed), feed.since, feed.end], [["30: 1"], 20, "compacted"]);
  assert.deepEqual(await follow(feed, 90, [{ compactRevision: 60 }], [{ events: [put(70)] }]), [31, 60]);
  await follow(feed, 50_000, []);
  assert.deepEqual(listed(feed), ["71-40000 skipped", "70: 1", "31-59 compacted", "30: 1"]);
  await follow(feed, 40, [{ events: [put(30)] }]);
  assert.deepEqual([listed(feed), feed.end], [["30: 1"], "rolledBack"]);
});

test("it keeps a bounded list, and skips ahead when the changes are too large", async () => {
  const feed = newFeed("a/");
  await follow(feed, 1, [{ events: Array.from({ length: 1000 }, (_, i) => put(i + 2)) }]);
  assert.deepEqual([feed.items.length, feed.items[0]!.revision, feed.end], [ITEMS_MAX, 1001, "full"]);
  const large = (revision: number, key: string) => ({
    fragment: true,
    events: [put(revision, key, 800_000)],
  });
  const overload = [large(1002, "a/1"), large(1003, "a/1"), large(1003, "a/2"), large(1003, "a/3")];
  assert.deepEqual(await follow(feed, 1403, overload, [{ events: [put(1403)] }]), [1002, 1304]);
  assert.deepEqual(listed(feed).slice(0, 4), ["1403: 1", "1004-1303 skipped", "1003: 2+", "1002: 1"]);
});
