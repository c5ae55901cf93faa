/** Every subcommand of `benchmark`: the requests that it makes, and those that it reports. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { etcdctl, Member, mustRun, ours } from "@etcd-ts/harness";

const member = await Member.create({ program: ours("etcd"), flags: ["--bcrypt-cost=4"] });
const cwd = dirname(member.dataDir);
before(() => member.start());
after(() => member.dispose());

function benchmark(line: string): Promise<string> {
  return mustRun(
    ours("benchmark"),
    [`--endpoints=${member.clientUrl}`, "--conns=2", "--clients=3", ...line.split(" ")],
    { cwd },
  );
}

/** The sum of all histograms. */
function reportedCount(text: string): number {
  return [...text.matchAll(/\[(\d+)\]\t\|/g)].reduce((sum, [, count]) => sum + Number(count), 0);
}

for (const [line, reported, puts] of [
  ["put --total=20 --key-space-size=20 --sequential-keys --rate=500 --check-hashkv", 20, 20],
  ["txn-put --total=101 --txn-ops=100 --key-space-size=20000", 101, 10_100],
  ["range --prefix --paginate --total=2", 2, 0],
  ["range a z --stream --consistency=s --total=5", 5, 0],
  ["txn-mixed --total=10 --rw-ratio=0", 10, 10],
  ["lease-keepalive --total=10", 10, 0],
  ["stm --total=10 --keys=2 --keys-per-txn=2 --isolation=ss", 10, 10],
  ["stm --total=5 --txn-wr-percent=100 --stm-locker=lock-client", 5, 10],
  ["stm --total=5 --isolation=c --stm-locker=lock-rpc", 5, 5],
  ["watch --streams=2 --watch-per-stream=3 --put-total=10", 66, 10],
  ["watch-latency --streams=2 --watchers-per-stream=2 --put-total=5", 25, 5],
  ["mvcc put --total=30 --txn --txn-ops=3 --batch-limit=20 --cpuprofile=cpu --memprofile=heap", 30, 0],
] as const)
  test(line, async () => {
    const initial = await member.metric("etcd_mvcc_put_total");
    assert.equal(reportedCount(await benchmark(line)), reported);
    assert.equal((await member.metric("etcd_mvcc_put_total")) - initial, puts);
  });

test("watch-get reports reads, also for perfdash", async () => {
  assert.ok(reportedCount(await benchmark("watch-get --watchers=20 --report-perfdash")) > 0);
  const directory = join(cwd, "_artifacts");
  const { dataItems } = JSON.parse(readFileSync(join(directory, readdirSync(directory)[0]!), "utf8"));
  assert.equal(dataItems[0].labels.Operation, "WATCH-GET");
});

test("invalid flags fail, rejected requests are listed, and --user logs in", async () => {
  await assert.rejects(benchmark("put --key-space-size=0"), /ended with 1: .*expected positive/);
  await etcdctl(member, "user", "add", "root:secret");
  await etcdctl(member, "auth", "enable");
  assert.equal(
    await benchmark("put --total=4"),
    "\nError distribution:\n  [4]\tetcdserver: user name is empty\n\n",
  );
  assert.equal(reportedCount(await benchmark("put --total=4 --user=root:secret")), 4);
});
