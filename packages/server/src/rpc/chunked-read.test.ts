import assert from "node:assert/strict";
import { test } from "node:test";
import { FROZEN_CLOCK } from "@etcd-ts/base";
import type { GrpcServer, UnaryCall, UnaryHandler } from "@etcd-ts/grpc";
import { decodeLeaseTimeToLiveResponse, LeaseService } from "@etcd-ts/proto";
import { READ_MS_PER_TURN } from "../limits.ts";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import { ReadTurn } from "../read/read.ts";
import { ReadQueue } from "../read/read-queue.ts";
import { callerWith } from "../testing/caller.ts";
import { LoneMember } from "../testing/lone-member.ts";
import { addMethods } from "./admission.ts";
import { ChunkedRead } from "./chunked-read.ts";
import { HashKvRead } from "./hash-kv-read.ts";
import { keysResponse, LEASE_METHODS } from "./lease-service.ts";

test("many keys are encoded over several turns, and come once each", () => {
  const keys = Array.from({ length: 100_000 }, (_, i) => `key ${i}`);
  let response: Uint8Array = new Uint8Array(0);
  const call = {
    responseBytesMax: 1e9,
    hold() {},
    respondParts: (parts: readonly Uint8Array[]) => {
      response = Buffer.concat(parts);
    },
  } as unknown as UnaryCall;
  const read = new ChunkedRead(call, false, () => keysResponse({ id: 7n, ttl: 5 }, keys, undefined));
  let turns = 1;
  while (read.run(new ReadTurn()) === "more") turns++;
  assert.ok(turns >= 50);
  const { id, ttl, keys: got } = decodeLeaseTimeToLiveResponse(response);
  assert.deepEqual([id, Number(ttl)], [7n, 5]);
  assert.deepEqual(got.map(String), keys.map((key) => Buffer.from(key)).map(String));
});

test("a chunk has few long items", () => {
  const keys = Array.from({ length: 100 }, () => Buffer.alloc(32_768));
  assert.ok([...keysResponse({}, keys, undefined)].length >= 10);
});

test("slow responses are built over several turns", () => {
  let nowMs = 0;
  let handled = 0;
  const queue = new ReadQueue(() => {}, { ...FROZEN_CLOCK, nowMs: () => nowMs });
  const call = { hold() {}, respondInto() {}, responseBytesMax: 100 } as unknown as UnaryCall;
  const response = () => {
    nowMs += READ_MS_PER_TURN * 0.4;
    handled++;
    return Uint8Array.of(1);
  };
  for (let i = 0; i < 30; i++) queue.begin(new ChunkedRead(call, false, response));
  assert.equal(handled, 3);
  for (let turn = 1; turn < 10; turn++) queue.onTurn();
  assert.equal(handled, 30);
});

test("a burst of hash requests is computed over several turns", () => {
  let nowMs = 0;
  let slices = 0;
  const queue = new ReadQueue(() => {}, { ...FROZEN_CLOCK, nowMs: () => nowMs });
  const run = () => {
    nowMs += READ_MS_PER_TURN * 0.6;
    slices++;
    return "more";
  };
  const member = { store: { hashKv: () => ({ run }) }, metrics: new ServerMetrics() };
  const caller = { isGone: () => false, onEnd() {} };
  for (let i = 0; i < 30; i++) queue.begin(new HashKvRead(member as unknown as ServedMember, 0, caller));
  assert.equal(slices, 2);
});

test("a lease list starts with a small chunk, and is accounted to its client until it is served", () => {
  const lone = new LoneMember();
  for (let id = 1n; id <= 5000n; id++) lone.member.lessor.grant(id, 60, 0);
  const handlers = new Map<string, UnaryHandler>();
  const add = (path: string, handler: UnaryHandler) => handlers.set(path, handler);
  const server = { addUnary: add, addStream() {}, markOpenEnded() {} } as unknown as GrpcServer;
  addMethods(server, LEASE_METHODS, lone);
  const held = [0];
  const call = {
    ...callerWith(),
    responseBytesMax: 1e9,
    hold: (bytes: number) => held.push(held.at(-1)! + bytes),
    respondInto: () => held.push(held.at(-1)!),
  } as unknown as UnaryCall;
  handlers.get(LeaseService.methods.leaseLeases.path)!(call, Buffer.alloc(0));
  lone.settle();
  assert.ok(held[1]! >= 5000 * 8 && held.length > 5, String(held));
  assert.deepEqual(held.slice(-2), [0, 0]);
});
