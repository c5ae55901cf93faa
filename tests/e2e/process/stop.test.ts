import assert from "node:assert/strict";
import { readdirSync, watch } from "node:fs";
import { dirname } from "node:path";
import { test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";
import { createPutRequest, createTxnRequest, encodeTxnRequest } from "@etcd-ts/proto";
import { dataDirectory } from "@etcd-ts/storage";
import { KvClient } from "../../fixtures/kv-client.ts";

/** Enough keys that an index checkpoint is due and takes some tenths of a second. */
const KEYS = 100_000;
const PUTS_A_TXN = 100;
const WRITERS = 8;
const BEGIN_TIMEOUT_MS = 60_000;

test("a stop in the middle of an index checkpoint ends, and leaves a checkpoint for the next start", async () => {
  const member = await Member.create({ program: ours("etcd"), flags: ["--log-level=debug"] });
  try {
    await member.start();
    const { checkpoint } = dataDirectory(member.dataDir);
    const begun = fileBegun(`${checkpoint}.tmp`);
    await fill(member);
    await begun;
    await member.stop();
    assert.ok(readdirSync(dirname(checkpoint)).every((name) => !name.endsWith(".tmp")));
    await member.start();
    assert.match(member.log, /restored the index from its checkpoint/);
    const client = new KvClient(member.clientUrl);
    assert.equal((await client.range("key/"))?.keyValues.length, KEYS);
    client.close();
  } finally {
    await member.dispose();
  }
});

async function fill(member: Member): Promise<void> {
  const client = new KvClient(member.clientUrl);
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < KEYS) {
      const first = next;
      next += PUTS_A_TXN;
      assert.ok(await client.call("/etcdserverpb.KV/Txn", putsFrom(first)));
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  client.close();
}

function putsFrom(first: number): Uint8Array {
  const success = Array.from({ length: PUTS_A_TXN }, (_, i) => ({
    case: "requestPut" as const,
    value: createPutRequest({
      key: Buffer.from(`key/${String(first + i).padStart(6, "0")}`),
      value: Buffer.from("v"),
    }),
  }));
  return encodeTxnRequest(createTxnRequest({ success }));
}

/** Resolves when the file is created. It may be deleted again soon. */
function fileBegun(path: string): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const end = (settle: () => void) => {
      watcher.close();
      clearTimeout(limit);
      settle();
    };
    const watcher = watch(dirname(path), (_event, name) => {
      if (name !== null && path.endsWith(`/${name}`)) end(resolve);
    });
    const limit = setTimeout(() => end(() => reject(new Error(`${path} was not made`))), BEGIN_TIMEOUT_MS);
  });
}
