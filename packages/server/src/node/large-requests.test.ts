/** Requests that take many turns, and other requests at the same time. */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { FROZEN_CLOCK, utf8Bytes } from "@etcd-ts/base";
import type { UnaryCall } from "@etcd-ts/grpc";
import {
  Code,
  createAuthRoleAddRequest,
  createCompactionRequest,
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  RaftRequestField,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from "@etcd-ts/proto";
import { DEFAULT_COMPACTION_PACE } from "../disk/compactions.ts";
import { READ_BYTES_PER_TURN } from "../limits.ts";
import { readOfRange } from "../rpc/range-read.ts";
import { TaskRead } from "../rpc/unary.ts";
import { clientOf } from "../testing/caller.ts";
import { APPLY_SLICE_KEYS, LoneMember } from "../testing/lone-member.ts";

const KEYS = 5 * APPLY_SLICE_KEYS;
const [FIRST, BEHIND] = [utf8Bytes("k"), utf8Bytes("l")];

let lone: LoneMember;

beforeEach(() => {
  lone = new LoneMember();
  putKeys(KEYS);
});

test("linearizable reads see the store as it was while a large delete is applied", () => {
  const request = createDeleteRangeRequest({ key: FIRST, rangeEnd: BEHIND });
  const deletion = lone.propose(RaftRequestField.deleteRange, request);
  const counts: number[] = [];
  while (!deletion.ended) {
    lone.turn();
    const read = readAll();
    if (!deletion.ended) counts.push(Number(read()?.count));
  }
  assert.ok(counts.length >= KEYS / APPLY_SLICE_KEYS - 1, "the delete takes several turns");
  assert.deepEqual(new Set(counts), new Set([KEYS]));
  assert.equal(readAll()()?.count, 0);
});

test("a client that requested a physical compaction waits for it, however long it takes", () => {
  const { member } = lone;
  const request = createDeleteRangeRequest({ key: FIRST, rangeEnd: BEHIND });
  lone.propose(RaftRequestField.deleteRange, request);
  lone.settle();
  // An open read delays the removal of the records that it needs.
  const pinning = member.store.range(createRangeRequest({ key: FIRST, rangeEnd: BEHIND, revision: 3 }));
  assert.equal(pinning.run(1), "more");
  const compaction = lone.propose(
    RaftRequestField.compaction,
    createCompactionRequest({ revision: member.store.currentRevision, physical: true }),
  );
  lone.pass(60_000);
  assert.equal(compaction.ended, false);
  const put = createPutRequest({ key: BEHIND });
  for (let i = 0; i < 100; i++) lone.propose(RaftRequestField.put, put);
  lone.settle();
  assert.equal(member.pendingProposals, 1, "writes behind it are not kept");
  pinning.close();
  lone.pass(1000);
  assert.deepEqual(compaction, { ended: true, error: undefined });
});

test("a defragmentation after a compaction copies no compacted records", () => {
  const { member } = lone;
  putKeys(DEFAULT_COMPACTION_PACE.sliceRecords);
  const request = createDeleteRangeRequest({ key: FIRST, rangeEnd: BEHIND });
  lone.propose(RaftRequestField.deleteRange, request);
  lone.settle();
  const compaction = createCompactionRequest({ revision: member.store.currentRevision });
  const compacted = lone.propose(RaftRequestField.compaction, compaction);
  while (!compacted.ended) lone.turn();
  assert.ok(member.store.compaction !== undefined, "the removal is still running");
  member.jobs.defragment(() => {});
  while (member.effects.commands.length === 0) lone.pass(1);
  assert.equal(member.store.compaction, undefined);
});

test("slow entries are applied over several turns", () => {
  let nowMs = 0;
  const clock = { ...FROZEN_CLOCK, nowMs: () => nowMs++ };
  lone = new LoneMember({ clock });
  const { member } = lone;
  const role = createAuthRoleAddRequest({ name: "r" });
  const added = Array.from({ length: 50 }, () => lone.propose(RaftRequestField.authRoleAdd, role));
  const applied: number[] = [];
  for (let before = member.status.appliedIndex; !added.at(-1)!.ended; before = member.status.appliedIndex) {
    lone.turn();
    applied.push(member.status.appliedIndex - before);
  }
  assert.ok(Math.max(...applied) < 10, String(applied));
});

test("a txn that requests one large value repeatedly does not return all of them", () => {
  const value = new Uint8Array(1_000_000);
  lone.propose(RaftRequestField.put, createPutRequest({ key: FIRST, value }));
  const get = { case: "requestRange" as const, value: createRangeRequest({ key: FIRST }) };
  const responseTo = (gets: number) => {
    const inner = createTxnRequest({ success: Array(gets).fill(get) });
    const success = [{ case: "requestTxn" as const, value: inner }];
    const proposed = lone.propose(RaftRequestField.txn, createTxnRequest({ success }));
    lone.settle();
    return proposed;
  };
  assert.deepEqual(responseTo(60), { ended: true, error: undefined });
  assert.equal(responseTo(70).error?.code, Code.ResourceExhausted);
});

test("an oversized response is abandoned while it is being read", () => {
  const rejections: number[] = [];
  const call = {
    responseBytesMax: 100,
    fail: (code: number) => rejections.push(code),
  } as unknown as UnaryCall;
  const all = createRangeRequest({ key: FIRST, rangeEnd: BEHIND });
  lone.member.read(new TaskRead(call, lone.member, 0, false, () => lone.member.store.range(all)));
  lone.settle();
  assert.deepEqual(rejections, [Code.ResourceExhausted]);
});

test("a long read's memory is accounted to its client until the response", () => {
  putKeys(5000);
  const held: number[] = [0];
  const call = {
    responseBytesMax: Number.POSITIVE_INFINITY,
    hold: (bytes: number) => held.push(held.at(-1)! + bytes),
    respondInto: () => held.push(held.at(-1)!),
  } as unknown as UnaryCall;
  const byValue = { sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND, limit: 1 };
  const request = createRangeRequest({ key: FIRST, rangeEnd: BEHIND, ...byValue });
  lone.member.read(new TaskRead(call, lone.member, 0, false, () => lone.member.store.range(request)));
  lone.settle();
  assert.ok(Math.max(...held) > 5000 * 100, "all values are held to be sorted");
  assert.deepEqual(held.slice(-2), [0, 0]);
});

test("all long reads together copy a limited number of bytes in a turn", () => {
  const value = new Uint8Array(1_000_000);
  for (let i = 0; i < 30; i++) {
    const put = createPutRequest({ key: utf8Bytes(`k${i}`), value });
    lone.propose(RaftRequestField.put, put);
  }
  lone.settle();
  let held = 0;
  let completed = 0;
  const call = {
    responseBytesMax: Number.POSITIVE_INFINITY,
    hold: (bytes: number) => {
      held += Math.max(0, bytes);
    },
    respondParts: () => completed++,
  } as unknown as UnaryCall;
  const all = createRangeRequest({ key: FIRST, rangeEnd: BEHIND });
  for (let i = 0; i < 10; i++)
    lone.member.read(new TaskRead(call, lone.member, 0, false, () => lone.member.store.range(all)));
  const perTurn: number[] = [];
  while (completed < 10) {
    const before = held;
    lone.turn();
    perTurn.push(held - before);
  }
  assert.ok(Math.max(...perTurn) < READ_BYTES_PER_TURN + 3_000_000, String(perTurn));
});

test("gets of a large value are served a few per turn", () => {
  let nowMs = 0;
  lone = new LoneMember({ clock: { ...FROZEN_CLOCK, nowMs: () => nowMs++ } });
  const value = new Uint8Array(1_000_000);
  lone.propose(RaftRequestField.put, createPutRequest({ key: FIRST, value }));
  lone.settle();
  let completed = 0;
  const call = {
    responseBytesMax: Number.POSITIVE_INFINITY,
    hold: () => {},
    announce: () => {},
    respondInto: () => completed++,
  } as unknown as UnaryCall;
  for (let i = 0; i < 100; i++)
    lone.member.read(readOfRange(lone.member, call, createRangeRequest({ key: FIRST })));
  const perTurn = [completed];
  while (completed < 100) {
    const before = completed;
    lone.turn();
    perTurn.push(completed - before);
  }
  assert.ok(Math.max(...perTurn) < 10, String(perTurn));
});

function putKeys(count: number): void {
  for (let i = 0; i < count; i++) {
    const put = createPutRequest({ key: utf8Bytes(`k${i}`), value: utf8Bytes("v") });
    lone.propose(RaftRequestField.put, put);
  }
  lone.settle();
}

/** Reads all keys like a client. The returned function gives the response once it has arrived. */
function readAll(): () => RangeResponse | undefined {
  let response: RangeResponse | undefined;
  const request = createRangeRequest({ key: FIRST, rangeEnd: BEHIND, countOnly: true });
  clientOf(lone.member).range(request)((outcome) => {
    assert.ok(outcome.ok);
    response = outcome.value;
  });
  return () => response;
}
