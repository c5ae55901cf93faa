import assert from "node:assert/strict";
import { keyBytes, keyString, SeededRandom } from "@etcd-ts/base";
import { decodeKeyValue, type decodePutResponse, encodeKeyValue } from "@etcd-ts/proto";
import { FINISHED_COMPACTION, SCHEDULED_COMPACTION } from "../compaction/compaction.ts";
import { MvccStore } from "../mvcc-store.ts";
import type { Changes, EncodedMessage, HashTask, ReadTask, Task, WriteTask } from "../state/store-types.ts";
import { FakeBackend } from "./fake-backend.ts";
import { RandomRequests } from "./random-requests.ts";
import { type ModelKeyValue, StoreModel } from "./store-model.ts";

const CLUSTER = 0xddcdf4f4fbba999bn;
const MEMBER = 0x628ed94ad692e8a1n;

export const encodeKv = (kv: ModelKeyValue): Uint8Array =>
  encodeKeyValue({
    key: keyBytes(kv.key),
    createRevision: kv.create,
    modRevision: kv.mod,
    version: kv.version,
    value: keyBytes(kv.value),
    lease: kv.lease,
  });
export const encodeKey = (key: string): Uint8Array =>
  encodeKeyValue({
    key: keyBytes(key),
    createRevision: 0,
    modRevision: 0,
    version: 0,
    value: new Uint8Array(0),
    lease: 0n,
  });

export function modelKv(bytes: Uint8Array): ModelKeyValue {
  const kv = decodeKeyValue(bytes);
  return {
    key: keyString(kv.key),
    create: kv.createRevision,
    mod: kv.modRevision,
    version: kv.version,
    value: keyString(kv.value),
    lease: kv.lease,
  };
}

export interface WorldOptions {
  readonly seed: number;
  /** Whether pages are sometimes missing. */
  readonly missing: boolean;
  readonly valueBytesMax?: number;
  readonly nodeEntriesMax: number;
  /** The largest budget of a slice. */
  readonly budgetMax: number;
}

/**
 * A store, its model, and random requests for both. It checks what is common to all calls: response
 * headers, leases, and the changes that watches get.
 */
export class StoreWorld {
  readonly random: SeededRandom;
  readonly requests: RandomRequests;
  readonly backend: FakeBackend;
  readonly model = new StoreModel(encodeKv, encodeKey);
  /** Hashes at compacted revisions, which must not change later. */
  readonly hashes = new Map<number, { hash: number; compact: number }>();
  store: MvccStore;
  misses = 0;
  slices = 0;
  /** The changes of the last revision, as the store has reported them. */
  events: string[] = [];
  /** Suspended reads, with the checks of their responses. */
  readonly suspended: { task: ReadTask | HashTask; check: () => void }[] = [];
  private readonly attached = new Map<string, bigint>();

  constructor(private readonly options: WorldOptions) {
    this.random = new SeededRandom(options.seed);
    this.requests = new RandomRequests(this.random, this.model);
    this.backend = new FakeBackend(options.missing ? this.random : undefined);
    this.store = this.openStore();
    for (let lease = 1n; lease <= 4n; lease++) this.model.leases.add(lease);
    this.model.leases.add(-5n);
  }

  openStore(): MvccStore {
    const { valueBytesMax, nodeEntriesMax } = this.options;
    const leases = {
      exists: (id: bigint) => this.model.leases.has(id),
      attach: (id: bigint, key: Uint8Array) => {
        const before = this.attached.get(keyString(key)) ?? id;
        assert.equal(before, id, "detached from one lease before it is attached to another");
        this.attached.set(keyString(key), id);
      },
      detach: (id: bigint, key: Uint8Array) => {
        assert.equal(this.attached.get(keyString(key)), id);
        this.attached.delete(keyString(key));
      },
    };
    const store = new MvccStore(this.backend, {
      clusterId: CLUSTER,
      memberId: MEMBER,
      leases,
      nodeEntriesMax,
      ...(valueBytesMax === undefined ? {} : { valueBytesMax }),
    });
    store.raftTerm = 7;
    store.listener = {
      unservedRevision: Number.POSITIVE_INFINITY,
      onChange: (revision, changes) => this.onChange(revision, changes),
    };
    return store;
  }

  budget(): number {
    return 1 + this.random.below(this.options.budgetMax);
  }

  run(task: Task): void {
    for (;;) {
      const progress = task.run(this.budget());
      this.slices++;
      if (progress === "miss") this.misses++;
      if (progress === "done") return;
    }
  }

  bytes(message: EncodedMessage): Uint8Array {
    const target = new Uint8Array(message.size + 3);
    assert.equal(message.writeTo(target, 3), message.size + 3, "a message is as long as it says");
    return target.subarray(3);
  }

  responseOf(task: WriteTask | ReadTask): Uint8Array {
    assert.equal(task.outcome?.error, undefined);
    return this.bytes(task.outcome?.response as EncodedMessage);
  }

  /** Runs a slice of a suspended read, whatever has happened since the last one. */
  resume(): void {
    const at = this.random.below(3);
    const read = this.suspended[at];
    if (read === undefined) return;
    const progress = read.task.run(this.budget());
    if (progress === "miss") this.misses++;
    if (progress !== "done") return;
    read.check();
    this.suspended.splice(at, 1);
  }

  runCompaction(): void {
    const progress = this.store.compaction?.run(this.budget());
    if (progress === "miss") this.misses++;
  }

  finishCompactions(): void {
    for (let turns = 0; this.store.compaction !== undefined; turns++) {
      this.runCompaction();
      // Suspended reads delay the removal until they end.
      this.resume();
      assert.ok(turns < 100_000, "a compaction comes to its end");
    }
  }

  restart(): void {
    for (const { task } of this.suspended) task.close();
    this.suspended.length = 0;
    const old = this.store;
    const leases = new Map(this.attached);
    this.attached.clear();
    this.hashes.clear();
    const isDue = old.compaction !== undefined;
    this.store = this.openStore();
    const restoration = this.store.restore({
      finished: this.backend.get("meta", FINISHED_COMPACTION),
      scheduled: this.backend.get("meta", SCHEDULED_COMPACTION),
    });
    let main = 0;
    let sub = 0;
    const add: typeof restoration.add = (m, s, tombstone, bytes, start, end) => {
      main = m;
      sub = s + 1;
      return restoration.add(m, s, tombstone, bytes, start, end);
    };
    while (this.backend.scanRecords(main, sub, Number.POSITIVE_INFINITY, add) !== undefined) this.misses++;
    restoration.end();
    assert.deepEqual(this.attached, leases);
    assert.equal(this.store.currentRevision, this.model.revision);
    assert.equal(this.store.compactRevision, this.model.compacted);
    assert.equal(this.store.compaction !== undefined, isDue);
    this.store.invariants();
  }

  onChange(revision: number, changes: Changes): void {
    assert.equal(revision, this.store.currentRevision);
    this.events = [];
    for (let i = 0; i < changes.length; i++) {
      const kind = changes.isDelete(i) ? "delete" : changes.isCreate(i) ? "create" : "put";
      const kv = Buffer.from(changes.keyValue(i)).toString("hex");
      this.events.push(`${kind} ${keyString(changes.key(i))} ${kv}`);
    }
  }

  checkEvents(): void {
    const { changes, revision } = this.model;
    const expected = changes
      .filter((change) => change.main === revision)
      .map(({ kv, key, bytes }) => {
        if (kv === undefined) {
          const gone = { ...EMPTY_KV, key, mod: revision };
          return `delete ${key} ${Buffer.from(encodeKv(gone)).toString("hex")}`;
        }
        const kind = kv.version === 1 ? "create" : "put";
        return `${kind} ${key} ${Buffer.from(bytes).toString("hex")}`;
      });
    assert.deepEqual(this.events, expected);
  }

  checkHeader(header: PutHeader, revision: number): void {
    assert.deepEqual(header, { clusterId: CLUSTER, memberId: MEMBER, revision, raftTerm: 7 });
  }

  checkLeases(): void {
    const expected = new Map<string, bigint>();
    for (const kv of this.model.kvs(this.model.revision)) {
      if (kv.lease !== 0n) expected.set(kv.key, kv.lease);
    }
    assert.deepEqual(new Map([...this.attached].sort()), new Map([...expected].sort()));
  }
}

type PutHeader = ReturnType<typeof decodePutResponse>["header"];
const EMPTY_KV = { create: 0, version: 0, value: "", lease: 0n };
