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

  test("a single member serves upstream's etcdctl", async () => {
    assert.equal(await etcdctl("put", "greeting", "hello"), "OK\n");
    assert.equal(await etcdctl("get", "greeting"), "greeting\nhello\n");
    assert.equal(await etcdctl("del", "greeting"), "1\n");
    assert.equal(await etcdctl("get", "greeting"), "");
  });

  test("a single member keeps acknowledged writes across SIGKILL", async () => {
    await etcdctl("put", "kept", "1");
    await member.stop("SIGKILL");
    await member.start();
    assert.equal(await etcdctl("get", "kept"), "kept\n1\n");
  });

  test("a single member exits by the signal that it was sent", async () => {
    assert.deepEqual(await member.stop("SIGTERM"), { code: null, signal: "SIGTERM" });
    await member.start();
  });

  test("upstream starts on a single member's data directory", async () => {
    await etcdctl("put", "migrated", "yes");
    await member.stop();
    await member.start(upstream("etcd"));
    assert.equal(await etcdctl("get", "migrated"), "migrated\nyes\n");
    await member.stop();
    await member.start();
    assert.equal(await etcdctl("get", "migrated"), "migrated\nyes\n");
  });
});
