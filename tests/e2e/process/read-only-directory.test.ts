/**
 * A directory in which some files are read-only: the server prints one clear line that names the
 * file, and changes nothing. If root runs the test, the server runs as another user.
 */
import assert from "node:assert/strict";
import { chmodSync, chownSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";
import { contentOf } from "./directory-content.ts";

const NOBODY = 65_534;
const uid = process.getuid?.() === 0 ? NOBODY : undefined;

describe("a read-only data directory", () => {
  let member: Member;

  before(async () => {
    member = await Member.create({ program: ours("etcd"), ...(uid === undefined ? {} : { uid }) });
    if (uid !== undefined) chownSync(join(member.dataDir, ".."), uid, uid);
    await member.start();
    await member.stop();
  });
  after(() => member.dispose());

  for (const part of ["", "member", "member/snap", "member/wal", "member/snap/db", "member/wal/*.wal"]) {
    test(`startup fails if ${part || "the data directory"} is read-only`, async () => {
      const path = part.endsWith("*.wal") ? segmentOf(member.dataDir) : join(member.dataDir, part);
      const { mode } = statSync(path);
      chmodSync(path, mode & 0o555);
      const found = contentOf(member.dataDir);
      member.launch();
      const { code } = await member.ended();
      chmodSync(path, mode);
      assert.equal(code, 1);
      const fatal = member.log.split("\n").filter((text) => text.includes('"level":"fatal"'));
      assert.equal(fatal.length, 1, member.log);
      assert.match(fatal[0]!, /permission denied/);
      assert.ok(fatal[0]!.includes(path), fatal[0]);
      assert.doesNotMatch(member.log, /^ {4}at /m, "no stack trace");
      assert.deepEqual(contentOf(member.dataDir), found);
    });
  }

  test("a member starts when nothing is read-only", async () => {
    await member.start();
    await member.stop();
  });
});

function segmentOf(dataDir: string): string {
  const wal = join(dataDir, "member", "wal");
  return join(wal, readdirSync(wal).find((name) => name.endsWith(".wal"))!);
}
