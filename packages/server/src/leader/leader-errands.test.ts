import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS, type Status } from "@etcd-ts/proto";
import type { Read } from "../read/read.ts";
import { ReadTurn } from "../read/read-turn.ts";
import { type ErrandContext, type LeaderErrand, LeaderErrands } from "./leader-errands.ts";
import { Leadership, type LeadershipContext } from "./leadership.ts";
import type { PeerAnswer, PeerRequest } from "./peer-questions.ts";

const OWN = 1n;
const OTHER = 2n;

/** A member with a tick every 100 ms, which records its questions to others. */
class Bench implements ErrandContext, LeadershipContext {
  readonly id = OWN;
  nowMs = 0;
  leader = OWN;
  isOnlyVoter = false;
  readonly reads: Read[] = [];
  readonly asked: { readonly to: bigint; readonly then: (answer: PeerAnswer) => void }[] = [];
  readonly told: string[] = [];
  readonly leadership = new Leadership(this, 100);
  readonly errands = new LeaderErrands(this, 1000);

  get raft() {
    const { leader } = this;
    return { leader, isLeader: leader === OWN, term: 1 };
  }

  read(read: Read): void {
    this.reads.push(read);
  }

  ask(to: bigint, _request: PeerRequest, then: (answer: PeerAnswer) => void): void {
    this.asked.push({ to, then });
  }

  tickAt(nowMs: number): void {
    this.nowMs = nowMs;
    this.leadership.onTick(nowMs);
    this.errands.onTick(nowMs);
    this.errands.onTurn();
  }

  errand(): LeaderErrand {
    return {
      gone: false,
      request: { kind: "renew-lease", lease: 7n },
      doHere: () => this.told.push("here"),
      onAnswer: ({ kind }) => {
        if (kind !== "silent") this.told.push(kind);
        return kind !== "silent";
      },
      fail: (error: Status) => this.told.push(error.message),
    };
  }
}

/** A member that leads and whose clock ticks. */
function leading(): Bench {
  const bench = new Bench();
  bench.tickAt(0);
  bench.leadership.onElected(1);
  bench.tickAt(100);
  return bench;
}

test("a leader does the work itself", () => {
  const bench = leading();
  bench.errands.send(bench.errand());
  assert.deepEqual(bench.told, ["here"]);
});

test("a leader that has stood still does nothing before a majority has confirmed it", () => {
  const bench = leading();
  bench.nowMs = 5000;
  assert.equal(bench.leadership.isCertain, false, "before the tick that is late");
  bench.errands.send(bench.errand());
  bench.tickAt(5001);
  bench.tickAt(5101);
  assert.deepEqual([bench.told, bench.reads.length], [[], 1]);
  bench.reads[0]!.run(new ReadTurn());
  bench.errands.onTurn();
  assert.deepEqual(bench.told, ["here"]);
});

test("one that was replaced meanwhile asks the new leader", () => {
  const bench = leading();
  bench.tickAt(5000);
  bench.errands.send(bench.errand());
  bench.leader = OTHER;
  bench.reads[0]!.fail(ERRORS.leaderChanged);
  bench.errands.onTurn();
  assert.equal(bench.asked[0]!.to, OTHER);
  bench.asked[0]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(bench.told, ["lease-renewed"]);
});

test("the only voter need not ask anybody", () => {
  const bench = leading();
  bench.isOnlyVoter = true;
  bench.nowMs = 5000;
  assert.equal(bench.leadership.isCertain, true);
});

test("a leader that does not answer is asked again after a pause, until the time is over", () => {
  const bench = leading();
  bench.leader = OTHER;
  bench.errands.send(bench.errand());
  bench.asked[0]!.then({ kind: "silent" });
  bench.errands.onTurn();
  assert.equal(bench.asked.length, 1);
  bench.tickAt(200);
  assert.equal(bench.asked.length, 2);
  bench.asked[1]!.then({ kind: "silent" });
  bench.leader = 0n;
  bench.tickAt(1100);
  assert.deepEqual(bench.told, [ERRORS.noLeader.message]);
});

test("a request in flight is resent to a new leader, and the old leader's response is ignored", () => {
  const bench = leading();
  bench.leader = OTHER;
  bench.errands.send(bench.errand());
  bench.leader = 3n;
  bench.errands.onTurn();
  assert.deepEqual(
    bench.asked.map(({ to }) => to),
    [OTHER, 3n],
  );
  bench.asked[0]!.then({ kind: "refused", error: ERRORS.leaseNotFound });
  bench.asked[1]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(bench.told, ["lease-renewed"]);
});
