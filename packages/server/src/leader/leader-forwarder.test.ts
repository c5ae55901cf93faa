import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { type Read, ReadTurn } from "../read/read.ts";
import { type ForwarderContext, LeaderForwarder, type LeaderTask } from "./leader-forwarder.ts";
import { Leadership, type LeadershipContext } from "./leadership.ts";
import type { PeerRequest, PeerResponse } from "./peer-calls.ts";

const OWN = 1n;
const OTHER = 2n;

/** A member with a tick every 100 ms, which records its calls to others. */
class Bench implements ForwarderContext, LeadershipContext {
  readonly id = OWN;
  nowMs = 0;
  leader = OWN;
  isOnlyVoter = false;
  readonly reads: Read[] = [];
  readonly calls: { readonly to: bigint; readonly then: (response: PeerResponse) => void }[] = [];
  readonly outcomes: string[] = [];
  readonly leadership = new Leadership(this, 100);
  readonly forwarder = new LeaderForwarder(this, 1000);

  get raft() {
    const { leader } = this;
    return { leader, isLeader: leader === OWN, term: 1, hasQuorumContact: true };
  }

  read(read: Read): void {
    this.reads.push(read);
  }

  callPeer(to: bigint, _request: PeerRequest, then: (response: PeerResponse) => void): void {
    this.calls.push({ to, then });
  }

  tickAt(nowMs: number): void {
    this.nowMs = nowMs;
    this.leadership.onTick(nowMs);
    this.forwarder.onTick(nowMs);
    this.forwarder.onTurn();
  }

  task(): LeaderTask {
    return {
      gone: false,
      request: { kind: "renew-lease", lease: 7n },
      runLocally: () => this.outcomes.push("here"),
      onResponse: ({ kind }) => {
        if (kind !== "unavailable") this.outcomes.push(kind);
        return kind !== "unavailable";
      },
      fail: (error: Status) => this.outcomes.push(error.message),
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
  bench.forwarder.send(bench.task());
  assert.deepEqual(bench.outcomes, ["here"]);
});

test("a leader that has stood still does nothing before a majority has confirmed it", () => {
  const bench = leading();
  bench.nowMs = 5000;
  assert.equal(bench.leadership.isCertain, false, "before the tick that is late");
  bench.forwarder.send(bench.task());
  bench.tickAt(5001);
  bench.tickAt(5101);
  assert.deepEqual([bench.outcomes, bench.reads.length], [[], 1]);
  bench.reads[0]!.run(new ReadTurn());
  bench.forwarder.onTurn();
  assert.deepEqual(bench.outcomes, ["here"]);
});

test("one that was replaced meanwhile asks the new leader", () => {
  const bench = leading();
  bench.tickAt(5000);
  bench.forwarder.send(bench.task());
  bench.leader = OTHER;
  bench.reads[0]!.fail(ERRORS.leaderChanged);
  bench.forwarder.onTurn();
  assert.equal(bench.calls[0]!.to, OTHER);
  bench.calls[0]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(bench.outcomes, ["lease-renewed"]);
});

test("the only voter need not ask anybody", () => {
  const bench = leading();
  bench.isOnlyVoter = true;
  bench.nowMs = 5000;
  assert.equal(bench.leadership.isCertain, true);
});

test("a leader that does not respond is asked again after a pause, until the time is over", () => {
  const bench = leading();
  bench.leader = OTHER;
  bench.forwarder.send(bench.task());
  bench.calls[0]!.then({ kind: "unavailable" });
  bench.forwarder.onTurn();
  assert.equal(bench.calls.length, 1);
  bench.tickAt(200);
  assert.equal(bench.calls.length, 2);
  bench.calls[1]!.then({ kind: "unavailable" });
  bench.leader = 0n;
  bench.tickAt(1100);
  assert.deepEqual(bench.outcomes, [ERRORS.noLeader.message]);
});

test("a request in flight is resent to a new leader, and the old leader's response is ignored", () => {
  const bench = leading();
  bench.leader = OTHER;
  bench.forwarder.send(bench.task());
  bench.leader = 3n;
  bench.forwarder.onTurn();
  assert.deepEqual(
    bench.calls.map(({ to }) => to),
    [OTHER, 3n],
  );
  bench.calls[0]!.then({ kind: "rejected", error: ERRORS.leaseNotFound });
  bench.calls[1]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(bench.outcomes, ["lease-renewed"]);
});

test("a retry in flight fails at the deadline of the task, once", () => {
  const bench = leading();
  bench.leader = OTHER;
  bench.forwarder.send(bench.task());
  bench.calls[0]!.then({ kind: "unavailable" });
  bench.tickAt(1000);
  bench.tickAt(1100);
  bench.calls[1]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(bench.outcomes, [ERRORS.timeout.message]);
});
