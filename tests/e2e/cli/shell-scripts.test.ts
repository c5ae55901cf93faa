/** The programs must behave in shell scripts like any other program. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { Member, mustRun, ours } from "@etcd-ts/harness";

let member: Member;

before(async () => {
  member = await Member.create({ program: ours("etcd") });
  await member.start();
});
after(() => member.dispose());

function script(text: string): Promise<string> {
  const env = { ETCDCTL: ours("etcdctl"), ETCDCTL_ENDPOINTS: member.clientUrl };
  return mustRun("sh", ["-c", text], { env });
}

test("a command under a lock does not read the input of the loop around it", async () => {
  const loop = `printf 'a\\nb\\n' | while read key; do $ETCDCTL lock name -- cat; echo $key; done`;
  assert.equal(await script(loop), "a\nb\n");
});

test("a program in the background keeps to its own pipes and to the signals of its caller", async () => {
  const lines = await script(`trap '' HUP
    printed=$(mktemp)
    ( $ETCDCTL lock background &
      until grep -q background/ $printed; do :; done
      grep flags: /proc/self/fdinfo/1
      kill -HUP $!; kill $!; wait $!; echo $?
      $ETCDCTL lock name -- grep SigIgn: /proc/self/status
    ) | tee $printed | grep -v '^background/\\|^$'
    rm $printed`);
  assert.match(lines, /^flags:\t01\n0\nSigIgn:\t0+1\n$/);
});

test("the server has its own process name, not Node's", () => {
  assert.equal(readFileSync(`/proc/${member.pid}/comm`, "utf8"), "etcd\n");
  assert.match(readFileSync(`/proc/${member.pid}/cmdline`, "utf8"), /^etcd --name=m1 /);
});

test("arguments that are not UTF-8 are stored byte for byte", async () => {
  const bytes = await script(`key=$(printf 'k\\377')
    $ETCDCTL put "$key" "$(printf '\\304\\343 \\357\\277\\275')"
    $ETCDCTL get "$key" --hex`);
  assert.equal(bytes, "OK\n\\x6b\\xff\n\\xc4\\xe3\\x20\\xef\\xbf\\xbd\n");
});
