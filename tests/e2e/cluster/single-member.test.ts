import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { Member, mustRun, ours, upstream, withoutUpstream } from "@etcd-ts/harness";

describe("one member", { skip: withoutUpstream("etcd", "etcdctl") }, () => {
  let member: Member;
  const etcdctl = (...args: string[]) =>
    mustRun(upstream("etcdctl"), [`--endpoints=${member.clientUrl}`, ...args]);

  before(async () => {
    member = await Member.create({ program: ours("etcd") });
    await member.start();
  });
  after(() => member.dispose());

  test("serves upstream's etcdctl", async () => {
    assert.equal(await etcdctl("put", "greeting", "hello"), "OK\n");
    assert.equal(await etcdctl("get", "greeting"), "greeting\nhello\n");
    assert.equal(await etcdctl("del", "greeting"), "1\n");
    assert.equal(await etcdctl("get", "greeting"), "");
  });

  test("keeps what it acknowledged over SIGKILL", async () => {
    await etcdctl("put", "kept", "1");
    await member.stop("SIGKILL");
    await member.start();
    assert.equal(await etcdctl("get", "kept"), "kept\n1\n");
  });

  test("ends by the signal that it was sent", async () => {
    assert.deepEqual(await member.stop("SIGTERM"), { code: null, signal: "SIGTERM" });
    await member.start();
  });

  test("leaves a directory on which upstream starts", async () => {
    await etcdctl("put", "migrated", "yes");
    await member.stop();
    await member.start(upstream("etcd"));
    assert.equal(await etcdctl("get", "migrated"), "migrated\nyes\n");
    await member.stop();
    await member.start();
    assert.equal(await etcdctl("get", "migrated"), "migrated\nyes\n");
  });
});
