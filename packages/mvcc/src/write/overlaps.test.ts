import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createPutRequest,
  createTxnRequest,
  type RequestOp,
  type TxnRequest,
} from "@etcd-ts/proto";
import { hasOverlaps } from "./overlaps.ts";

const KEYS = Array.from({ length: 26 }, (_, i) => String.fromCharCode(97 + i));
const random = new SeededRandom(8);

function randomOps(depth: number): RequestOp[] {
  return Array.from({ length: random.below(5) }, () => {
    const [low, high] = [random.below(KEYS.length), random.below(KEYS.length)];
    const key = utf8Bytes(KEYS[low]!);
    const kind = random.below(depth > 0 ? 8 : 4);
    if (kind > 3) {
      const txn = createTxnRequest({ success: randomOps(depth - 1), failure: randomOps(depth - 1) });
      return { case: "requestTxn", value: txn };
    }
    if (kind > 0) return { case: "requestPut", value: createPutRequest({ key }) };
    const rangeEnd = utf8Bytes(["", "\0", KEYS[high]!][random.below(3)]!);
    return { case: "requestDeleteRange", value: createDeleteRangeRequest({ key, rangeEnd }) };
  });
}

/** The keys that the operations write, each put checked against all before. Undefined: overlaps. */
function written(ops: readonly RequestOp[], before: readonly string[]): string[] | undefined {
  const found: string[] = [];
  for (const { case: kind, value } of ops) {
    if (kind !== "requestDeleteRange") continue;
    const [low, high] = [utf8String(value.key), utf8String(value.rangeEnd)];
    found.push(
      ...KEYS.filter((key) => (high === "" ? key === low : low <= key && (high === "\0" || key < high))),
    );
  }
  for (const op of ops) {
    if (op.case !== "requestTxn") continue;
    const { success, failure }: TxnRequest = op.value;
    const branches = [success, failure].map((branch) => written(branch, [...before, ...found]));
    if (branches.includes(undefined)) return undefined;
    found.push(...(branches.flat() as string[]));
  }
  for (const { case: kind, value } of ops) {
    if (kind !== "requestPut") continue;
    const key = utf8String(value.key);
    if (before.includes(key) || found.includes(key)) return undefined;
    found.push(key);
  }
  return found;
}

test("overlap detection agrees with comparing all pairs of writes", () => {
  const counts = [0, 0];
  for (let round = 0; round < 5000; round++) {
    const ops = randomOps(3);
    const overlaps = written(ops, []) === undefined;
    assert.equal(hasOverlaps(ops), overlaps);
    counts[Number(overlaps)]!++;
  }
  assert.ok(Math.min(...counts) > 500, `${counts}`);
});
