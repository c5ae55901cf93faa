/**
 * This server reads logs and snapshots of upstream etcd, and upstream reads those of this
 * server. The programs never run at the same time.
 */
import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { upstreamEtcdctl as etcdctl, upstream, withMember, withoutUpstream } from "@etcd-ts/harness";
import {
  dataDirectory,
  decodeV2Store,
  encodeSnapFile,
  encodeV2Store,
  LOG_START,
  listWalSnapshots,
  newestWalSnapshot,
  openWal,
  RealDisk,
  readWal,
  Snapshotter,
  WalBatch,
} from "@etcd-ts/storage";

const disk = new RealDisk();
const skip = withoutUpstream("etcd", "etcdctl");

describe("upstream's WAL", { skip }, () => {
  for (const signal of ["SIGTERM", "SIGKILL"] as const) {
    test(`upstream's WAL is read after ${signal}`, async () => {
      await withMember({ program: upstream("etcd") }, async (member) => {
        await member.start();
        for (let i = 1; i <= 5; i++) await etcdctl(member, "put", `key-${i}`, `value-${i}`);
        await member.stop(signal);
        const { wal } = dataDirectory(member.dataDir);
        const contents = readWal(disk, wal, LOG_START);
        const { entries, hardState, metadata } = contents;
        assert.deepEqual(
          entries.map((entry) => entry.index),
          entries.map((_, i) => i + 1),
        );
        assert.equal(hardState.vote, metadata.nodeId);
        assert.ok(hardState.commit <= entries.length && hardState.term === 2);
        const texts = entries.map((entry) => Buffer.from(entry.data ?? []).toString("latin1"));
        for (let i = 1; i <= 5; i++) {
          assert.equal(
            texts.filter((text) => text.includes(`key-${i}`) && text.includes(`value-${i}`)).length,
            1,
          );
        }
        assert.deepEqual(listWalSnapshots(disk, wal), [{ index: 0, term: 0, confState: undefined }]);
      });
    });
  }

  test("upstream's WAL is continued by this server across a segment cut, and then by upstream again", async () => {
    await withMember({ program: upstream("etcd") }, async (member) => {
      await member.start();
      await etcdctl(member, "put", "before", "1");
      await member.stop();
      const { wal: directory } = dataDirectory(member.dataDir);
      const options = { segmentSizeBytes: 512 };
      const { wal, contents } = openWal(disk, directory, LOG_START, options);
      for (let round = 0; round < 2; round++) {
        const batch = new WalBatch();
        // Writes the same entries again. Later records replace earlier ones.
        batch.addEntries(contents.entries);
        batch.addHardState(contents.hardState);
        wal.append(batch.bytes, batch.length);
        wal.flush();
        wal.prepare(false);
      }
      assert.ok(wal.segmentNames().length > 1);
      wal.close();
      await member.start();
      assert.equal(await etcdctl(member, "get", "before"), "before\n1\n");
      await etcdctl(member, "put", "after", "2");
      await member.stop();
      const texts = readWal(disk, directory, LOG_START).entries.map((entry) =>
        Buffer.from(entry.data ?? []).toString("latin1"),
      );
      assert.ok(texts.some((text) => text.includes("after")));
    });
  });
});

describe("snapshots", { skip }, () => {
  for (const version of ["3.7.1", "3.6.14", "3.5.33"]) {
    const program = upstream("etcd", version);
    const missing = !existsSync(program) && `upstream ${version} is not here`;
    test(`snapshots of ${version} are read, and it reads ours`, { skip: missing }, async () => {
      await withMember({ program, flags: ["--snapshot-count=10"] }, async (member) => {
        await member.start();
        for (let i = 1; i <= 40; i++) await etcdctl(member, "put", `key-${i}`, "x");
        await member.stop();
        const paths = dataDirectory(member.dataDir);
        const newest = newestWalSnapshot(disk, paths.wal);
        assert.ok(newest !== undefined && newest.index >= 10);
        const directory = new Snapshotter(disk, paths.snap);
        const found = directory.newest(
          (term, index) => term === newest.term && index === newest.index,
          (error) => assert.fail(error.message),
        );
        assert.ok(found !== undefined);
        const membership = decodeV2Store(found.snapshot.data!);
        const [self] = membership.members;
        assert.deepEqual([self?.peerUrls, self?.isLearner], [[member.peerUrl], false]);
        assert.deepEqual([self?.name, self?.clientUrls], ["m1", [member.clientUrl]]);
        assert.deepEqual(found.snapshot.metadata.confState.voters, [self?.id]);
        const ours = { ...found.snapshot, data: encodeV2Store(membership) };
        writeFileSync(join(paths.snap, found.name), encodeSnapFile(ours));
        await member.start();
        assert.match(
          await etcdctl(member, "member", "list"),
          new RegExp(`${self?.id.toString(16)}, started, m1, `),
        );
        assert.equal(await etcdctl(member, "get", "key-40"), "key-40\nx\n");
        await member.stop();
      });
    });
  }
});
