/**
 * For how long a cluster acknowledges no write after a fault of its leader, and how many calls fail
 * at the members that stay up.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { FaultyProxy, GrpcSession, type Member, until } from "@etcd-ts/harness";
import { Cluster } from "../cluster.ts";
import { getMessage, putMessage } from "../requests.ts";
import { median } from "../statistics.ts";
import type { Figures, Scenario } from "./scenario.ts";

const PUT_INTERVAL_MS = 5;
/** At the fault, each follower has this many more puts in flight, and as many linearizable gets. */
const BURST = 4;
/**
 * A call that has no response this long after the puts have resumed counts as failed. Waiting for
 * its request timeout would multiply the duration of a run.
 */
const LATE_RESPONSE_MS = 1000;
/** A trial ends when so many puts that began after the fault are acknowledged. */
const PUTS_AFTER = 20;
const TRIALS_PER_SECOND = 6;

interface Scene {
  readonly cluster: Cluster;
  readonly leader: Member;
  readonly electionMs: number;
  /** In front of each member's peer port. Only in the scene of a partition. */
  readonly proxies: ReadonlyMap<Member, FaultyProxy>;
}

/** Returns what reverts it. */
type Fault = (scene: Scene) => Promise<() => unknown>;

const FAULTS: Record<string, Fault> = {
  async "leader killed"({ leader, electionMs }) {
    await leader.stop("SIGKILL");
    // A leader that is back within two election timeouts suspends the next early election.
    const downtime = sleep(2 * electionMs);
    return () => downtime.then(() => leader.start());
  },
  "leader stopped": ({ leader }) => leader.stop().then(() => () => leader.start()),
  async "leader frozen"({ leader }) {
    process.kill(leader.pid, "SIGSTOP");
    return () => process.kill(leader.pid, "SIGCONT");
  },
  async "leader cut off"({ leader, proxies }) {
    const id = /server_id="(\w+)"/.exec(await leader.metrics())![1];
    for (const [member, proxy] of proxies) proxy.partition(member === leader ? /./ : RegExp(`From: ${id}`));
    return () => {
      for (const proxy of proxies.values()) proxy.partition(undefined);
    };
  },
  async "all killed"({ cluster: { members } }) {
    await Promise.all(members.map(({ member }) => member.stop("SIGKILL")));
    const started = Promise.all(members.map((server) => server.start()));
    return () => started;
  },
};

/** Runs 30 trials of each fault with the default `--seconds`. */
export function failover(size: number, electionMs = 1000): Scenario {
  return async ({ label }, { seconds }) => {
    const figures: Figures = {};
    for (const fault of Object.keys(FAULTS)) {
      const cluster = await Cluster.create(label, size, { flags: [`--election-timeout=${electionMs}`] });
      const proxies = fault === "leader cut off" ? await interpose(cluster) : new Map<Member, FaultyProxy>();
      try {
        await cluster.start();
        const trials: Trial[] = [];
        while (trials.length < TRIALS_PER_SECOND * seconds) {
          const { member: leader } = await cluster.findLeader();
          trials.push(await runTrial({ cluster, leader, electionMs, proxies }, FAULTS[fault]!));
        }
        const gapsMs = trials.map(({ gapMs }) => gapMs);
        figures[`${fault}, median ms`] = median(gapsMs);
        figures[`${fault}, longest ms`] = Math.max(...gapsMs);
        if (fault === "all killed") continue;
        figures[`${fault}, failed calls`] = trials.reduce((sum, { failedCalls }) => sum + failedCalls, 0);
        figures[`${fault}, calls`] = trials.reduce((sum, { calls }) => sum + calls, 0);
      } finally {
        for (const proxy of proxies.values()) proxy.close();
        await cluster.dispose();
      }
    }
    return figures;
  };
}

async function interpose({ members }: Cluster): Promise<Map<Member, FaultyProxy>> {
  const proxies = new Map<Member, FaultyProxy>();
  for (const { member } of members) proxies.set(member, await FaultyProxy.start(member.peerUrl));
  for (const [member, { url }] of proxies) {
    member.flags.push(`--initial-advertise-peer-urls=${url}`);
    member.initialCluster = [...proxies].map(([{ name }, proxy]) => `${name}=${proxy.url}`).join();
  }
  return proxies;
}

interface Trial {
  /** The longest time without an acknowledged put. */
  readonly gapMs: number;
  /** The calls that were in flight at the fault, or began before the puts had resumed. */
  readonly calls: number;
  readonly failedCalls: number;
}

/**
 * The client starts puts at the followers at a fixed rate. It never waits for an earlier one, and
 * never retries.
 */
async function runTrial(scene: Scene, inject: Fault): Promise<Trial> {
  const urls = scene.cluster.members.flatMap(({ member, url }) => (member === scene.leader ? [] : [url]));
  const sessions = urls.map((url) => new GrpcSession(url));
  let [lastMs, gapMs, sent, acknowledged, faultMs] = [performance.now(), 0, 0, 0, Infinity];
  let [calls, succeeded, pending] = [0, 0, 0];
  const call = async (method: string, message: Buffer) => {
    const at = sent++ % urls.length;
    if (sessions[at]!.isClosed) sessions[at] = new GrpcSession(urls[at]!);
    calls++;
    pending++;
    const { code } = await sessions[at]!.call(`/etcdserverpb.KV/${method}`, message);
    pending--;
    if (code === 0) succeeded++;
    return code === 0;
  };
  const timer = setInterval(async () => {
    const beganMs = performance.now();
    if (!(await call("Put", putMessage(0)))) return;
    [gapMs, lastMs] = [Math.max(gapMs, performance.now() - lastMs), performance.now()];
    if (beganMs > faultMs) acknowledged++;
  }, PUT_INTERVAL_MS);
  try {
    // A random phase of the members' timers.
    await sleep(1000 + 100 * Math.random());
    [gapMs, calls, succeeded] = [0, pending, 0];
    for (let i = 0; i < BURST * urls.length; i++) void call("Put", putMessage(0));
    for (let i = 0; i < BURST * urls.length; i++) void call("Range", getMessage(0));
    // The requests are written at the end of this turn.
    await nextTurn();
    const revert = await inject(scene);
    faultMs = performance.now();
    await until(() => acknowledged >= PUTS_AFTER);
    const resultMs = gapMs;
    clearInterval(timer);
    const endMs = performance.now() + LATE_RESPONSE_MS;
    await until(() => pending === 0 || performance.now() > endMs);
    const trial = { gapMs: resultMs, calls, failedCalls: calls - succeeded };
    await revert();
    await scene.leader.served();
    return trial;
  } finally {
    clearInterval(timer);
    for (const session of sessions) session.close();
  }
}
