/** `etcdctl check` leaves nothing behind, and reports what it does to the server. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Member, mustRun, ours } from "@etcd-ts/harness";

test("check datascale deletes its keys, compacts and defragments", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    const etcdctl = (...words: string[]) =>
      mustRun(ours("etcdctl"), words, { env: { ETCDCTL_ENDPOINTS: member.clientUrl } });
    const lines = (await etcdctl("check", "datascale", "--auto-compact", "--auto-defrag")).split("\n");
    const endpoint = JSON.stringify(member.clientUrl);
    assert.deepEqual(lines.slice(1, 5), [
      "Compacting with revision 10002",
      "Compacted with revision 10002",
      `Defragmenting ${endpoint}`,
      `Defragmented ${endpoint}`,
    ]);
    assert.match(lines[5]!, /^PASS: Approximate system memory used : -?[\d.]+ MB\.$/);
    assert.equal(await etcdctl("get", "", "--prefix", "--keys-only"), "");
  } finally {
    await member.dispose();
  }
});
