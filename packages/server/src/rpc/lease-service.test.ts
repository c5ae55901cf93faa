import assert from "node:assert/strict";
import { test } from "node:test";
import type { EncodeInto, StreamCall, StreamListener } from "@etcd-ts/grpc";
import { decodeLeaseKeepAliveResponse, ERRORS, encodeLeaseKeepAliveRequest } from "@etcd-ts/proto";
import type { LeaderTask } from "../leader/leader-forwarder.ts";
import type { RenewResult } from "../lease/lessor.ts";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import { type Read, ReadTurn } from "../read/read.ts";
import { KeepAliveCall } from "./keep-alive-call.ts";

/** A keep-alive stream, its client, and a lessor whose responses the test chooses. */
class Fixture {
  readonly responses: string[] = [];
  readonly outcomes = new Map<bigint, RenewResult>();
  ended: number | undefined;
  paused = false;
  takes = true;
  /** Work for the leader. While the door is shut, another member is the leader. */
  readonly tasks: LeaderTask[] = [];
  readonly leadership = { isCertain: true };
  readonly held = new Set<bigint>();
  /** At the barrier. */
  readonly reads: Read[] = [];
  private turns: (() => void)[] = [];
  private readonly removals: ((gone: boolean) => void)[] = [];
  private readonly listener: StreamListener;

  constructor() {
    const member = {
      isLearner: false,
      hasLeader: true,
      leadership: this.leadership,
      expiryClock: { timeMs: 0 },
      forwarder: { send: (task: LeaderTask) => this.tasks.push(task) },
      auth: { enabled: false },
      nowMs: 0,
      metrics: new ServerMetrics(),
      store: { currentRevision: 3, headerSize: () => 0, writeHeader: (_: Uint8Array, at: number) => at },
      lessor: {
        renew: (id: bigint) => this.outcomes.get(id) ?? "not-found",
        hold: (id: bigint) => this.held.add(id) && id,
        release: (id: bigint) => this.held.delete(id),
        whenRemoved: (_: bigint, then: (gone: boolean) => void) => this.removals.push(then),
      },
      atTurnEnd: (then: () => void) => this.turns.push(then),
      read: (read: Read) => this.reads.push(read),
    };
    this.listener = new KeepAliveCall(
      member as unknown as ServedMember,
      this.call() as unknown as StreamCall,
    );
  }

  invoke(...ids: bigint[]): void {
    for (const id of ids) this.listener.onMessage(Buffer.from(encodeLeaseKeepAliveRequest({ id })));
  }

  halfClose(): void {
    this.listener.onHalfClose();
  }

  drain(): void {
    this.listener.onDrain();
  }

  turn(): void {
    const due = this.turns;
    this.turns = [];
    for (const then of due) then();
  }

  /** The expired leases were revoked, or this member no longer leads. */
  remove(gone: boolean): void {
    for (const then of this.removals.splice(0)) then(gone);
  }

  /** Turns go by, and this member catches up with the others, until there is nothing left to do. */
  settle(): void {
    while (this.turns.length + this.reads.length > 0) {
      this.turn();
      for (const read of this.reads.splice(0)) read.run(new ReadTurn());
    }
  }

  private call() {
    return {
      peer: {},
      metadata: { get: () => undefined, memo: undefined },
      finished: false,
      sendInto: <T>(size: number, encode: EncodeInto<T>, message: T): boolean => {
        const bytes = Buffer.alloc(size);
        assert.equal(encode(message, bytes, 0), size);
        const { id, ttl } = decodeLeaseKeepAliveResponse(bytes);
        this.responses.push(`${id} ${ttl}`);
        return this.takes;
      },
      end: (code = 0) => {
        this.ended = code;
      },
      pause: () => {
        this.paused = true;
      },
      resume: () => {
        this.paused = false;
      },
    };
  }
}

test("each keep-alive request gets its response, in order, at the end of the turn", () => {
  const fixture = new Fixture();
  fixture.outcomes.set(7n, 30).set(8n, 60).set(9n, 90);
  fixture.invoke(7n, 9n, 8n);
  assert.deepEqual(fixture.responses, []);
  fixture.turn();
  assert.deepEqual(fixture.responses, ["7 30", "9 90", "8 60"]);
});

test("an unknown lease is looked up again after the member catches up, since its grant may be pending", () => {
  const fixture = new Fixture();
  fixture.invoke(7n, 8n);
  fixture.turn();
  fixture.turn();
  assert.deepEqual([fixture.responses, fixture.reads.length], [[], 1]);
  fixture.outcomes.set(7n, 30);
  fixture.settle();
  assert.deepEqual(fixture.responses, ["7 30", "8 0"]);
});

test("a keep-alive of an expired lease waits for its revocation, and later requests wait too", () => {
  const fixture = new Fixture();
  fixture.outcomes.set(7n, "expired").set(8n, 60);
  fixture.invoke(7n, 8n);
  fixture.turn();
  assert.deepEqual(fixture.responses, []);
  fixture.outcomes.delete(7n);
  fixture.remove(true);
  fixture.settle();
  assert.deepEqual(fixture.responses, ["7 0", "8 60"]);
});

test("each keep-alive request holds its lease until its response, or until its stream fails", () => {
  const fixture = new Fixture();
  fixture.outcomes.set(7n, 30).set(8n, "not-primary");
  fixture.invoke(7n, 8n, 9n);
  fixture.turn();
  assert.deepEqual([...fixture.held], [8n, 9n]);
  fixture.tasks[0]!.fail(ERRORS.timeout);
  assert.equal(fixture.held.size, 0);
});

test("a follower forwards keep-alives to the leader, and responses keep their order", () => {
  const fixture = new Fixture();
  fixture.leadership.isCertain = false;
  fixture.invoke(7n, 8n, 9n);
  fixture.turn();
  assert.equal(fixture.tasks.length, 1);
  assert.equal(fixture.tasks[0]!.onResponse({ kind: "unavailable" }), false);
  assert.deepEqual(fixture.responses, []);
  assert.equal(fixture.tasks[0]!.onResponse({ kind: "lease-renewed", ttlSeconds: 30 }), true);
  fixture.turn();
  assert.equal(fixture.tasks[1]!.onResponse({ kind: "rejected", error: ERRORS.leaseNotFound }), true);
  fixture.turn();
  assert.deepEqual(fixture.responses, ["7 30", "8 0"]);
  fixture.tasks[2]!.fail(ERRORS.noLeader);
  assert.equal(fixture.ended, ERRORS.noLeader.code);
});

test("a leader deposed while a keep-alive waits for a revocation forwards it to the new leader", () => {
  const fixture = new Fixture();
  fixture.outcomes.set(7n, "expired");
  fixture.invoke(7n);
  fixture.turn();
  fixture.leadership.isCertain = false;
  fixture.remove(false);
  fixture.turn();
  assert.deepEqual(fixture.tasks[0]!.request, { kind: "renew-lease", lease: 7n });
});

test("a half-close ends a keep-alive stream after the last response", () => {
  const fixture = new Fixture();
  fixture.outcomes.set(7n, 30);
  fixture.invoke(7n);
  fixture.halfClose();
  assert.equal(fixture.ended, undefined);
  fixture.turn();
  assert.deepEqual([fixture.responses, fixture.ended], [["7 30"], 0]);
});

test("a keep-alive stream is paused while its client does not read responses", () => {
  const fixture = new Fixture();
  fixture.outcomes.set(7n, 30);
  fixture.takes = false;
  fixture.invoke(7n);
  fixture.turn();
  assert.equal(fixture.paused, true);
  fixture.takes = true;
  fixture.drain();
  assert.equal(fixture.paused, false);
});
