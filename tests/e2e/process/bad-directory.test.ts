/**
 * Directories that cannot be served: the server prints one clear line, exits with a code other than
 * 0, and leaves the directory unchanged.
 */
import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Member, mustRun, ours, upstream, withoutUpstream } from "@etcd-ts/harness";
import { contentOf } from "./directory-content.ts";

describe("an unusable data directory", { skip: withoutUpstream("etcd", "etcdctl") }, () => {
  let member: Member;
  let kept: string;

  before(async () => {
    member = await Member.create({ program: upstream("etcd"), flags: ["--snapshot-count=10"] });
    await member.start();
    for (let i = 0; i < 40; i++) await etcdctl("put", `k${i % 7}`, `v${i}`);
    await member.stop();
    kept = `${member.dataDir}.kept`;
    cpSync(member.dataDir, kept, { recursive: true });
  });
  after(() => member.dispose());

  const etcdctl = (...args: string[]) =>
    mustRun(upstream("etcdctl"), [`--endpoints=${member.clientUrl}`, ...args]);

  /** Starts this server on a copy that `spoil` has damaged. It must refuse to start. */
  async function assertRejected(spoil: () => void, line: RegExp): Promise<void> {
    rmSync(member.dataDir, { recursive: true });
    cpSync(kept, member.dataDir, { recursive: true });
    spoil();
    const found = contentOf(member.dataDir);
    await assert.rejects(member.start(ours("etcd")), /ended without logging/).finally(() => member.end());
    const { code } = await member.ended();
    assert.equal(code, 1);
    const fatal = member.log.split("\n").filter((text) => text.includes('"level":"fatal"'));
    assert.equal(fatal.length, 1, member.log);
    assert.match(fatal[0]!, line);
    assert.doesNotMatch(member.log, /^ {4}at /m, "no stack trace");
    assert.deepEqual(contentOf(member.dataDir), found);
  }

  const file = (...names: string[]) => join(member.dataDir, "member", ...names);
  const segment = () => file("wal", readdirSync(file("wal")).filter((name) => name.endsWith(".wal"))[0]!);

  test("a data directory without its database is rejected", () =>
    assertRejected(() => rmSync(file("snap", "db")), /failed to find database snapshot file/));

  test("a data directory without its WAL is rejected", () =>
    assertRejected(() => rmSync(file("wal"), { recursive: true }), /there is no log in/));

  test("a truncated database is rejected at startup", () =>
    assertRejected(() => truncateSync(file("snap", "db"), 20_000), /snap\/db is cut off: 20000 bytes/));

  test("a file that is not a database is rejected at startup", () =>
    assertRejected(
      () => writeFileSync(file("snap", "db"), "x".repeat(50_000)),
      /snap\/db is not a database/,
    ));

  test("an empty database file is rejected at startup", () =>
    assertRejected(() => truncateSync(file("snap", "db"), 0), /snap\/db is not a database/));

  test("a WAL with a flipped byte is rejected at startup", () =>
    assertRejected(() => flip(segment(), 90), /\.wal, offset 80: /));

  test("an empty WAL segment is rejected at startup", () =>
    assertRejected(() => truncateSync(segment(), 0), /member\/wal: no metadata record/));

  test("the database of another cluster is rejected at startup", async () => {
    const other = await Member.create({ program: upstream("etcd") });
    try {
      await other.start();
      for (let i = 0; i < 60; i++)
        await mustRun(upstream("etcdctl"), [`--endpoints=${other.clientUrl}`, "put", `k${i}`, "x"]);
      await other.stop();
      const database = join(other.dataDir, "member", "snap", "db");
      await assertRejected(
        () => cpSync(database, file("snap", "db")),
        /do not belong together|another member's/,
      );
    } finally {
      await other.dispose();
    }
  });
});

test("startup fails if the data directory cannot be created", {
  skip: !existsSync("/proc/self") && "there is no /proc",
}, async () => {
  const member = await Member.create({ program: ours("etcd"), flags: ["--data-dir=/proc/x"] });
  try {
    member.launch();
    assert.deepEqual(await member.ended(), { code: 1, signal: null });
    assert.match(member.log, /"level":"fatal".*\/proc\/x.*no such file or directory/);
  } finally {
    await member.dispose();
  }
});

function flip(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes[at]! ^= 1;
  writeFileSync(path, bytes);
}
