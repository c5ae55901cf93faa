import assert from "node:assert/strict";
import { test } from "node:test";
import { type Activity, REPLICATED_PEER } from "@etcd-ts/base";
import { StallDetector } from "./stall-detector.ts";

const call = (address: string, path: string): Activity => ({ path, peer: { address } });
const [PUT, RANGE] = [call("a:1", "Put"), call("b:2", "Range")];

/** An event loop with virtual clocks and a limit of 100 ms. */
class Loop {
  cpuReadings = 0;
  private readonly totals = { now: 0, idle: 0, cpu: 0 };
  private readonly detector = new StallDetector(100, {
    nowMs: () => this.totals.now,
    idleMs: () => this.totals.idle,
    cpuMs: () => {
      this.cpuReadings++;
      return this.totals.cpu;
    },
  });

  idle(ms: number): this {
    this.totals.now += ms;
    this.totals.idle += ms;
    return this;
  }

  work(activity: Activity | undefined, ms: number, cpuMs = ms): this {
    this.detector.onSwitch(undefined);
    this.totals.now += ms;
    this.totals.cpu += cpuMs;
    this.detector.onSwitch(activity);
    return this;
  }

  /** Ends the turn. Describes it if it was a stall. */
  end(collectionMs = 0): string | undefined {
    const turn = this.detector.endTurn();
    return turn && Object.values(this.detector.attribute(turn, collectionMs)).join(" ");
  }
}

test("waiting for events and a series of short turns are not stalls", () => {
  const loop = new Loop();
  assert.equal(loop.idle(100).work(PUT, 90).end(), undefined);
  for (let i = 0; i < 10; i++) assert.equal(loop.work(PUT, 99).end(), undefined);
});

test("an idle member rarely reads the CPU time", () => {
  const loop = new Loop();
  for (let tick = 0; tick < 1000; tick++) loop.idle(99.875).work(undefined, 0.125).end();
  assert.equal(loop.cpuReadings, 13);
});

test("a stall is attributed to the activity that took most of it", () => {
  assert.equal(new Loop().work(PUT, 10).work(RANGE, 150).work(PUT, 10).end(), "request Range b:2");
  assert.equal(new Loop().work({ path: "txn", peer: REPLICATED_PEER }, 150).end(), "replicated-entry txn");
  assert.equal(new Loop().work({ path: "compaction" }, 150).end(), "background compaction");
  assert.equal(new Loop().work(undefined, 100).work(PUT, 50).end(), "unknown");
  assert.equal(new Loop().work(PUT, 150).end(100), "garbage-collection");
});

test("a burst of short calls is attributed to its client or host, and a crowd to none", () => {
  const [burst, host, crowd] = [new Loop(), new Loop(), new Loop()];
  for (let i = 0; i < 100; i++) {
    burst.work(PUT, 1).work(call("a:1", "Txn"), 2).work(RANGE, 0.1);
    host.work(call(`c:${i}`, "TLS handshake"), 2);
    crowd.work(call(`c${i}:1`, "Put"), 2);
  }
  assert.deepEqual(
    [burst.end(), host.end(), crowd.end()],
    ["request Txn a:1", "request TLS handshake c", "request"],
  );
});

test("a client is not blamed for a pause, for CPU starvation or for a collection during its call", () => {
  assert.equal(new Loop().work(PUT, 5000, 1).end(), "not-running");
  assert.equal(new Loop().work(PUT, 400, 40).end(), "not-running");
  assert.equal(new Loop().idle(5000).work(PUT, 1).end(), "not-running");
  assert.equal(new Loop().work(undefined, 150).work(PUT, 5000, 1).end(), "unknown");
  assert.equal(new Loop().work(RANGE, 150).work(PUT, 5000, 1).end(), "request");
  assert.equal(new Loop().work(undefined, 95).work(PUT, 105).end(90), "unknown");
  assert.equal(new Loop().work(PUT, 900, 300).end(), "request Put a:1");
});

test("the CPU time of earlier turns does not count toward a stall", () => {
  const loop = new Loop();
  for (let i = 0; i < 1001; i++) loop.work(RANGE, 3).end();
  assert.equal(loop.work(PUT, 500, 99).end(), "not-running");
});
