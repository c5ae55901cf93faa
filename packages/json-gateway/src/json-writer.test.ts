import assert from "node:assert/strict";
import { test } from "node:test";
import { ByteBudget, FROZEN_CLOCK, StepRunner } from "@etcd-ts/base";
import type { Status } from "@etcd-ts/proto";
import { createKeyValue, encodeKeyValue } from "@etcd-ts/proto";
import { JsonPrinter } from "./json-printer.ts";
import { type JsonTarget, JsonWriter } from "./json-writer.ts";
import { STEPS_PER_TURN } from "./limits.ts";
import { messagePlan } from "./message-plan.ts";

const plan = messagePlan("mvccpb.KeyValue");

/** A client that reads chunks only when the test says so. */
class SlowClient implements JsonTarget {
  readonly account = new ByteBudget(1e9).open(() => {});
  readonly chunks: string[] = [];
  ended: Status | undefined;
  takes = true;
  onChunk = () => {};

  write(chunk: string): boolean {
    this.chunks.push(chunk);
    this.onChunk();
    return this.takes;
  }

  end(status: Status): void {
    this.ended = status;
  }

  onCapacity(): void {}
}

function bench(chunkCharacters: number) {
  const client = new SlowClient();
  const parts = {
    scheduler: new StepRunner({ stepsPerTurn: STEPS_PER_TURN, clock: FROZEN_CLOCK }),
    faults: { onUnexpected() {} },
  };
  const writer = new JsonWriter(client, parts, chunkCharacters);
  const add = (value: Uint8Array) => writer.add(printerOf(encodeKeyValue(createKeyValue({ value }))));
  return { client, writer, add };
}

function printerOf(message: Uint8Array): JsonPrinter {
  return new JsonPrinter({ plan, textMode: false, htmlSafe: false, before: "", after: "" }, [message]);
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

test("a short response is sent at once, a long one over several turns", async () => {
  const { client, writer, add } = bench(0);
  add(Buffer.from("a"));
  assert.deepEqual(client.chunks, ['{"value":"YQ=="}']);
  add(Buffer.alloc(2_000_000));
  writer.end();
  assert.equal(client.chunks.length, 2);
  let turns = 0;
  for (; client.ended === undefined; turns++) await nextTurn();
  assert.ok(turns >= 4 && client.chunks.length > 30);
  assert.equal(JSON.parse(client.chunks.slice(1).join("")).value.length, Math.ceil(2_000_000 / 3) * 4);
});

test("a client that reads each chunk at once gets a long response over several turns, too", async () => {
  const { client, writer, add } = bench(0);
  client.takes = false;
  client.onChunk = () => process.nextTick(() => writer.onDrain());
  add(Buffer.alloc(2_000_000));
  writer.end();
  let turns = 0;
  for (; client.ended === undefined; turns++) await nextTurn();
  assert.ok(turns >= 4);
});

test("queued responses stay unconverted while the client does not read", async () => {
  const { client, writer, add } = bench(1e9);
  client.takes = false;
  add(Buffer.from("a"));
  for (let i = 0; i < 10; i++) add(Buffer.alloc(100_000));
  writer.end();
  await nextTurn();
  assert.equal(client.chunks.length, 1);
  assert.ok(client.account.heldBytes > 1_000_000 && client.account.heldBytes < 1_001_000);
  client.takes = true;
  writer.onDrain();
  while (client.ended === undefined) await nextTurn();
  assert.equal(client.chunks.length, 11);
  assert.equal(client.account.heldBytes, 0);
});

test("an unprintable response fails only its writer", () => {
  const { client, writer } = bench(0);
  writer.add(printerOf(Buffer.from([0x0d, 1, 2, 3, 4])));
  assert.deepEqual([client.ended?.code, client.chunks], [13, []]);
});
