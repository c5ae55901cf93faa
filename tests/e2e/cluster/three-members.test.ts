import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { Cluster, etcdctl, type Member, mustRun, ours, until } from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

/** Repeats the put until it is acknowledged. It may be stored several times. */
async function mustPut(member: Member, key: string, value: string): Promise<void> {
  for (;;) {
    const client = new KvClient(member.clientUrl);
    const revision = await client.put(key, value);
    client.close();
    if (revision !== undefined) return;
  }
}

/** The number of different HashKV results among the members, when they all have the last write. */
async function distinctHashes({ members }: Cluster): Promise<number> {
  for (const member of members) await etcdctl(member, "get", "a linearizable read waits for it");
  const endpoints = members.map(({ clientUrl }) => clientUrl).join();
  const lines = await etcdctl(members[0]!, `--endpoints=${endpoints}`, "endpoint", "hashkv");
  const hashes = lines
    .trimEnd()
    .split("\n")
    .map((line) => line.split(", ")[1]);
  return new Set(hashes).size;
}

/** Runs a command that waits until `guard/0` is deleted. The first member serves it. */
async function waiterForLock(members: readonly Member[]): Promise<{ readonly output: Promise<string> }> {
  await etcdctl(members[0]!, "put", "guard/0", "holds the lock");
  const endpoints = members.map(({ clientUrl }) => clientUrl).join();
  const words = [`--endpoints=${endpoints}`, "lock", "guard", "--ttl=60", "--", "echo", "mine"];
  const output = mustRun(ours("etcdctl"), words);
  output.catch(() => {}); // the test that awaits it may have failed already
  for (let keys = 1; keys < 2; )
    keys = (await etcdctl(members[0]!, "get", "guard/", "--prefix")).split("\n").length >> 1;
  return { output };
}

test("three members replicate, survive the death of their leader, and let it rejoin", async () => {
  const cluster = await Cluster.create(3, { program: ours("etcd") });
  try {
    await cluster.start();
    for (const member of cluster.members) await etcdctl(member, "put", `by-${member.name}`, member.name);
    const everything = "by-m1\nm1\nby-m2\nm2\nby-m3\nm3\n";
    for (const member of cluster.members)
      assert.equal(await etcdctl(member, "get", "by-", "--prefix"), everything);

    const dead = await cluster.leader(cluster.members[0]!);
    const survivors = cluster.members.filter((member) => member !== dead);
    const locked = await waiterForLock([dead, ...survivors]);
    const granted = await etcdctl(dead, "lease", "grant", "600");
    await dead.stop("SIGKILL");
    const renewed = await etcdctl(survivors[0]!, "lease", "keep-alive", "--once", granted.split(" ")[1]!);
    assert.match(renewed, /keepalived with TTL\(600\)/, "a renewal waits for the next leader");
    await mustPut(survivors[0]!, "after", "death");
    await etcdctl(survivors[0]!, "del", "guard/0");
    assert.equal(await locked.output, "mine\n", "the wait for a lock outlasts the member that served it");
    for (const member of survivors) {
      assert.equal(await etcdctl(member, "get", "by-", "--prefix"), everything);
      assert.equal(await etcdctl(member, "get", "after"), "after\ndeath\n");
    }

    await dead.start();
    assert.equal(await etcdctl(dead, "get", "after"), "after\ndeath\n");
    assert.equal(await distinctHashes(cluster), 1);
  } finally {
    await cluster.dispose();
  }
});

/** Whether this member has dropped entries of its log that follow the one at `index`. */
function hasTrimmedBehind(member: Member, index: number): boolean {
  const trims = member.log.matchAll(/"compacted Raft logs","compact-index":(\d+)/g);
  return Array.from(trims, ([, trimmed]) => Number(trimmed)).some((trimmed) => trimmed > index);
}

test("a member behind the compacted log gets a snapshot, also during reads and after a kill", async () => {
  const flags = ["--snapshot-count=200", "--snapshot-catchup-entries=100", "--log-level=debug"];
  const cluster = await Cluster.create(3, { program: ours("etcd"), flags });
  try {
    await cluster.start();
    const leader = await cluster.leader(cluster.members[0]!);
    const follower = cluster.members.find((member) => member !== leader)!;
    const others = cluster.members.filter((member) => member !== follower);
    await etcdctl(leader, "put", "before", "it");
    await follower.stop("SIGKILL");
    const { index } = await raftStatus(leader);
    const writer = new KvClient(leader.clientUrl);
    let written = 0;
    const putMany = async () => {
      const puts = Array.from({ length: 500 }, () => writer.put(`k${++written}`, "v".repeat(500)));
      assert.ok((await Promise.all(puts)).every((revision) => revision !== undefined));
    };
    while (!others.every((member) => hasTrimmedBehind(member, index))) await putMany();
    await follower.start();
    await follower.logged("applied snapshot");
    const metrics = others.map((member) => member.metrics());
    const sent = /^etcd_network_snapshot_send_success\{To="\w+"\} 1$/m;
    assert.match((await Promise.all(metrics)).join("\n"), sent);
    assert.equal(await etcdctl(follower, "get", `k${written}`, "--print-value-only"), `${"v".repeat(500)}\n`);
    await follower.stop("SIGKILL");
    await putMany();
    writer.close();
    await follower.start();
    assert.equal(await etcdctl(follower, "get", `k${written}`, "--print-value-only"), `${"v".repeat(500)}\n`);
    assert.equal(await distinctHashes(cluster), 1);
  } finally {
    await cluster.dispose();
  }
});

/** The seconds that a lease has left, as this member reports. */
async function secondsLeft(member: Member, lease: string): Promise<number> {
  const reported = await etcdctl(member, "lease", "timetolive", lease);
  return Number(/remaining\((\d+)s\)/.exec(reported)![1]);
}

test("leases are kept alive, reported by every member, and get their full TTL from the next leader", async () => {
  // The members make their own certificates.
  const options = { program: ours("etcd"), peerScheme: "https", flags: ["--peer-auto-tls"] } as const;
  const cluster = await Cluster.create(3, options);
  try {
    await cluster.start();
    const [first] = cluster.members;
    const granted = await etcdctl(first!, "lease", "grant", "60");
    const id = /^lease ([\da-f]{16}) granted/.exec(granted)![1]!;
    await etcdctl(first!, "put", "leased", "here", `--lease=${id}`);
    for (const member of cluster.members) {
      assert.equal(
        await etcdctl(member, "lease", "keep-alive", "--once", id),
        `lease ${id} keepalived with TTL(60)\n`,
      );
      const reported = await etcdctl(member, "lease", "timetolive", "--keys", id);
      const [, remaining] = /granted with TTL\(60s\), remaining\((\d+)s\), attached keys\(\[leased\]\)/.exec(
        reported,
      )!;
      assert.ok(Number(remaining) > 50, reported);
      assert.match(await etcdctl(member, "lease", "timetolive", "1234"), /already expired/);
    }

    const leader = await cluster.leader(first!);
    const next = cluster.members.find((member) => member !== leader)!;
    while ((await secondsLeft(leader, id)) > 55);
    const stoppedAtMs = performance.now();
    await leader.stop();
    const left = await secondsLeft(next, id);
    assert.ok(left >= 59 - (performance.now() - stoppedAtMs) / 1000, `${left} seconds are left`);
  } finally {
    await cluster.dispose();
  }
});

test("a member of a new cluster that has lost its disk does not bootstrap again: it may have voted", async () => {
  const cluster = await Cluster.create(3, { program: ours("etcd") });
  try {
    await cluster.start();
    const lost = cluster.members[2]!;
    await lost.stop();
    rmSync(lost.dataDir, { recursive: true });
    lost.launch();
    assert.equal((await lost.ended()).code, 1);
    assert.match(lost.log, /"error":"member [\da-f]+ has already been bootstrapped"/);
    mkdirSync(`${lost.dataDir}/member`, { recursive: true });
    lost.launch();
    assert.equal((await lost.ended()).code, 1);
    assert.match(lost.log, /"error":"member [\da-f]+ has already been bootstrapped"/);
    lost.flags.push("--initial-cluster-state=existing");
    lost.launch();
    assert.equal((await lost.ended()).code, 1);
    assert.match(lost.log, /"error":"member [\da-f]+ has already been bootstrapped"/);

    // Only a new leader has forgotten what the member acknowledged.
    const others = cluster.members.slice(0, 2);
    await Promise.all(others.map((member) => member.stop("SIGKILL")));
    await Promise.all(others.map((member) => member.start()));
    lost.flags.push("--strict-reconfig-check=false");
    await lost.start();
    await mustPut(lost, "k", "v");
  } finally {
    await cluster.dispose();
  }
});

async function raftStatus(member: Member): Promise<{ id: string; index: number }> {
  const fields = await etcdctl(member, "endpoint", "status", "--write-out=fields");
  const [id, index] = ["MemberID", "RaftIndex"].map((name) => RegExp(`"${name}" : (\\d+)`).exec(fields)![1]!);
  return { id: BigInt(id!).toString(16), index: Number(index) };
}

/** Responds to every request of a member as if the cluster had removed that member. */
class UnknownPeer implements AsyncDisposable {
  private readonly server = createServer((_request, response) => response.writeHead(410).end());

  async open(): Promise<string> {
    await once(this.server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Members ask again and again, like any member that does not serve yet. */
  async queried(times: number): Promise<void> {
    for (let queried = 0; queried < times; queried++) await once(this.server, "request");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.server.close();
    this.server.closeAllConnections();
  }
}

test("a member ignores a removal report from an unknown peer at a new member's address", async () => {
  const cluster = await Cluster.create(1, { program: ours("etcd") });
  const first = cluster.members[0]!;
  await using unknownPeer = new UnknownPeer();
  try {
    await cluster.start();
    const url = await unknownPeer.open();
    await etcdctl(first, "member", "add", "outsider", `--peer-urls=${url}`, "--learner");
    await Promise.race([unknownPeer.queried(6), first.ended()]);
    assert.equal(await etcdctl(first, "put", "k", "v"), "OK\n");
  } finally {
    await cluster.dispose();
  }
});

test("a member joins as a learner, becomes a voter, and exits when it is removed", async () => {
  const cluster = await Cluster.create(1, { program: ours("etcd") });
  const first = cluster.members[0]!;
  try {
    await cluster.start();
    await etcdctl(first, "put", "k", "v");
    const joining = await cluster.extend();
    const added = await etcdctl(
      first,
      "member",
      "add",
      joining.name,
      `--peer-urls=${joining.peerUrl}`,
      "--learner",
    );
    // Ids are padded with spaces to 16 digits.
    const id = /^Member +([\da-f]+) added/.exec(added)![1]!;
    await joining.start();
    assert.equal(await etcdctl(joining, "get", "k", "--consistency=s"), "k\nv\n");
    await etcdctl(first, "member", "promote", id);
    await assert.rejects(etcdctl(first, "member", "promote", id), /can only promote a learner/);
    const metrics = (await Promise.all(cluster.members.map((member) => member.metrics()))).join("");
    assert.match(metrics, /^etcd_server_learner_promote_successes 1$/m);
    assert.match(metrics, /^etcd_server_learner_promote_failures\{.*\} [1-9]/m);
    await etcdctl(joining, "put", "k", "w");
    assert.equal(await etcdctl(first, "get", "k"), "k\nw\n");

    // A restarted member uses its own log, whatever its flags say.
    await joining.stop();
    await joining.start();
    assert.equal(await etcdctl(joining, "get", "k"), "k\nw\n");

    await retried(() => etcdctl(joining, "member", "remove", id));
    assert.deepEqual(await joining.ended(), { code: 0, signal: null });
    assert.match(joining.log, /data-dir used by this member must be removed/);
    assert.equal(await etcdctl(first, "get", "k"), "k\nw\n");
    joining.launch();
    assert.notEqual((await joining.ended()).code, null);
  } finally {
    await cluster.dispose();
  }
});

/**
 * A voter counts as connected only after five seconds. Before that, a removal could cost the quorum
 * and is rejected.
 */
function retried(act: () => Promise<unknown>): Promise<void> {
  const ifEarly = (error: unknown) => (/unhealthy cluster/.test(`${error}`) ? false : Promise.reject(error));
  return until(() => act().then(() => true, ifEarly), { timeoutMs: 20_000 });
}

test("a stopping leader transfers leadership, so that writes continue without an election timeout", async () => {
  const cluster = await Cluster.create(3, { program: ours("etcd"), flags: ["--election-timeout=20000"] });
  try {
    await cluster.start();
    const leader = await cluster.leader(cluster.members[0]!);
    const other = cluster.members.find((member) => member !== leader)!;
    const stopped = leader.stop();
    await leader.logged("leadership transfer finished");
    await mustPut(other, "k", "v");
    await stopped;
    assert.match(other.log, /elected leader [\da-f]+ at term/);
  } finally {
    await cluster.dispose();
  }
});

test("a member whose cluster is lost continues alone, with all its data", async () => {
  const cluster = await Cluster.create(3, { program: ours("etcd") });
  const survivor = cluster.members[0]!;
  try {
    await cluster.start();
    await etcdctl(survivor, "put", "k", "v");
    await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
    survivor.flags.push("--force-new-cluster");
    await survivor.start();
    assert.equal(await etcdctl(survivor, "get", "k"), "k\nv\n");
    await etcdctl(survivor, "put", "k", "w");
    assert.equal((await etcdctl(survivor, "member", "list")).trim().split("\n").length, 1);
    for (const removed of cluster.members.slice(1)) {
      removed.launch();
      await removed.ended();
      assert.match(removed.log, /data-dir used by this member must be removed/);
    }
    await survivor.stop();
    survivor.flags.pop();
    await survivor.start();
    assert.equal(await etcdctl(survivor, "get", "k"), "k\nw\n");
  } finally {
    await cluster.dispose();
  }
});
