/** Everything that an index contains, as plain values. Tests compare two indexes with it. */

import { keyString } from "@etcd-ts/base";
import { KeyCursor } from "./key-cursor.ts";
import type { KeyIndex } from "./key-index.ts";
import { LIVE } from "./key-slots.ts";
import { slotOf } from "./tree-nodes.ts";

/** All that can be read from an index, except values. */
export function contentsOf(index: KeyIndex): unknown {
  const keys: unknown[] = [];
  const cursor = new KeyCursor(index.tree);
  cursor.seek(new Uint8Array(0), undefined, false);
  do {
    for (; cursor.entry < cursor.end; cursor.entry++)
      keys.push(keyContents(index, slotOf(cursor.words[cursor.slots + cursor.entry] as number)));
  } while (cursor.nextLeaf());
  return { keys, generations: generationsOf(index), newest: index.newestRevision, live: index.tree.live };
}

function keyContents(index: KeyIndex, slot: number): unknown {
  const { slots, history } = index;
  const isLive = (slots.flags(slot) & LIVE) !== 0;
  const older: unknown[] = [];
  for (let i = 0; i < history.count(slot); i++) {
    history.read(slot, i);
    const { main, sub, tombstone, create, version } = history;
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

function generationsOf(index: KeyIndex): string[] {
  const { generations } = index;
  const entries: string[] = [];
  for (let position = generations.positionAfter(-1); position < generations.end; position++) {
    const entry = generations.entryAt(position);
    const key = keyString(index.records.key(slotOf(entry)));
    entries.push(`${generations.revisionAt(position)} ${entry < 0 ? "died" : "born"} ${key}`);
  }
  return entries;
}
