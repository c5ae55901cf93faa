import assert from "node:assert/strict";
import { test } from "node:test";
import type { RpcClient } from "@etcd-ts/client";
import {
  createEvent,
  createKeyValue,
  createWatchCreateRequest,
  createWatchResponse,
  decodeWatchResponse,
  encodeEvent,
  encodeKeyValue,
} from "@etcd-ts/proto";
import type { Caller } from "./caller.ts";
import { EventSuffixes, type Watcher, WatchGroup, WatchGroups } from "./watch-group.ts";

test("groups with long keys or tokens have distinct keys that are short enough to be hashed", () => {
  const groups = new WatchGroups({} as RpcClient, undefined);
  const keyOf = (id: string, key: string) => {
    const request = createWatchCreateRequest({ key: Buffer.from(key) });
    return new WatchGroup(groups, { id } as Caller, { request } as Watcher).key;
  };
  const long = "x".repeat(20_000);
  const keys = [keyOf("", `${long}a`), keyOf("", `${long}b`), keyOf(`${long}a`, "k"), keyOf(`${long}b`, "k")];
  assert.equal(new Set(keys).size, keys.length);
  assert.ok(keys.every(({ length }) => length < 100));
});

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
