/** Everything that an index contains, as plain values. Tests compare two indexes with it. */

import { keyString } from "@etcd-ts/base";
import { KeyCursor } from "./key-cursor.ts";
import type { KeyIndex } from "./key-index.ts";
import { LIVE } from "./key-slots.ts";
import { slotOf } from "./tree-nodes.ts";

/** All that can be read from an index, except values and what `pendingCompaction` will remove. */
export function contentsOf(index: KeyIndex, pendingCompaction = 0): unknown {
  const keys: unknown[] = [];
  const cursor = new KeyCursor(index.tree);
  cursor.seek(new Uint8Array(0), undefined, false);
  do {
    for (; cursor.entry < cursor.end; cursor.entry++) {
      const slot = slotOf(cursor.words[cursor.slots + cursor.entry] as number);
      const isLive = (index.slots.flags(slot) & LIVE) !== 0;
      if (isLive || index.slots.mod(slot) > pendingCompaction)
        keys.push(keyContents(index, slot, pendingCompaction));
    }
  } while (cursor.nextLeaf());
  const generations = generationsOf(index, pendingCompaction);
  return { keys, generations, newest: index.newestRevision, live: index.tree.live };
}

function keyContents(index: KeyIndex, slot: number, pendingCompaction: number): unknown {
  const { slots, history } = index;
  const isLive = (slots.flags(slot) & LIVE) !== 0;
  const older: unknown[] = [];
  for (let i = 0; i < history.count(slot); i++) {
    history.read(slot, i);
    const { main, sub, tombstone, create, version } = history;
    if (main <= pendingCompaction) older.length = 0;
    if (main <= pendingCompaction && (tombstone || slots.mod(slot) <= pendingCompaction)) continue;
    older.push(tombstone ? [main, sub, "deleted"] : [main, sub, create, version]);
  }
  const newest = [slots.mod(slot), slots.sub(slot)];
  if (isLive) newest.push(slots.create(slot), slots.version(slot));
  return {
    key: keyString(index.records.key(slot)),
    newest,
    isLive,
    lease: isLive ? index.records.lease(slot) : 0n,
    older,
  };
}

function generationsOf(index: KeyIndex, after: number): string[] {
  const { generations } = index;
  const entries: string[] = [];
  for (let position = generations.positionAfter(after); position < generations.end; position++) {
    const entry = generations.entryAt(position);
    const key = keyString(index.records.key(slotOf(entry)));
    entries.push(`${generations.revisionAt(position)} ${entry < 0 ? "died" : "born"} ${key}`);
  }
  return entries;
}
