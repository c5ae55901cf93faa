/**
 * Linux before 3.15 has no open-file-description locks, and answers their commands with EINVAL.
 * Upstream then locks its WAL with `flock(2)`. A seccomp filter gives that answer here.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours, runCommand, upstream, withoutUpstream } from "@etcd-ts/harness";

const [F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW] = [36, 37, 38];
/** Runs a command in which `fcntl` fails for a range of commands. */
const FILTER = `
import ctypes, errno, os, platform, struct, sys
first, last, *command = sys.argv[1:]
LOAD, EQUAL, AT_LEAST, ABOVE, RETURN = 0x20, 0x15, 0x35, 0x25, 0x06
FCNTL = {"x86_64": 72, "aarch64": 25}[platform.machine()]
NUMBER, SECOND_ARGUMENT, FAIL, ALLOW = 0, 24, 0x50000, 0x7FFF0000
rules = [(LOAD, 0, 0, NUMBER), (EQUAL, 0, 4, FCNTL), (LOAD, 0, 0, SECOND_ARGUMENT), (AT_LEAST, 0, 2, int(first)),
         (ABOVE, 1, 0, int(last)), (RETURN, 0, 0, FAIL | errno.EINVAL), (RETURN, 0, 0, ALLOW)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
program = struct.pack("HP", len(rules), ctypes.addressof(code))
prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
SET_NO_NEW_PRIVS, SET_SECCOMP, MODE_FILTER = 38, 22, 2
assert prctl(SET_NO_NEW_PRIVS, word(1), word(0), word(0), word(0)) == 0
assert prctl(SET_SECCOMP, word(MODE_FILTER), program) == 0
os.execv(command[0], command)
`;
const rejecting = (first: number, last: number) => ["-c", FILTER, `${first}`, `${last}`];
const OLD_KERNEL = rejecting(F_OFD_GETLK, F_OFD_SETLKW);
const withoutFilter =
  (process.platform !== "linux" || spawnSync("python3", ["-V"]).status !== 0) && "needs Linux and python3";

const PROGRAMS = { ours: ours("etcd"), upstream: upstream("etcd") };
const LOCKED = { ours: /another process uses this segment/, upstream: /file already locked/ };

for (const [first, second] of [
  ["ours", "ours"],
  ["ours", "upstream"],
  ["upstream", "ours"],
] as const)
  test(`without open-file-description locks, ${second} cannot open the WAL of ${first}`, {
    skip: withoutFilter || (first !== second && withoutUpstream("etcd")),
  }, async () => {
    const member = await Member.create({ program: PROGRAMS[first], wrapper: ["python3", ...OLD_KERNEL] });
    const other = await Member.create({ program: PROGRAMS[second], flags: [`--data-dir=${member.dataDir}`] });
    try {
      await member.start();
      // Otherwise the lock on the database would stop the second process before it reaches the WAL.
      const database = join(member.dataDir, "member/snap/db");
      renameSync(database, `${database}.held`);
      copyFileSync(`${database}.held`, database);
      const { code, stderr } = await runCommand("python3", [...OLD_KERNEL, PROGRAMS[second], ...other.args]);
      assert.notEqual(code, 0);
      assert.match(stderr, LOCKED[second]);
    } finally {
      await other.dispose();
      await member.dispose();
    }
  });

test("a rejected lock is an error if the kernel has open-file-description locks", {
  skip: withoutFilter,
}, async () => {
  const member = await Member.create({ program: PROGRAMS.ours });
  try {
    const words = [...rejecting(F_OFD_SETLK, F_OFD_SETLKW), PROGRAMS.ours, ...member.args];
    const { code, stderr } = await runCommand("python3", words);
    assert.equal(code, 1);
    assert.match(stderr, /fcntl: EINVAL/);
  } finally {
    await member.dispose();
  }
});
