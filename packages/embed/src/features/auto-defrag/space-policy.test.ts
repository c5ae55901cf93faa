import assert from "node:assert/strict";
import { test } from "node:test";
import { type Logger, resolveFields, SILENT_LOGGER } from "@etcd-ts/base";
import { type SpaceMember, SpacePolicy, type SpaceReport, type SpaceState } from "./space-policy.ts";

const MB = 1_000_000;
const ALARM = { alarms: ["a"], hasClearableAlarm: true };
const sizes = (total: number, inUse: number) => ({ bytes: total * MB, bytesInUse: inUse * MB });

/** Has a quota of 1,000 MB. */
class FakeMember implements SpaceMember {
  readonly actions: string[] = [];
  readonly policy: SpacePolicy;
  warnings = "";
  peers: () => (SpaceReport | undefined)[] = () => [];
  private seconds = 0;
  private readonly current: SpaceState = {
    ...sizes(1, 1),
    quotaBytes: 1000 * MB,
    revision: 100,
    compactRevision: -1,
    isHealthy: true,
    isDefragmenting: false,
    alarms: [],
    hasClearableAlarm: false,
  };

  constructor(state: Partial<SpaceState>, retentionMs = 0) {
    this.set(state);
    const warn: Logger["warn"] = (_, message, fields) => {
      this.warnings += `${message} ${JSON.stringify(resolveFields(fields))}\n`;
    };
    this.policy = new SpacePolicy(this, retentionMs, { ...SILENT_LOGGER, warn });
  }

  nowMs = () => this.seconds * 1000;
  state = () => ({ ...this.current });
  peerReports = async () => this.peers();
  largestPrefixes = async () => ["/big/"];
  compact = (compactRevision: number) => this.act(`compact ${compactRevision}`, { compactRevision });
  defragment = () => this.act("defragment", { bytes: this.current.bytesInUse });
  disarm = () => this.act("disarm", { alarms: [], hasClearableAlarm: false });

  set(state: Partial<SpaceState>): void {
    Object.assign(this.current, state);
  }

  /** Returns the actions of this period. */
  async run(seconds: number, eachSecond = (): Partial<SpaceState> => ({})): Promise<string[]> {
    for (let i = 0; i < seconds; i++, this.seconds++) {
      this.set(eachSecond());
      await this.policy.check();
    }
    return this.actions.splice(0);
  }

  private async act(action: string, state: Partial<SpaceState>): Promise<void> {
    this.actions.push(action);
    this.set(state);
  }
}

test("auto-defrag acts only beyond its thresholds", async () => {
  for (const [state, actions] of [
    [sizes(200, 100), ["defragment"]],
    [sizes(400, 201), []],
    [sizes(100, 1), []],
    [sizes(810, 729), ["defragment"]],
    [sizes(810, 730), []],
    [sizes(800, 500), []],
    [sizes(1000, 1000), []],
    [{ ...sizes(1000, 700), ...ALARM }, ["defragment", "disarm"]],
    [{ ...sizes(1000, 700), ...ALARM, hasClearableAlarm: false }, ["defragment"]],
    [{ ...sizes(1000, 700), ...ALARM, isHealthy: false }, []],
    [{ ...sizes(1000, 700), isDefragmenting: true }, []],
  ] as const)
    assert.deepEqual(await new FakeMember(state, 1000).run(10), actions, JSON.stringify(state));
});

test("members defragment one at a time, with a pause", async () => {
  const [a, b] = [new FakeMember(sizes(500, 1)), new FakeMember(sizes(500, 1))];
  a.peers = () => [b.policy.report()];
  b.peers = () => [a.policy.report()];
  assert.deepEqual(await Promise.all([a.run(1), b.run(1)]), [["defragment"], []]);
  assert.deepEqual(await b.run(1), []);
  await a.run(5);
  assert.deepEqual(await b.run(1), ["defragment"]);
});

test("an unreachable voter postpones all but an urgent defragmentation", async () => {
  const member = new FakeMember(sizes(500, 1));
  member.peers = () => [undefined];
  assert.deepEqual(await member.run(10), []);
  member.set(sizes(900, 1));
  assert.deepEqual(await member.run(1), ["defragment"]);
});

test("emergency compaction keeps the retention, also right after a start", async () => {
  const member = new FakeMember({ ...sizes(1000, 1000), ...ALARM }, 100_000);
  const advance = () => ({ revision: 1000 + member.nowMs() / 1000 });
  assert.deepEqual(await member.run(100, advance), []);
  assert.deepEqual(await member.run(11, advance), [
    "compact 1000",
    "defragment",
    "compact 1010",
    "defragment",
  ]);
});

test("history is kept unless emergency compaction is enabled", async () => {
  assert.deepEqual(await new FakeMember({ ...sizes(1000, 1000), ...ALARM }).run(100), []);
});

test("the NOSPACE alarm stays while live data fills the quota, which is reported once", async () => {
  const member = new FakeMember({ ...sizes(1000, 950), ...ALARM }, 1000);
  assert.deepEqual(await member.run(500), ["compact 100", "defragment"]);
  assert.equal(member.warnings.match(/live data fills the quota.*\/big\//g)?.length, 1);
});

test("the NOSPACE alarm stays while a peer is full", async () => {
  const member = new FakeMember(ALARM);
  member.peers = () => [{ busy: false, full: true }];
  assert.deepEqual(await member.run(10), []);
  member.peers = () => [undefined];
  assert.deepEqual(await member.run(1), ["disarm"]);
});

test("auto-defrag limits how often it repeats", async () => {
  assert.equal((await new FakeMember({}).run(7200, () => ALARM)).length, 20);
  assert.equal((await new FakeMember({}).run(7200, () => sizes(500, 1))).length, 2);
});

test("a failed defragmentation keeps the alarm, frees the slot, and is retried after a minute", async () => {
  const member = new FakeMember({ ...sizes(1000, 1), ...ALARM });
  member.defragment = () => Promise.reject(new Error("no space to defragment"));
  assert.deepEqual(await member.run(120), []);
  assert.equal(member.warnings.match(/no space to defragment/g)?.length, 2);
  assert.equal(member.policy.report().busy, false);
});

test("a peer that never frees its slot is reported", async () => {
  const member = new FakeMember({ ...sizes(1000, 1), ...ALARM });
  member.peers = () => [{ busy: true, full: true }];
  assert.deepEqual(await member.run(700), []);
  assert.equal(member.warnings.match(/another member is defragmenting/g)?.length, 2);
});

test("a change while the peers respond cancels the defragmentation", async () => {
  for (const change of [{ isHealthy: false }, { isDefragmenting: true }]) {
    const member = new FakeMember(sizes(900, 1));
    member.peers = () => {
      member.set(change);
      return [];
    };
    assert.deepEqual(await member.run(1), []);
  }
});
