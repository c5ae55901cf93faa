import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER as NO_LOG, SeededRandom } from "@etcd-ts/base";
import { type ConfState, Entry, EntryType, Message, MessageType } from "@etcd-ts/proto";
import { SILENT_LOGGER } from "@etcd-ts/raft";
import { MemberLogger } from "../log/member-logger.ts";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { Effects } from "./events.ts";
import { RaftDriver, type RaftSink } from "./raft-driver.ts";

const VOTERS: ConfState = {
  voters: [1n, 2n, 3n],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};
const ENTRIES = 100;

function noEffects(): Effects {
  return { appends: [], messages: [], snapshots: [] } as unknown as Effects;
}

function from(member: bigint, type: MessageType, fields: Partial<Message>): Message {
  return Object.assign(new Message(type, 1n, member), fields);
}

/** A follower of three that starts with a committed log, of which it has applied nothing. */
function restarted(
  effects = noEffects(),
  data?: Uint8Array,
  memberLogger = new MemberLogger(NO_LOG, 1n, 1n),
  limits: { logBytesMax?: number } = {},
): RaftDriver {
  const sink: RaftSink = {
    nowMs: 0,
    electionMs: 1000,
    raftLogger: SILENT_LOGGER,
    effects,
    appendBytesMax: 1024 * 1024,
    metrics: new ServerMetrics(),
    memberLogger,
    onCommittedEntries() {},
    onReadState() {},
    onForwarded() {},
    onHeartbeat() {},
    onSnapshotWanted() {},
    onSnapshotStored() {},
  };
  const entries = Array.from({ length: ENTRIES }, (_, i) => new Entry(EntryType.Normal, 1, i + 2, data));
  const start = {
    memberId: 1n,
    random: new SeededRandom(1),
    electionTicks: 10,
    preVote: true,
    snapshotCatchupEntries: 10,
    ...limits,
    hardState: { term: 1, vote: 0n, commit: ENTRIES + 1 },
    snapshot: { index: 1, term: 1, confState: VOTERS },
    entries,
  };
  return new RaftDriver(start, sink);
}

test("a member campaigns while it applies a long log in slices, and trims that log meanwhile", () => {
  const driver = restarted();
  driver.pump();
  const applied = ENTRIES / 2;
  driver.onApplied(applied);
  driver.trimLog(applied, Number.POSITIVE_INFINITY, false, () => VOTERS);
  driver.campaign();
  assert.equal(driver.isFollower, false);
});

test("large applied entries are released early, but only without followers", (t) => {
  const trimmedTo = (bytes: number, isAlone: boolean) => {
    const logger = new MemberLogger(NO_LOG, 1n, 1n);
    const { mock } = t.mock.method(logger, "logTrimmed");
    const driver = restarted(noEffects(), new Uint8Array(bytes), logger);
    // Raft hands out committed entries a limited number of bytes at a time.
    for (let index = 2; index <= ENTRIES + 1; index++) {
      driver.pump();
      driver.onApplied(index);
    }
    driver.trimLog(ENTRIES + 1, Number.POSITIVE_INFINITY, isAlone, () => VOTERS);
    return mock.calls[0]?.arguments[0];
  };
  assert.equal(trimmedTo(100, true), undefined);
  assert.equal(trimmedTo(50_000, true), ENTRIES);
  assert.equal(trimmedTo(50_000, false), ENTRIES + 1 - 10);
});

test("the log is trimmed by size, but keeps all entries after a snapshot in transfer", (t) => {
  const keptEntries = (neededIndex: number) => {
    const logger = new MemberLogger(NO_LOG, 1n, 1n);
    const { mock } = t.mock.method(logger, "logTrimmed");
    const driver = restarted(noEffects(), new Uint8Array(1000), logger, { logBytesMax: 3000 });
    driver.pump();
    driver.onApplied(ENTRIES + 1);
    driver.trimLog(ENTRIES + 1, neededIndex, false, () => VOTERS);
    return ENTRIES + 1 - mock.calls[0]!.arguments[0];
  };
  assert.deepEqual([Number.POSITIVE_INFINITY, ENTRIES - 4, ENTRIES - 49].map(keptEntries), [3, 5, 50]);
});

test("a late local snapshot is not recorded after a newer one from the leader", () => {
  const effects = noEffects();
  const driver = restarted(effects);
  driver.pump();
  const snapshot = { data: undefined, metadata: { index: 500, term: 2, confState: VOTERS } };
  driver.step(from(2n, MessageType.Snap, { term: 2, snapshot }));
  driver.pump();
  assert.equal(driver.onLeaderSnapshotSaved(500), true);
  driver.recordSnapshot({ index: 50, term: 1, confState: VOTERS });
  const recorded = effects.appends.flatMap(({ records }) =>
    records.filter(({ kind }) => kind === "snapshot"),
  );
  assert.deepEqual(recorded, [{ kind: "snapshot", snapshot: { index: 500, term: 2, confState: VOTERS } }]);
});

test("a vote is sent once it is durable, even if a snapshot is recorded before it", () => {
  const effects = noEffects();
  const driver = restarted(effects);
  driver.pump();
  driver.step(from(2n, MessageType.Vote, { term: 5, index: 500, logTerm: 1 }));
  driver.recordSnapshot({ index: 50, term: 1, confState: VOTERS });
  driver.pump();
  assert.deepEqual(effects.messages, []);
  driver.onSynced(effects.appends.at(-1)!.sequence);
  driver.pump();
  assert.deepEqual(
    effects.messages.map(({ type, term }) => ({ type, term })),
    [{ type: MessageType.VoteResp, term: 5 }],
  );
});
