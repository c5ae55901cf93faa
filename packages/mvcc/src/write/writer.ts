/**
 * The one write in progress. Its changes go to index, database and leases at once, under the
 * revision that the write will make; `end` makes them visible. Requests are checked before the
 * first change, so nothing is ever undone.
 */

import { assert } from "@etcd-ts/base";
import type { Arena } from "../index/arena.ts";
import { recordKey } from "../index/record-keys.ts";
import { deletedKeyValue } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Changes } from "../state/store-types.ts";

export class Writer {
  /** Number of changes so far, which is the next one's sub revision. */
  changed = 0;
  private readonly changes: ChangeList;
  private isListening = false;

  constructor(private readonly state: StoreState) {
    this.changes = new ChangeList(state.index.arena);
  }

  /** The revision that the write makes if it changes something. */
  get revision(): number {
    return this.state.currentRevision + 1;
  }

  /** The newest revision that an operation of this write sees. */
  get visibleRevision(): number {
    return this.changed > 0 ? this.revision : this.state.currentRevision;
  }

  begin(): void {
    assert(!this.state.isWriting, "writes come one at a time");
    this.state.isWriting = true;
    this.state.keyCountBeforeWrite = this.state.index.tree.live;
    this.state.leases.beginWrite?.();
    this.changed = 0;
    this.isListening = this.state.listener !== undefined;
    if (this.isListening) this.changes.begin(this.revision);
  }

  put(key: Uint8Array, value: Uint8Array, lease: bigint): void {
    assert(this.state.isWriting, "a key is put within a write");
    const { index, backend, leases, counters } = this.state;
    counters.puts++;
    counters.putBytes += key.length + value.length;
    const main = this.state.currentRevision + 1;
    const sub = this.changed++;
    const slot = index.put(key, value, lease, main, sub);
    const record = index.slots.record(slot);
    const start = index.arena.start(record);
    backend.putRecord(main, sub, false, index.arena.bytes(record), start, start + index.arena.length(record));
    const before = index.previousLease;
    if (before !== 0n && before !== lease) leases.detach(before, key);
    // A key can name a lease that was lost and later granted again. Then it is not attached yet.
    if (lease !== 0n && (before !== lease || leases.exists(lease))) leases.attach(lease, key);
    if (this.isListening) this.changes.addPut(record, index.slots.version(slot) === 1, index.previousRecord);
  }

  /** The key must be live. */
  delete(key: Uint8Array): void {
    assert(this.state.isWriting, "a key is deleted within a write");
    const { index, backend, leases } = this.state;
    const main = this.state.currentRevision + 1;
    const sub = this.changed++;
    const slot = index.tombstone(key, main, sub);
    const record = index.slots.record(slot);
    const start = index.arena.start(record);
    backend.putRecord(main, sub, true, index.arena.bytes(record), start, start + index.arena.length(record));
    if (index.previousLease !== 0n) leases.detach(index.previousLease, key);
    if (this.isListening) this.changes.addDelete(record, index.previousRecord);
  }

  /** Makes the changes visible. Returns their revision, or 0 if there were none. */
  end(): number {
    // Ending twice would make a revision without records, which a start rejects as damage.
    assert(this.state.isWriting, "a write ends once");
    this.state.isWriting = false;
    this.state.leases.endWrite?.();
    if (this.changed === 0) return 0;
    const revision = ++this.state.currentRevision;
    this.state.index.records.keepWithinBound();
    if (this.isListening) this.state.listener?.onChange(revision, this.changes);
    return revision;
  }
}

const PUT = 0;
const CREATE = 1;
const DELETE = 2;

/**
 * The changes of the write in progress, packed, for the change listener. Only filled if there is
 * one.
 */
export class ChangeList implements Changes {
  length = 0;
  private revision = 0;
  private references = new Float64Array(16);
  private previous = new Float64Array(16);
  private kinds = new Uint8Array(16);

  constructor(private readonly arena: Arena) {}

  begin(revision: number): void {
    this.revision = revision;
    this.length = 0;
  }

  /** `previous`: the key-value before. 0: there was none, or it is not in memory. */
  addPut(record: number, isCreate: boolean, previous: number): void {
    this.add(record, isCreate ? CREATE : PUT, previous);
  }

  /** `record` holds the key. */
  addDelete(record: number, previous: number): void {
    this.add(record, DELETE, previous);
  }

  isDelete(index: number): boolean {
    return this.kinds[index] === DELETE;
  }

  isCreate(index: number): boolean {
    return this.kinds[index] === CREATE;
  }

  key(index: number): Uint8Array {
    return recordKey(this.arena, this.references[index] as number);
  }

  keyValue(index: number): Uint8Array {
    if (this.isDelete(index)) return deletedKeyValue(this.key(index), this.revision);
    return this.arena.view(this.references[index] as number);
  }

  previousKeyValue(index: number): Uint8Array | undefined {
    const previous = this.previous[index] as number;
    return previous === 0 ? undefined : this.arena.view(previous);
  }

  private add(record: number, kind: number, previous: number): void {
    if (this.length === this.kinds.length) {
      const references = new Float64Array(this.length * 2);
      references.set(this.references);
      this.references = references;
      const before = new Float64Array(this.length * 2);
      before.set(this.previous);
      this.previous = before;
      const kinds = new Uint8Array(this.length * 2);
      kinds.set(this.kinds);
      this.kinds = kinds;
    }
    this.references[this.length] = record;
    this.previous[this.length] = previous;
    this.kinds[this.length] = kind;
    this.length++;
  }
}
