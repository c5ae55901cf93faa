/**
 * `etcdctl doctor` against real faults, on this server and on upstream.
 *
 * A busy test machine really is slow, so latency thresholds are out of reach unless a test is about
 * them, and each diagnosis is repeated until it has exactly the expected findings. With
 * ETCD_TS_DOCTOR_FULL=1, healthy clusters must pass ten times with the default thresholds, and
 * upstream's network is slowed too, which it takes a minute to notice.
 */

import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { createClient } from "@etcd-ts/client";
import {
  CertificateDirectory,
  Cluster,
  etcdctl,
  eventually,
  FaultyProxy,
  Member,
  type MemberOptions,
  mustRun,
  ours,
  runCommand,
  upstream,
  upstreamOf,
  withoutUpstream,
} from "@etcd-ts/harness";
import { FINDING_IDS, type FindingId, type Report } from "@etcd-ts/ops/doctor";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { changeUnnoticed } from "../../fixtures/database-damage.ts";
import { call, makeLeader, post, put } from "../../fixtures/retrying-calls.ts";

const IS_FULL = process.env.ETCD_TS_DOCTOR_FULL === "1";
const PATIENT = [
  "--interval=1s",
  "--command-timeout=3s",
  "--thresholds=fsync=1h,commit=1h,network=1h,cpu=1h",
];
/** Restarts and faults cause elections, and the members remember them. */
const AFTER_FAULTS = "--skip=leader-changes";

const only = (...ids: FindingId[]) => `--skip=${FINDING_IDS.filter((id) => !ids.includes(id))}`;
const idOf = async (member: Member) => (await call(member, "maintenance/status")).header.member_id;
const doctor = (member: Member, ...flags: string[]) =>
  runCommand(ours("etcdctl"), ["doctor", `--endpoints=${member.clientUrl}`, ...flags]);

/** Each expected finding is its ID, followed by the member's name if it has one. */
function expectFindings(member: Member, expected: string[], ...flags: string[]): Promise<Report> {
  return eventually(async () => {
    const { stdout, stderr, code } = await doctor(member, "-w=json", ...PATIENT, ...flags);
    assert.ok(stdout, stderr);
    const report: Report = JSON.parse(stdout);
    const found = report.findings.map(({ id, member = "" }) => `${id} ${member}`.trim());
    assert.deepEqual(found.sort(), expected.toSorted(), stdout);
    const isCritical = report.findings.some(({ severity }) => severity === "critical");
    assert.equal(code, isCritical ? 11 : found.length > 0 ? 10 : 0);
    return report;
  });
}

async function startMember(t: TestContext, options: MemberOptions): Promise<Member> {
  return await Member.startIn(t, options);
}

/** Peers reach each member through a proxy. */
async function startCluster(t: TestContext, program: string) {
  const cluster = await Cluster.create(3, { program, flags: ["--election-timeout=5000"] });
  const proxies = await Promise.all(cluster.members.map(({ peerUrl }) => FaultyProxy.start(peerUrl)));
  t.after(() => cluster.dispose());
  for (const [i, member] of cluster.members.entries()) {
    t.after(() => proxies[i]!.close());
    member.initialCluster = proxies.map(({ url }, j) => `m${j + 1}=${url}`).join();
    member.flags.push(`--initial-advertise-peer-urls=${proxies[i]!.url}`);
  }
  await cluster.start();
  const [m1, m2, m3] = cluster.members as [Member, Member, Member];
  const lead = (member: Member) =>
    eventually(async () => {
      await makeLeader(cluster, member);
      assert.equal((await call(m1, "maintenance/status")).leader, await idOf(member));
    });
  return { cluster, proxies, lead, m1, m2, m3 };
}

/** Repeats `step` while `body` runs. */
async function during<T>(step: () => Promise<unknown>, body: () => Promise<T>): Promise<T> {
  let isOver = false;
  const steps = (async () => {
    while (!isOver) await step();
  })();
  try {
    return await body();
  } finally {
    isOver = true;
    await steps;
  }
}

/** Five puts a second, whether or not they succeed. */
const writing = (member: Member) => () => {
  post(member, "kv/put", { key: btoa("load") })
    .then((response) => response.text())
    .catch(() => {});
  return delay(200);
};

/** Runs the `etcdctl` commands that a finding recommends. */
async function applyFix({ findings }: Report, id: FindingId): Promise<void> {
  for (const line of findings.find((finding) => finding.id === id)!.fix) {
    if (line.startsWith("#")) continue;
    await eventually(() =>
      mustRun(ours("etcdctl"), line.split(" ").slice(1)).catch((error) => {
        // An attempt that timed out has had its effect.
        assert.match(String(error), /has been compacted|can only promote a learner member\n/);
      }),
    );
  }
}

const PROGRAMS = [
  ["this server", ours("etcd"), false],
  ["upstream", upstream("etcd"), withoutUpstream("etcd")],
] as const;

describe("doctor", { concurrency: 4 }, () => {
  for (const [name, program, skip] of PROGRAMS) {
    if (IS_FULL)
      test(`${name}: doctor has no findings with the default thresholds`, { skip }, async (t) => {
        const cluster = await Cluster.startIn(t, 3, { program });
        const m1 = cluster.members[0]!;
        for (let i = 0; i < 10; i++) {
          const { code, stdout } = await (i % 2 ? doctor(m1) : during(writing(m1), () => doctor(m1)));
          assert.equal(code, 0, stdout);
        }
      });

    test(`${name}: doctor diagnoses a healthy cluster, then lost links, members and quorum`, {
      skip,
    }, async (t) => {
      const { proxies, lead, m1, m2, m3 } = await startCluster(t, program);
      await eventually(async () => {
        const { members, failuresTolerated, skipped } = await during(writing(m1), () =>
          expectFindings(m1, []),
        );
        assert.deepEqual(members.map(({ state }) => state).sort(), ["follower", "follower", "leader"]);
        assert.deepEqual(
          skipped.map(({ id }) => id),
          [
            "certificate-expiry",
            ...Array(program === ours("etcd") ? 0 : 3).fill("no-checksums"),
            "backup-lag",
            "backup-failing",
            ...Array(program === ours("etcd") ? 0 : 3).fill("event-loop-stall"),
          ],
        );
        assert.equal(failuresTolerated, 1);
        assert.equal("fsync" in members[0]!.writeStepsMs, program === ours("etcd"));
      });
      const raftIndex = async () => Reflect.get(await call(m1, "maintenance/status"), "raftIndex");
      await eventually(async () => {
        const before = await raftIndex();
        await expectFindings(m1, []);
        assert.equal(await raftIndex(), before, "doctor proposes nothing");
      });
      await expectFindings(m1, [], "--cluster=false");

      for (const member of [m2, m1, m2, m3, m1]) await lead(member);
      await expectFindings(m1, ["leader-changes"]);

      const fromM3 = new RegExp(`X-Server-From: ${BigInt(await idOf(m3)).toString(16)}`, "i");
      proxies[2]!.mode = "reject";
      for (const proxy of proxies) {
        proxy.rejectedRequests = fromM3;
        proxy.cut();
      }
      await put(m1, "missed");
      const links = ["m1", "m2", "m3"].map((member) => `peer-disconnected ${member}`);
      await expectFindings(m1, [...links, "no-leader", "member-lagging m3"], AFTER_FAULTS);

      await m3.end();
      await expectFindings(m1, ["member-down m3"], AFTER_FAULTS);
      await m2.end();
      const report = await expectFindings(
        m1,
        ["no-leader", "member-down m2", "member-down m3"],
        AFTER_FAULTS,
      );
      assert.equal(report.failuresTolerated, -1);
      await m1.end();
      assert.deepEqual((await expectFindings(m1, ["endpoint-unreachable"])).passed, []);
    });

    test(`${name}: doctor tells CPU starvation, a slow disk and a slow network apart`, {
      skip,
    }, async (t) => {
      const { proxies, lead, m1, m3 } = await startCluster(t, program);
      await lead(m1);
      const flags = [
        only("cpu-starvation", "slow-disk", "slow-network"),
        "--thresholds=cpu=300ms,fsync=1s,commit=1s,network=400ms",
        "--interval=4s",
        "--command-timeout=20s",
      ];
      // A CPU quota has the same effect, but needs a cgroup.
      const throttle = async () => {
        process.kill(m3.pid, "SIGSTOP");
        await delay(1200);
        process.kill(m3.pid, "SIGCONT");
        await delay(100);
      };
      await during(writing(m1), async () => {
        await during(throttle, () => expectFindings(m1, ["cpu-starvation m3"], ...flags));
        const restoreDisk = m3.delaySyncs(1100);
        await expectFindings(m1, ["slow-disk m3"], ...flags).finally(restoreDisk);
        if (program !== ours("etcd") && !IS_FULL) return;
        if (program !== ours("etcd")) flags.push("--interval=35s");
        for (const proxy of proxies) proxy.delayMs = 400;
        await expectFindings(m1, Array(3).fill("slow-network"), ...flags);
      });
    });

    test(`${name}: doctor reports a flipped bit, and the alarm that it raises`, { skip }, async (t) => {
      const { lead, m1, m2, m3 } = await startCluster(t, program);
      await put(m3, "victim", "the-value-as-written");
      await m3.stop();
      changeUnnoticed(m3, "the-value-as", "The-value-as");
      await m3.start();
      if (program === ours("etcd")) {
        await expectFindings(m1, ["hash-mismatch m3", "no-checksums m3"], AFTER_FAULTS);
        await etcdctl(m3, "defrag");
      }
      await expectFindings(m1, ["hash-mismatch m3"], AFTER_FAULTS);
      await m2.stop();
      m2.flags.push("--corrupt-check-time=1s");
      await m2.start();
      await eventually(async () => {
        await lead(m2);
        assert.ok((await call(m2, "maintenance/alarm")).alarms);
      });
      await expectFindings(m1, ["corrupt-alarm", "hash-mismatch m3"], AFTER_FAULTS);
    });

    test(`${name}: doctor reports a quota full of history, and its commands free it`, { skip }, async (t) => {
      const member = await startMember(t, { program, flags: ["--quota-backend-bytes=8000000"] });
      const write = async () =>
        (await post(member, "kv/put", { key: btoa("k"), value: btoa("v".repeat(40_000)) })).text();
      const fillTo = async (bytes: number) => {
        // The size is that of the last commit, which a hash forces.
        while (Reflect.get(await call(member, "maintenance/status"), "dbSizeInUse") < bytes) {
          await Promise.all(Array.from({ length: 8 }, write));
          await call(member, "maintenance/hash");
        }
      };
      await fillTo(6_450_000);
      await expectFindings(member, ["no-compaction", "quota-near m1"], "--skip=fragmented");
      const { revision } = (await put(member, "k")).header;
      await etcdctl(member, "compaction", "--physical", revision);
      await applyFix(
        await during(writing(member), () => expectFindings(member, ["fragmented m1"])),
        "fragmented",
      );
      await expectFindings(member, []);
      while (!(await write()).includes("database space exceeded"));
      await eventually(async () => {
        const env = { ETCDCTL_ENDPOINTS: member.clientUrl, ETCDCTL_COMMAND_TIMEOUT: "1m" };
        const { stdout } = await runCommand(ours("etcdctl"), ["doctor", "--interval=1s"], { env });
        const fix = `ETCDCTL_ENDPOINTS=${member.clientUrl} ETCDCTL_COMMAND_TIMEOUT=10m etcdctl defrag --cluster`;
        assert.ok(stdout.includes(` ${fix}\n`), stdout);
      });
      await applyFix(await expectFindings(member, ["nospace-alarm"], "--skip=fragmented"), "nospace-alarm");
      await put(member, "accepted");
      await expectFindings(member, []);
    });

    test(`${name}: doctor reports rapid growth, a watcher that does not read, and a hung disk`, {
      skip,
    }, async (t) => {
      const member = await startMember(t, { program, flags: ["--quota-backend-bytes=300000000"] });
      const etcd = createClient({ endpoints: member.clientUrl, timeoutMs: 120_000 });
      t.after(() => etcd.close());
      const grow = () => Promise.all([put(member, "large", "v".repeat(300_000)), delay(200)]);
      await during(grow, () => expectFindings(member, ["quota-filling m1"], only("quota-filling")));

      const stream = etcd.raw.watch.watch();
      for (let i = 0; i < 300; i++)
        stream.send({ case: "createRequest", value: { key: Buffer.from("watched") } });
      const notify = () => Promise.all([put(member, "watched", "v".repeat(20_000)), delay(200)]);
      await during(notify, () => expectFindings(member, ["slow-watchers m1"], only("slow-watchers")));
      await etcd.close();

      const restoreDisk = member.delaySyncs(150_000);
      await during(writing(member), () =>
        expectFindings(member, ["writes-stalled m1"], only("writes-stalled")),
      ).finally(restoreDisk);
    });

    test(`${name}: doctor reports a learner, two voters, and no login without a quorum`, {
      skip,
    }, async (t) => {
      const cluster = await Cluster.startIn(t, 1, {
        program,
        flags: ["--bcrypt-cost=4", "--election-timeout=3000"],
      });
      const [m1, m2] = [cluster.members[0]!, await cluster.extend()];
      await etcdctl(m1, "member", "add", "m2", "--learner", `--peer-urls=${m2.peerUrl}`);
      m2.flags.push("--quota-backend-bytes=1000000000");
      await m2.start();
      await applyFix(
        await expectFindings(m1, ["unpromoted-learner m2", "quota-mismatch"]),
        "unpromoted-learner",
      );
      const id = BigInt(await idOf(m2)).toString(16);
      await eventually(async () => {
        await post(m1, "auth/user/add", { name: "root", password: "secret" });
        await etcdctl(m1, "--user=root:secret", "auth", "enable");
      });
      await expectFindings(m1, ["even-voters", "quota-mismatch"], "--user=root:secret", AFTER_FAULTS);
      await eventually(async () =>
        assert.match((await doctor(m1, "--user=root:wrong")).stderr, /^Error: .*authentication failed/),
      );
      await eventually(async () =>
        assert.match((await doctor(m1, ...PATIENT)).stderr, /^Some checks need a login/),
      );
      await m2.end();
      await expectFindings(m1, ["no-leader", `member-down ${id}`], "--user=root:secret", AFTER_FAULTS);
    });

    test(`${name}: doctor reports expired client and peer certificates`, { skip }, async (t) => {
      const [authority, files] = [new TestAuthority("ca"), new CertificateDirectory()];
      t.after(() => files.remove());
      const issue = (file: string, expired = false) => {
        const { cert, key } = authority.issue({ names: ["127.0.0.1"], usage: "both", expired });
        return files.write(file, cert + key);
      };
      const ca = files.write("ca", authority.cert);
      const tlsFlags = (prefix: string, file: string) =>
        [`cert-file=${file}`, `key-file=${file}`, `trusted-ca-file=${ca}`, "client-cert-auth"].map(
          (flag) => `--${prefix}${flag}`,
        );
      const flags = [...tlsFlags("", issue("server")), ...tlsFlags("peer-", issue("peer"))];
      const member = await startMember(t, { program, flags, clientScheme: "https", peerScheme: "https" });
      const client = [`--cacert=${ca}`, `--cert=${issue("client")}`, `--key=${files.pathOf("client")}`];
      await eventually(async () => {
        const { passed } = await expectFindings(member, [], ...client);
        assert.ok(passed.includes("certificate-expiry") && passed.includes("slow-disk"));
      });
      issue("peer", true);
      const { findings } = await expectFindings(member, ["certificate-expiry"], ...client);
      assert.equal(findings[0]!.title, `The certificate of ${member.peerUrl} has expired`);
      issue("server", true);
      await expectFindings(member, ["certificate-expiry", "endpoint-unreachable"], ...client);
    });
  }

  test("doctor reports old versions, a wrong clock and a stray endpoint", {
    skip: withoutUpstream("etcd"),
  }, async (t) => {
    const files = new CertificateDirectory();
    t.after(() => files.remove());
    // Linux has no namespace for the wall clock.
    const clock =
      "const { now } = Date; Date = class extends Date { static now = () => now() + 6e4; constructor(...a) { super(...(a.length ? a : [Date.now()])); } };";
    const env = { NODE_OPTIONS: `--require=${files.write("clock.cjs", clock)}` };
    const cluster = await Cluster.createIn(t, 3, { program: upstreamOf("3.6"), env });
    const [m1, m2, m3] = cluster.members as [Member, Member, Member];
    await Promise.all([m1.start(), m2.start(), m3.start(ours("etcd"))]);
    await expectFindings(m1, ["version-mismatch", "clock-skew"], AFTER_FAULTS);
    const stray = await startMember(t, { program: upstreamOf("3.5") });
    await expectFindings(stray, []);
    await expectFindings(m1, ["cluster-mismatch"], `--endpoints=${stray.clientUrl}`);
  });

  test("doctor reports no mismatch while upstream members compact an empty store", {
    skip: withoutUpstream("etcd"),
  }, async (t) => {
    const cluster = await Cluster.createIn(t, 3, { program: upstreamOf("3.7") });
    const m1 = cluster.members[0]!;
    for (const [i, { flags }] of cluster.members.entries())
      flags.push(`--compaction-batch-limit=${10 + i}`, "--compaction-sleep-interval=1h");
    await cluster.start();
    const success = Array.from({ length: 100 }, (_, i) => ({ requestPut: { key: btoa(`k${i}`) } }));
    await call(m1, "kv/txn", { success });
    const { revision } = (await call(m1, "kv/deleterange", { key: "AA==", range_end: "AA==" })).header;
    await call(m1, "kv/compaction", { revision });
    await eventually(async () => {
      const { stdout } = await runCommand(ours("etcdctl"), [
        "doctor",
        `--endpoints=${m1.clientUrl}`,
        "--interval=1s",
        "-w",
        "json",
      ]);
      assert.match(stdout, /while a compacted store has no keys/);
    });
  });

  test("doctor rejects invalid flags", async () => {
    for (const flag of ["--skip=nothing", "--thresholds=cpu", "--thresholds=gpu=1s", "--interval=0s"])
      assert.equal((await runCommand(ours("etcdctl"), ["doctor", flag])).code, 128, flag);
  });
});
