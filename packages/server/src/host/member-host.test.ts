import assert from "node:assert/strict";
import { test } from "node:test";
import { Entry, EntryType } from "@etcd-ts/proto";
import { type CommitBatch, type CommitReport, WalBatch, type WalWriter } from "@etcd-ts/storage";
import type { LogAppend } from "../disk/log-records.ts";
import type { MemberEvent } from "../node/events.ts";
import { LoneMember } from "../testing/lone-member.ts";
import type { HostPorts } from "./host-ports.ts";
import { MemberHost } from "./member-host.ts";

/** A log that syncs when the test says so. */
class HeldLog implements WalWriter {
  readonly batch = new WalBatch();
  pendingBytes = 0;
  synced = 0;
  appended = 0;

  append(): number {
    this.batch.clear();
    return ++this.appended;
  }

  release(): void {}

  close(onClosed: () => void): void {
    onClosed();
  }
}

/** A host whose member receives no events. The test sets the effects. */
class Fixture {
  readonly log = new HeldLog();
  readonly reported: number[] = [];
  readonly host: MemberHost;
  readonly committed: CommitBatch[] = [];
  /** Batches that the member has for the database, one after the other. */
  batches: CommitBatch[] = [];
  private readonly loop = new LoneMember().loop;
  private readonly member = this.loop.member;
  private soon: (() => void)[] = [];

  constructor() {
    this.loop.step = (event: MemberEvent) => {
      if (event.kind === "log-synced") this.reported.push(event.sequence);
      if (event.kind === "backend-committed") this.member.effects.commit = this.batches.shift();
    };
    this.loop.stop = () => undefined;
    this.host = new MemberHost(this.loop, { heartbeatMs: 100, onPublished: () => {} });
    const timer = { cancel: () => {} };
    const none = () => {};
    const ports: HostPorts = {
      clock: { nowMs: () => 0, after: () => timer, every: () => timer, soon: (run) => this.soon.push(run) },
      log: this.log,
      database: {
        commit: (batch) => this.committed.push(batch),
        fetch: none,
        execute: none,
        close: (then) => then(),
      },
      catchUp: { read: none },
      snapshots: { save: none },
      checkpoints: { execute: none, close: (_last, _when, then) => then() },
      peers: { follow: none, send: none, sendSnapshot: none, callPeer: none },
      expectTurnEnd: none,
      onFatal: (error) => assert.fail(error),
    };
    this.host.start(ports);
  }

  append(sequence: number, entries: readonly Entry[]): void {
    const append: LogAppend = { sequence, records: [{ kind: "entries", entries }] };
    this.member.effects.appends.push(append);
    this.host.endTurn();
  }

  /** The database reports a commit, and the member has the next batch. */
  onCommitted(): void {
    this.host.emit({ kind: "backend-committed", report: {} as CommitReport }); // this member does not read it
  }

  /** Runs everything that was scheduled with `soon`. */
  turn(): void {
    for (const run of this.soon.splice(0)) run();
  }

  sync(): void {
    this.log.synced = this.log.appended;
    this.host.onSynced(this.log.synced);
  }
}

const ENTRY = new Entry(EntryType.Normal, 1, 1, new Uint8Array(10));

test("an append without records reports no other append as durable", () => {
  const fixture = new Fixture();
  fixture.append(1, []);
  fixture.append(2, [ENTRY]);
  fixture.turn();
  assert.deepEqual(fixture.reported, [1]);
  fixture.sync();
  assert.deepEqual(fixture.reported, [1, 2]);
});

test("an append without records is durable when all appends before it are", () => {
  const fixture = new Fixture();
  fixture.append(1, [ENTRY]);
  fixture.append(2, []);
  fixture.turn();
  assert.deepEqual(fixture.reported, []);
  fixture.sync();
  assert.deepEqual(fixture.reported, [2]);
});

test("a stop during a commit also commits what was written meanwhile, before it ends", () => {
  const fixture = new Fixture();
  const [first, second] = [{}, {}] as CommitBatch[]; // nobody looks into them
  fixture.batches = [first!, second!];
  fixture.onCommitted();
  let isStopped = false;
  fixture.host.stop(() => {
    isStopped = true;
  });
  fixture.onCommitted();
  assert.deepEqual([fixture.committed.length, isStopped], [2, false]);
  fixture.onCommitted();
  assert.ok(isStopped);
});
