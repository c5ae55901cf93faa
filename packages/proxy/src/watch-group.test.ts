import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createEvent,
  createKeyValue,
  createWatchResponse,
  decodeWatchResponse,
  encodeEvent,
  encodeKeyValue,
} from "@etcd-ts/proto";
import { EventSuffixes } from "./watch-group.ts";

test("watchers that are equally far ahead of their group share one encoded response", () => {
  const events = [5, 6, 6, 7].map((modRevision) =>
    Buffer.from(encodeEvent(createEvent({ kv: encodeKeyValue(createKeyValue({ modRevision })) }))),
  );
  const fragments = [events.slice(0, 2), events.slice(2)].map((part) =>
    createWatchResponse({ events: part }),
  );
  const suffixes = new EventSuffixes(fragments, undefined);
  const eventsFrom = (revision: number) =>
    suffixes
      .from(revision)
      .flatMap(([, body]) => decodeWatchResponse(body).events.map((it) => Buffer.from(it)));
  assert.deepEqual([6, 0, 7].map(eventsFrom), [events.slice(1), events, events.slice(3)]);
  assert.equal(suffixes.from(6), suffixes.from(6));
});
