/**
 * The failpoint build. A member crashes at every failpoint while a client writes, and must have all
 * acknowledged writes after its restart. It runs alone wherever the failpoint allows, because peers
 * would replace what it lost.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { before, type TestContext, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { Cluster, eventually, freePort, type Member, mustRun, ours, ROOT } from "@etcd-ts/harness";
import { call, compact, makeLeader, post, put } from "../../fixtures/retrying-calls.ts";

const PROGRAM = join(ROOT, "dist", "failpoints", "etcd");
const FLAGS = ["--snapshot-count=20", "--snapshot-catchup-entries=5", "--compaction-batch-limit=20"];
/** The guide's table, which must list exactly the failpoints of the build. */
const GUIDE = readFileSync(join(ROOT, "docs", "guides", "failpoints.md"), "utf8");
const NAMES = GUIDE.split(/^## /m)
  .find((section) => section.startsWith("Available"))!
  .match(/(?<=`)\w+(?=`)/g)!;
const NEEDS_SNAPSHOT = /^snapDB|(Save|Apply)Snap$|OpenSnapshot$/;
const needsPeers = (name: string) => NEEDS_SNAPSHOT.test(name) || /Send$|Heartbeat$/.test(name);

before(() =>
  mustRun(process.execPath, [...process.execArgv, join(ROOT, "dev/tools/src/failpoints/main.ts")], {
    cwd: ROOT,
  }),
);

/** Starts a cluster whose first member, `target`, has failpoints. The release ignores `env`. */
async function setUp(t: TestContext, size: number) {
  const env = { GOFAIL_HTTP: `127.0.0.1:${await freePort()}`, GOFAIL_FAILPOINTS: "" };
  const cluster = await Cluster.createIn(t, size, { program: ours("etcd"), flags: FLAGS, env });
  const target = cluster.members[0]!;
  await Promise.all(cluster.members.map((member) => member.start(member === target ? PROGRAM : undefined)));
  async function gofail(method: string, path: string, body: string | null = null): Promise<string> {
    const response = await fetch(`http://${env.GOFAIL_HTTP}/${path}`, {
      method,
      body,
      headers: { connection: "close" },
    });
    return `${response.status} ${await response.text()}`.trim();
  }
  function launchWith(failpoints: string): void {
    env.GOFAIL_FAILPOINTS = failpoints;
    target.launch(PROGRAM);
    env.GOFAIL_FAILPOINTS = "";
  }
  return { cluster, target, gofail, launchWith };
}

/** Writes unique keys, at most 100 per second. */
class Load {
  readonly acknowledged: string[] = [];
  private sent = 0;

  async during(member: Member, work: () => Promise<void>): Promise<void> {
    let isDone = false;
    const write = async () => {
      for (; !isDone; await delay(10)) {
        const key = btoa(`load/${this.sent++}`);
        const response = await post(member, "kv/put", { key, value: key }).catch(() => undefined);
        if (response?.ok) this.acknowledged.push(key);
      }
    };
    await Promise.all([
      write(),
      work().finally(() => {
        isDone = true;
      }),
    ]);
  }

  async waitFor(writes: number): Promise<void> {
    const goal = this.acknowledged.length + writes;
    await eventually(async () => assert.ok(this.acknowledged.length >= goal));
  }

  async verify(member: Member): Promise<void> {
    const { kvs = [] } = await call(member, "kv/range", { key: btoa("load/"), range_end: btoa("load0") });
    const values = new Map(kvs.map(({ key, value }) => [key, value]));
    assert.deepEqual(
      this.acknowledged.filter((key) => values.get(key) !== key),
      [],
    );
  }
}

/** Watches the keys of `Load`, and returns the stream after its first event. */
async function watchLoad(member: Member) {
  const create_request = { key: btoa("load/"), range_end: btoa("load0"), start_revision: 1 };
  const { body } = await post(member, "watch", { create_request });
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  await readUntil(reader, '"events"');
  return reader;
}

async function readUntil(reader: ReadableStreamDefaultReader<string>, wanted: string): Promise<void> {
  for (let text = ""; !text.includes(wanted); ) text += (await reader.read()).value ?? assert.fail(text);
}

/** Causes what writes alone do not. */
async function trigger(name: string, target: Member): Promise<void> {
  const { header } = JSON.parse(await (await post(target, "maintenance/status")).text());
  if (name.startsWith("defrag")) await post(target, "maintenance/defragment");
  if (name.startsWith("compact")) await post(target, "kv/compaction", { revision: header.revision });
  if (name.endsWith("WatchResponse")) await (await watchLoad(target)).cancel();
  if (name.endsWith("ConfChange"))
    await post(target, "cluster/member/update", { ID: header.member_id, peerURLs: [target.peerUrl] });
}

/** A leader keeps its log for a while after it sent a snapshot, so such cases share no cluster. */
const GROUPS = [
  NAMES.filter((name) => !needsPeers(name)),
  NAMES.filter((name) => needsPeers(name) && !NEEDS_SNAPSHOT.test(name)),
  ...NAMES.filter((name) => NEEDS_SNAPSHOT.test(name)).map((name) => [name]),
];

for (const names of GROUPS) {
  const size = names.some(needsPeers) ? 3 : 1;
  test(`a crash loses nothing in a cluster of ${size}`, async (t) => {
    const { cluster, target, gofail, launchWith } = await setUp(t, size);
    const last = cluster.members.at(-1)!;
    const load = new Load();

    async function crashAt(name: string): Promise<void> {
      await eventually(() => makeLeader(cluster, name.endsWith("LeaderSend") ? target : last));
      await load.waitFor(3);
      if (NEEDS_SNAPSHOT.test(name) || name === "beforePublishing") {
        await eventually(async () => {
          await target.end();
          // The leader keeps the entries of a follower until it counts as inactive.
          if (size > 1) await load.waitFor(250);
          launchWith(`${name}=panic`);
          await assert.rejects(target.logged("ready to serve client requests"));
        });
      } else {
        assert.equal(await gofail("PUT", name, "panic"), "204");
        await eventually(async () => {
          await trigger(name, target).catch(() => {});
          assert.ok(!target.isRunning, "the failpoint is not reached");
        });
      }
      await target.ended();
      assert.match(target.log, new RegExp(`failpoint panic: ${name}\n`));
    }

    for (const name of names) {
      await t.test(name, async () => {
        // Superseded revisions give compactions something to remove.
        await put(last, "k");
        await load.during(last, () => crashAt(name));
        await target.start(PROGRAM);
        const { revision } = (await put(target, "k")).header;
        await load.verify(target);
        const hashOf = async (member: Member) =>
          (await call(member, "maintenance/hashkv", { revision })).hash;
        assert.equal(await hashOf(target), await hashOf(last));
      });
    }
    await compact(target);
    await load.verify(target);
    t.diagnostic(`${load.acknowledged.length} acknowledged writes`);
  });
}

test("failpoints follow the gofail protocol", async (t) => {
  const { target, gofail, launchWith } = await setUp(t, 1);
  assert.equal(await gofail("GET", ""), `200 ${NAMES.toSorted().join("=\n")}=`);
  assert.equal(await gofail("PUT", "unknown", "panic"), "400 failpoint: failpoint does not exist");
  assert.equal(await gofail("PUT", "afterCommit", "x"), "400 failpoint: could not parse terms");
  assert.equal(await gofail("GET", "afterCommit"), "404 failpoint: failpoint is disabled");

  assert.equal(
    await gofail("PUT", "failpoints", 'defragOpenFileError=1*return("first");defragdbFail=return("second")'),
    "204",
  );
  for (const error of [/first/, /second/])
    assert.match(await (await post(target, "maintenance/defragment")).text(), error);
  assert.equal(await gofail("GET", "defragdbFail"), '200 return("second")');
  assert.equal(await gofail("DELETE", "defragdbFail"), "204");
  assert.ok((await post(target, "maintenance/defragment")).ok);

  await gofail("PUT", "beforeApplyOneEntryNormal", 'sleep("1h")');
  const blocked = assert.rejects(post(target, "kv/put", { key: btoa("k") }));
  await eventually(async () => assert.equal(await gofail("GET", "beforeApplyOneEntryNormal/count"), "200 1"));
  await target.end();
  await blocked;

  launchWith("unknown=panic");
  assert.equal((await target.ended()).code, 1);
});

test("a sleep at beforeSendWatchResponse makes a watcher fall behind while writes continue", async (t) => {
  const { target, gofail } = await setUp(t, 1);
  await put(target, "load/first");
  await gofail("PUT", "beforeSendWatchResponse", '1*sleep("3s")');
  const watch = await watchLoad(target);
  await put(target, "load/second");
  assert.equal(await target.metric("etcd_debugging_mvcc_slow_watcher_total"), 1);
  await readUntil(watch, btoa("load/second"));
  await watch.cancel();
});

test("the release has no failpoints", () => {
  const directory = join(ROOT, "dist", "bin");
  for (const file of readdirSync(directory).filter((name) => name.endsWith(".js")))
    assert.ok(!/failpoint|gofail/i.test(readFileSync(join(directory, file), "utf8")), file);
});
