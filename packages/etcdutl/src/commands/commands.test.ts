/** Runs the commands on real files. Upstream's etcdutl, if installed, must report the same. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { utf8Bytes, utf8String } from "@etcd-ts/base";
import { runProgram } from "@etcd-ts/command-line";
import { upstream, withoutUpstream } from "@etcd-ts/harness";
import { createKeyValue, encodeKeyValue } from "@etcd-ts/proto";
import { BUCKETS, Committer, encodeRecordKey, OperationPacker, RealDisk, readWal } from "@etcd-ts/storage";
import { ROOT } from "./root.ts";

const upstreamProgram = upstream("etcdutl");
const directory = mkdtempSync(join(tmpdir(), "etcdutl-"));
const home = process.cwd();
process.chdir(directory);
after(() => {
  process.chdir(home);
  rmSync(directory, { recursive: true });
});

interface Ran {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

/** Runs the program in this process and records its output. */
async function run(...words: string[]): Promise<Ran> {
  const texts = { stdout: "", stderr: "" };
  const real = { stdout: process.stdout.write, stderr: process.stderr.write };
  for (const stream of ["stdout", "stderr"] as const) {
    process[stream].write = (chunk: string | Uint8Array) => {
      texts[stream] += String(chunk);
      return true;
    };
  }
  try {
    const terminal = { out: process.stdout.write, error: process.stderr.write, isPerson: false };
    const code = await runProgram(ROOT, words, terminal);
    return { code, out: texts.stdout, error: texts.stderr };
  } finally {
    process.stdout.write = real.stdout;
    process.stderr.write = real.stderr;
  }
}

function upstreamOutput(...words: string[]): string {
  return spawnSync(upstreamProgram, words, { cwd: directory, encoding: "utf8" }).stdout;
}

/**
 * Writes three keys, one of them overwritten and one deleted, and a member of an old cluster. With
 * `compactedAt` the keys are marked as compacted at that revision.
 */
function writeDatabase(path: string, compactedAt?: number, add?: (packer: OperationPacker) => void): void {
  const committer = Committer.open(new RealDisk(), path, { sync: false })!;
  const packer = new OperationPacker();
  const put = (main: number, key: string, value: string) => {
    const kv = {
      key: utf8Bytes(key),
      value: utf8Bytes(value),
      createRevision: main,
      modRevision: main,
      version: 1,
      lease: 0n,
    };
    packer.put(BUCKETS.indexOf("key"), encodeRecordKey(main, 0, false), encodeKeyValue(kv));
  };
  put(2, "a", "1");
  put(3, "b", "2");
  put(4, "a", "3");
  addTombstone(packer, 5, "b");
  const meta = (name: string, value: Uint8Array) =>
    packer.put(BUCKETS.indexOf("meta"), utf8Bytes(name), value);
  meta("storageVersion", utf8Bytes("3.7.0"));
  meta("term", Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 5));
  meta("confState", utf8Bytes('{"voters":[1],"auto_leave":false}'));
  if (compactedAt !== undefined) meta("finishedCompactRev", encodeRecordKey(compactedAt, 0, false));
  packer.put(BUCKETS.indexOf("members"), utf8Bytes("1"), utf8Bytes('{"id":1,"peerURLs":["http://x:1"]}'));
  add?.(packer);
  committer.database.apply(packer.finish());
  committer.database.commit({ readers: [] });
  committer.close();
}

function addTombstone(packer: OperationPacker, main: number, key: string): void {
  const value = encodeKeyValue(createKeyValue({ key: utf8Bytes(key) }));
  packer.put(BUCKETS.indexOf("key"), encodeRecordKey(main, 0, true), value);
}

before(() => {
  writeDatabase(join(directory, "emptied-early.db"), 4, (packer) => addTombstone(packer, 6, "a"));
  writeDatabase(join(directory, "emptied.db"), 4, (packer) => {
    addTombstone(packer, 6, "a");
    packer.delete(BUCKETS.indexOf("key"), encodeRecordKey(2, 0, false));
  });
  writeDatabase(join(directory, "s.db"));
  writeDatabase(join(directory, "compacted.db"), 4);
});

describe("commands on files", () => {
  it("status describes a snapshot file, and rejects other files", async () => {
    const { code, out } = await run("snapshot", "status", "s.db", "-w", "json");
    assert.equal(code, 0);
    const status = JSON.parse(out) as Record<string, unknown>;
    assert.deepEqual(
      { ...status, hash: 0, totalSize: 0 },
      { hash: 0, revision: 5, totalKey: 1, totalSize: 0, version: "3.7.0" },
    );
    writeFileSync(join(directory, "text.db"), "hello");
    assert.deepEqual(await run("snapshot", "status", "text.db"), {
      code: 1,
      out: "",
      error: "Error: invalid database\n",
    });
    const missing = await run("snapshot", "status", "missing.db");
    assert.deepEqual(missing, {
      code: 1,
      out: "",
      error: "Error: stat missing.db: no such file or directory\n",
    });
    copyFileSync(join(directory, "s.db"), join(directory, "short.db"));
    truncateSync(join(directory, "short.db"), 8192);
    assert.match((await run("snapshot", "status", "short.db")).error, /short\.db is cut off: 8192 bytes/);
  });

  it("hashkv hashes up to a revision and leaves the file as it is", async () => {
    const bytes = readFileSync(join(directory, "compacted.db"));
    assert.match((await run("hashkv", "compacted.db")).out, /^\d+, 5, 4\n$/);
    assert.equal(
      (await run("hashkv", "compacted.db", "--rev", "3")).error,
      "Error: mvcc: required revision has been compacted\n",
    );
    assert.equal(
      (await run("hashkv", "s.db", "--rev", "6")).error,
      "Error: mvcc: required revision is a future revision\n",
    );
    assert.equal((await run("hashkv", "s.db", "--rev=-1")).out, "1084519789, -1, -1\n");
    assert.ok(bytes.equals(readFileSync(join(directory, "compacted.db"))));
  });

  it("hashkv without live keys does not depend on the progress of a compaction", async () => {
    assert.equal((await run("hashkv", "emptied-early.db")).out, (await run("hashkv", "emptied.db")).out);
  });

  it("a restore creates a member of a new cluster, and a failed one leaves no files", async () => {
    assert.match(
      (await run("snapshot", "restore", "s.db", "--data-dir", "r")).error,
      /snapshot missing hash/,
    );
    assert.ok(!existsSync(join(directory, "r/member")));
    const cluster = ["--name", "n", "--initial-cluster", "n=http://127.0.0.1:7,o=http://127.0.0.1:8"];
    const flags = [...cluster, "--initial-advertise-peer-urls", "http://127.0.0.1:7", "--skip-hash-check"];
    const bump = ["--bump-revision", "1000", "--mark-compacted"];
    assert.equal((await run("snapshot", "restore", "s.db", "--data-dir", "r", ...flags, ...bump)).code, 0);
    const { entries, hardState } = readWal(new RealDisk(), join(directory, "r/member/wal"), {
      index: 0,
      term: 0,
    });
    assert.equal(entries.length, 2);
    assert.equal(hardState.commit, 2);
    const committer = Committer.open(new RealDisk(), join(directory, "r/member/snap/db"), { sync: false })!;
    const members = committer.opened.small.filter(({ bucket }) => bucket === "members");
    assert.deepEqual(
      members.map(({ value }) => (JSON.parse(utf8String(value)) as { name: string }).name).sort(),
      ["n", "o"],
    );
    assert.deepEqual([committer.opened.consistentIndex, committer.opened.term], [2, 1]);
    committer.close();
    assert.match((await run("hashkv", "r/member/snap/db")).out, /^\d+, 1005, 1005\n$/);
    assert.match(
      (await run("snapshot", "restore", "s.db", "--data-dir", "r")).error,
      /data-dir "r" not empty/,
    );
  });

  it("a locked file is a clear error after --timeout", async () => {
    const committer = Committer.open(new RealDisk(), join(directory, "r/member/snap/db"), { sync: false })!;
    const status = await run("snapshot", "status", "r/member/snap/db", "--timeout=1ms");
    assert.equal(status.code, 1);
    assert.match(status.error, /is in use/);
    const defrag = await run("defrag", "--data-dir", "r", "--timeout=1ms");
    assert.equal(defrag.code, 1);
    assert.match(defrag.error, /^Error: .*is in use/);
    committer.close();
  });

  it("defrag preserves the data, and migrate changes one version at a time", async () => {
    const before = (await run("hashkv", "r/member/snap/db")).out;
    assert.equal((await run("defrag", "--data-dir", "r")).code, 0);
    assert.equal((await run("hashkv", "r/member/snap/db")).out, before);
    const migrated = await run("migrate", "--data-dir", "r", "--target-version", "3.5");
    assert.equal(migrated.code, 0);
    assert.equal(migrated.error.match(/updated storage version/g)?.length, 2);
    assert.match((await run("snapshot", "status", "r/member/snap/db")).out, /, \n$/);
    assert.equal((await run("migrate", "--data-dir", "r", "--target-version", "3.8")).code, 1);
    assert.equal((await run("migrate", "--data-dir", "r", "--target-version", "3.4")).code, 128);
  });

  it("completion names the commands that can follow", async () => {
    assert.match((await run("completion", "fish")).out, /__complete /);
    assert.equal((await run("__completeNoDesc", "snapshot", "r")).out, "restore\n:4\n");
  });
});

describe("compared with upstream's etcdutl", { skip: withoutUpstream("etcdutl") }, () => {
  it("upstream's etcdutl reports the same status and hashes for our files", async () => {
    for (const name of ["s.db", "compacted.db"]) {
      assert.equal((await run("snapshot", "status", name)).out, upstreamOutput("snapshot", "status", name));
      for (const revision of [0, 4, 5]) {
        const copy = join(directory, "copy.db");
        copyFileSync(join(directory, name), copy);
        const words = ["hashkv", "copy.db", "--rev", String(revision)];
        assert.equal((await run(...words)).out, upstreamOutput(...words), `${name} at ${revision}`);
      }
    }
  });

  it("upstream's etcdutl reports the same hash without live keys, and after each of three restores", async () => {
    for (const name of ["s.db", "emptied.db"]) {
      let path = name;
      for (let restores = 0; restores <= 3; restores++) {
        copyFileSync(path, "copy.db");
        assert.equal((await run("hashkv", path)).out, upstreamOutput("hashkv", "copy.db"), path);
        const target = `${name}-${restores}`;
        const bump = ["--skip-hash-check", "--bump-revision=1000", "--mark-compacted"];
        if (restores < 3) await run("snapshot", "restore", path, ...bump, "--data-dir", target);
        path = `${target}/member/snap/db`;
      }
    }
  });

  it("both etcdutl programs restore the same data", async () => {
    const words = [
      "snapshot",
      "restore",
      "s.db",
      "--skip-hash-check",
      "--bump-revision",
      "50",
      "--mark-compacted",
    ];
    assert.equal((await run(...words, "--data-dir", "ours")).code, 0);
    upstreamOutput(...words, "--data-dir", "theirs");
    const status = (dir: string) =>
      upstreamOutput("snapshot", "status", `${dir}/member/snap/db`, "-w", "json");
    const { hash, revision } = JSON.parse(status("ours")) as { hash: number; revision: number };
    const theirs = JSON.parse(status("theirs")) as { hash: number; revision: number };
    assert.deepEqual([hash, revision], [theirs.hash, theirs.revision]);
    assert.ok(
      statSync(join(directory, "ours/member/wal/0000000000000000-0000000000000000.wal")).size >= 64_000_000,
    );
  });
});
