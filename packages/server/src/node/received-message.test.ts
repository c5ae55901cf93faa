import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createPutRequest,
  EMPTY_CONF_STATE,
  Entry,
  EntryType,
  Message,
  MessageType,
  RaftRequestField,
} from "@etcd-ts/proto";
import { LOCAL_APPLY_THREAD } from "@etcd-ts/raft";
import { InlineStorage } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { UnsupportedEntryError } from "../apply/request.ts";
import { LoneMember } from "../testing/lone-member.ts";
import type { ReceivedDatabase } from "./events.ts";
import { messageError } from "./received-message.ts";

const GARBAGE = utf8Bytes("garbage");
const UNKNOWN_PEER = 7n;

/** Messages that no member would send, by what is wrong with them. */
const MALFORMED: Readonly<Record<string, Partial<Message>>> = {
  "a proposal of nothing": { type: MessageType.Prop },
  "a proposal that is no request": proposalOf(EntryType.Normal),
  "a configuration change that is none": proposalOf(EntryType.ConfChange),
  "a configuration change of the second kind": proposalOf(EntryType.ConfChangeV2),
  "the name of a thread of this member": {
    type: MessageType.StorageApplyResp,
    from: LOCAL_APPLY_THREAD,
    entries: [entryAt(1000, 1)],
  },
  "entries with a gap": { type: MessageType.App, term: 9, entries: [entryAt(1, 1), entryAt(3, 1)] },
  "entries of a later term": { type: MessageType.App, term: 9, entries: [entryAt(1, 10)] },
  "a snapshot without one": { type: MessageType.Snap, term: 9 },
};

function proposalOf(type: EntryType): Partial<Message> {
  return { type: MessageType.Prop, entries: [new Entry(type, 0, 0, GARBAGE)] };
}

function entryAt(index: number, term: number): Entry {
  return new Entry(EntryType.Normal, term, index, undefined);
}

for (const [what, fields] of Object.entries(MALFORMED)) {
  test(`an invalid raft message changes nothing: ${what}`, () => {
    const lone = new LoneMember();
    const message = Object.assign(new Message(MessageType.App, lone.member.id, UNKNOWN_PEER), fields);
    const { term } = lone.member.status;
    lone.loop.step({ kind: "message", message }, 0);
    lone.pass(1000);
    assert.equal(lone.member.status.term, term);
    const put = createPutRequest({ key: utf8Bytes("a") });
    const proposed = lone.propose(RaftRequestField.put, put);
    lone.settle();
    assert.deepEqual(proposed, { ended: true, error: undefined });
  });
}

test("a committed entry of an unsupported type is an error, not a failed assertion", () => {
  const lone = new LoneMember();
  const { term, appliedIndex: index } = lone.member.status;
  const message = Object.assign(new Message(MessageType.App, lone.member.id, UNKNOWN_PEER), {
    term: term + 1,
    logTerm: term,
    index,
    commit: index + 1,
    entries: [new Entry(EntryType.ConfChangeV2, term + 1, index + 1, undefined)],
  });
  lone.loop.step({ kind: "message", message }, 0);
  assert.throws(() => lone.settle(), UnsupportedEntryError);
});

test("a leader's database at an older revision is an error, not a failed assertion", () => {
  const lone = new LoneMember();
  const { member } = lone;
  lone.propose(RaftRequestField.put, createPutRequest({ key: utf8Bytes("a") }));
  lone.pass(1000);
  const [index, term] = [1000, 9];
  const confState = { ...EMPTY_CONF_STATE, voters: [member.id, UNKNOWN_PEER] };
  const message = Object.assign(new Message(MessageType.Snap, member.id, UNKNOWN_PEER), {
    term,
    snapshot: { data: undefined, metadata: { index, term, confState } },
  });
  lone.loop.step({ kind: "message", message }, 0);
  lone.settle();
  lone.loop.step({ kind: "snapshot-saved", index }, 0);
  lone.settle();
  const { opened } = InlineStorage.open(new FaultyDisk(), "/db", { sync: true })!;
  const received = { index, opened } as ReceivedDatabase;
  assert.throws(() => lone.loop.step({ kind: "database-received", received }, 0), /histories differ/);
});

test("a ReadIndex request or response needs an eight-byte context", () => {
  for (const type of [MessageType.ReadIndex, MessageType.ReadIndexResp]) {
    const message = new Message(type, 1n, UNKNOWN_PEER);
    message.entries = [new Entry(EntryType.Normal, 0, 0, new Uint8Array(8))];
    assert.equal(messageError(message, 1n), undefined);
    message.entries = [entryAt(0, 0)];
    assert.equal(messageError(message, 1n), "invalid read context");
  }
});
