/**
 * Values of kilobytes to a megabyte take other paths than small ones: buffers are reused, and a
 * thread computes HashKV from the file. An upstream member of the same cluster is the reference.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { Cluster, eventually, type Member, ours, upstream, withoutUpstream } from "@etcd-ts/harness";
import { decodeKeyValue, KVService, MaintenanceService } from "@etcd-ts/proto";
import { call, post } from "../../fixtures/retrying-calls.ts";
import { ComparedServer } from "./differential-server.ts";
import { requestOf } from "./mixed-apply-requests.ts";

const SIZES = [100, 3000, 3000, 9000, 70_000, 70_000, 1_000_000];
const KEYS = 40;

/** A value begins with the seed of its other bytes, so that any reader can check it. */
function seededValue(seed: number, bytes: number): Buffer {
  const value = createHash("shake128", { outputLength: bytes }).update(String(seed)).digest();
  value.writeUInt32BE(seed);
  return value;
}

test("large values stay intact, and HashKV equals upstream's", {
  skip: withoutUpstream("etcd"),
}, async (t) => {
  const cluster = await Cluster.createIn(t, 2, { program: ours("etcd") });
  const [member, peer] = cluster.members as [Member, Member];
  await Promise.all([member.start(), peer.start(upstream("etcd"))]);
  const client = new ComparedServer(member.clientUrl);
  t.after(() => client.close());
  const random = new SeededRandom(1);
  const { put, range, deleteRange } = KVService.methods;
  const send = ({ path, bytes }: { path: string; bytes: Uint8Array }) =>
    eventually(async () => {
      const { status, message } = await client.send(path, bytes);
      assert.equal(status, "0 ");
      return message;
    });
  const writeAndRead = async () => {
    const anyKey = () => Buffer.from(`key/${random.below(KEYS)}`);
    for (let i = 0; i < 15; i++) {
      const value = seededValue(random.below(2 ** 30), SIZES[random.below(SIZES.length)]!);
      await send(requestOf(put, { key: anyKey(), value }));
      if (i % 8 === 0) await send(requestOf(deleteRange, { key: anyKey() }));
      for (const kv of range.response.decode(await send(requestOf(range, { key: anyKey() }))).kvs) {
        const read = Buffer.from(decodeKeyValue(kv).value);
        assert.ok(read.equals(seededValue(read.readUInt32BE(), read.length)), "a value is as it was written");
      }
    }
  };

  for (let round = 0; round < 3; round++) {
    await Promise.all(Array.from({ length: 6 }, writeAndRead));
    const revision = Number((await call(member, "kv/range", { key: btoa("k") })).header.revision);
    await call(peer, "kv/range", { key: btoa("k") });
    const { status } = MaintenanceService.methods;
    assert.ok(status.response.decode(await send(requestOf(status, {}))).dbSizeInUse > 4 * 1024 * 1024);
    for (const behind of [0, 7, 30]) {
      const [actual, expected] = await Promise.all(
        [member, peer].map(async (each) => {
          const response = await call(each, "maintenance/hashkv", { revision: revision - behind });
          return [response.hash, response.compact_revision];
        }),
      );
      assert.deepEqual(actual, expected, `round ${round}, revision ${revision - behind}`);
    }
    // Much history remains, which later writes supersede.
    await eventually(async () => {
      const response = await post(member, "kv/compaction", { revision: revision - 40, physical: true });
      assert.ok(response.ok || /has been compacted/.test(await response.text()));
    });
  }
});

test("the hash of a compaction in a database above 32 MiB equals upstream's, until the next compaction", {
  skip: withoutUpstream("etcd"),
}, async (t) => {
  const cluster = await Cluster.createIn(t, 2, { program: ours("etcd") });
  const [member, peer] = cluster.members as [Member, Member];
  await Promise.all([member.start(), peer.start(upstream("etcd"))]);
  const put = async (key: number, bytes: number) => {
    const value = seededValue(key, bytes).toString("base64");
    return Number((await call(member, "kv/put", { key: btoa(`key/${key}`), value })).header.revision);
  };
  const compact = async (round: number) => {
    for (let i = 0; i < 5; i++) await put(round + (i % 3), 3000);
    await call(member, "kv/deleterange", { key: btoa(`key/${20 + round}`) });
    const revision = await put(round, 100);
    await call(peer, "kv/compaction", { revision, physical: true });
    await eventually(() =>
      assert.match(member.log, new RegExp(`finished scheduled compaction.*:${revision},`)),
    );
    return revision;
  };
  const hashOf = async (each: Member, revision: number) => {
    const { hash, compact_revision } = await call(each, "maintenance/hashkv", { revision });
    return { hash, compact_revision };
  };
  for (let key = 0; key < 50; key++) await put(key, 1_000_000);

  const first = await compact(0);
  assert.doesNotMatch(member.log, /storing new hash/);
  assert.deepEqual(await hashOf(member, first), await hashOf(peer, first));
  const unasked = await compact(1);
  const last = await compact(2);
  for (const revision of [first, last])
    assert.deepEqual(await hashOf(member, revision), await hashOf(peer, revision));
  const lost = await post(member, "maintenance/hashkv", { revision: unasked });
  assert.match(await lost.text(), /required revision has been compacted/);
});
