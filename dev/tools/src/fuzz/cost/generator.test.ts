import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { KVService, type TxnRequest } from "@etcd-ts/proto";
import { type Case, encodeBurst, METHODS } from "./case.ts";
import { Generator, growthsOf } from "./generator.ts";

const bytesOf = (it: Case) => Buffer.from(encodeBurst(it, "protobuf")[0]!, "latin1");

test("the generator creates well-formed requests for every method and every way to grow", () => {
  const generator = new Generator(new SeededRandom(1));
  for (const [path, { request }] of METHODS)
    for (const growth of growthsOf(path)) {
      const it = generator.create(path, "anonymous", growth);
      assert.ok(growth === "burst" ? it.burst > 1 : bytesOf(it).length >= 50_000, `${path} ${growth}`);
      for (const each of [it, generator.mutate(it)]) {
        const small = { ...each, burst: 1, bytesMax: 1000 };
        request.decode(bytesOf(small));
        JSON.parse(encodeBurst(small, "json")[0]!);
      }
    }
});

test("the generator nests a recursive message deeply and widely, in lists of a valid length", () => {
  const { path, request } = KVService.methods.txn;
  const generator = new Generator(new SeededRandom(1));
  const shapes = Array.from({ length: 10 }, () => {
    const shape = { depth: 0, txns: 0, listLength: 0 };
    const visit = ({ success, failure }: TxnRequest, depth: number) => {
      shape.txns++;
      shape.depth = Math.max(shape.depth, depth);
      shape.listLength = Math.max(shape.listLength, success.length, failure.length);
      for (const op of [...success, ...failure]) if (op.case === "requestTxn") visit(op.value, depth + 1);
    };
    const it = generator.amplify(generator.create(path, "anonymous", "nesting"), "nesting", 4);
    visit(request.decode(bytesOf(it)), 1);
    return shape;
  });
  assert.ok(shapes.some(({ depth, txns, listLength }) => depth >= 10 && txns >= 10_000 && listLength <= 128));
});
