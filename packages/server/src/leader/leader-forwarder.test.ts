import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { type ForwarderContext, LeaderForwarder, type LeaderTask } from "./leader-forwarder.ts";
import { Leadership, type LeadershipContext } from "./leadership.ts";
import type { PeerRequest, PeerResponse } from "./peer-calls.ts";

const OWN = 1n;
const OTHER = 2n;

/** A member with a tick every 100 ms, which records its calls to others. */
class Fixture implements ForwarderContext, LeadershipContext {
  readonly id = OWN;
  nowMs = 0;
  readonly electionMs = 1000;
  leader = OWN;
  term = 1;
  isOnlyVoter = false;
  /** The contexts of its ReadIndex requests. */
  readonly reads: Uint8Array[] = [];
  readonly ids = { next: () => this.reads.length, whole: BigInt };
  readonly calls: { readonly to: bigint; readonly then: (response: PeerResponse) => void }[] = [];
  readonly outcomes: string[] = [];
  readonly leadership = new Leadership(this, 100);
  readonly forwarder = new LeaderForwarder(this, 1000);

  get raft() {
    const { leader, term } = this;
    const readIndex = (context: Uint8Array) => this.reads.push(context);
    return { leader, isLeader: leader === OWN, term, hasQuorumContact: true, readIndex };
  }

  confirm(read: number): void {
    this.leadership.onReadState({ index: 1, context: this.reads[read] });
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
function leading(): Fixture {
  const fixture = new Fixture();
  fixture.tickAt(0);
  fixture.leadership.onElected(++fixture.term);
  fixture.tickAt(100);
  return fixture;
}

test("a leader runs a leader-only task locally", () => {
  const fixture = leading();
  fixture.forwarder.send(fixture.task());
  assert.deepEqual(fixture.outcomes, ["here"]);
});

test("a leader that has stalled runs no task before a quorum has confirmed it", () => {
  const fixture = leading();
  fixture.nowMs = 5000;
  assert.equal(fixture.leadership.isCertain, false, "before the tick that is late");
  fixture.forwarder.send(fixture.task());
  fixture.tickAt(5001);
  fixture.tickAt(5101);
  assert.deepEqual([fixture.outcomes, fixture.reads.length], [[], 1]);
  fixture.confirm(0);
  fixture.forwarder.onTurn();
  assert.deepEqual(fixture.outcomes, ["here"]);
});

test("a confirmation that a leader requested before its last stall does not count", () => {
  const fixture = leading();
  fixture.tickAt(5000);
  fixture.tickAt(10_000);
  fixture.confirm(0);
  assert.equal(fixture.leadership.isCertain, false);
  fixture.tickAt(10_100);
  fixture.confirm(1);
  assert.equal(fixture.leadership.isCertain, true);
});

test("a leader that has stalled during its election runs no task before a quorum has confirmed it", () => {
  const fixture = new Fixture();
  fixture.tickAt(0);
  fixture.term++;
  fixture.tickAt(5000);
  fixture.leadership.onElected(fixture.term);
  fixture.forwarder.send(fixture.task());
  fixture.tickAt(5100);
  assert.deepEqual(fixture.outcomes, []);
  fixture.confirm(0);
  fixture.forwarder.onTurn();
  assert.deepEqual(fixture.outcomes, ["here"]);
});

test("a deposed leader forwards the task to the new leader", () => {
  const fixture = leading();
  fixture.tickAt(5000);
  fixture.forwarder.send(fixture.task());
  fixture.leader = OTHER;
  fixture.forwarder.onTurn();
  assert.equal(fixture.calls[0]!.to, OTHER);
  fixture.calls[0]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(fixture.outcomes, ["lease-renewed"]);
});

test("a sole voter runs a task without confirmation", () => {
  const fixture = leading();
  fixture.isOnlyVoter = true;
  fixture.nowMs = 5000;
  assert.equal(fixture.leadership.isCertain, true);
});

test("a leader that does not respond is retried after a pause, until the deadline", () => {
  const fixture = leading();
  fixture.leader = OTHER;
  fixture.forwarder.send(fixture.task());
  fixture.calls[0]!.then({ kind: "unavailable" });
  fixture.forwarder.onTurn();
  assert.equal(fixture.calls.length, 1);
  fixture.tickAt(200);
  assert.equal(fixture.calls.length, 2);
  fixture.calls[1]!.then({ kind: "unavailable" });
  fixture.leader = 0n;
  fixture.tickAt(1100);
  assert.deepEqual(fixture.outcomes, [ERRORS.noLeader.message]);
});

test("a request in flight is resent to a new leader, and the old leader's response is ignored", () => {
  const fixture = leading();
  fixture.leader = OTHER;
  fixture.forwarder.send(fixture.task());
  fixture.leader = 3n;
  fixture.forwarder.onTurn();
  assert.deepEqual(
    fixture.calls.map(({ to }) => to),
    [OTHER, 3n],
  );
  fixture.calls[0]!.then({ kind: "rejected", error: ERRORS.leaseNotFound });
  fixture.calls[1]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(fixture.outcomes, ["lease-renewed"]);
});

test("a retry in flight fails at the deadline of the task, once", () => {
  const fixture = leading();
  fixture.leader = OTHER;
  fixture.forwarder.send(fixture.task());
  fixture.calls[0]!.then({ kind: "unavailable" });
  fixture.tickAt(1000);
  fixture.tickAt(1100);
  fixture.calls[1]!.then({ kind: "lease-renewed", ttlSeconds: 30 });
  assert.deepEqual(fixture.outcomes, [ERRORS.timeout.message]);
});
