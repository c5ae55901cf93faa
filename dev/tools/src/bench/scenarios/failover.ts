/** For how long a cluster acknowledges no write after a fault of its leader. */
import { setTimeout as sleep } from "node:timers/promises";
import { FaultyProxy, GrpcSession, type Member, until } from "@etcd-ts/harness";
import { Cluster } from "../cluster.ts";
import { putMessage } from "../requests.ts";
import { median } from "../statistics.ts";
import type { Figures, Scenario } from "./scenario.ts";

const PUT_INTERVAL_MS = 5;
const PUT_TIMEOUT_MS = 1500;
/** A trial ends when so many puts that began after the fault are acknowledged. */
const PUTS_AFTER = 20;
const TRIALS_PER_SECOND = 6;

interface Scene {
  readonly cluster: Cluster;
  readonly leader: Member;
  /** In front of each member's peer port. Only in the scene of a partition. */
  readonly proxies: ReadonlyMap<Member, FaultyProxy>;
}

/** Each returns what reverts it. */
const FAULTS: Record<string, (scene: Scene) => Promise<() => unknown>> = {
  "leader killed": ({ leader }) => leader.stop("SIGKILL").then(() => () => leader.start()),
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
export function failover(size: number, flags: string[] = []): Scenario {
  return async ({ label }, { seconds }) => {
    const figures: Figures = {};
    for (const fault of Object.keys(FAULTS)) {
      const cluster = await Cluster.create(label, size, { flags });
      const proxies = fault === "leader cut off" ? await interpose(cluster) : new Map<Member, FaultyProxy>();
      try {
        await cluster.start();
        const gapsMs = [];
        while (gapsMs.length < TRIALS_PER_SECOND * seconds) {
          const { member: leader } = await cluster.findLeader();
          gapsMs.push(await longestGapMs({ cluster, leader, proxies }, FAULTS[fault]!));
        }
        figures[`${fault}, median ms`] = median(gapsMs);
        figures[`${fault}, longest ms`] = Math.max(...gapsMs);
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

/** The client starts puts at the followers at a fixed rate, and never waits for an earlier one. */
async function longestGapMs(scene: Scene, inject: (scene: Scene) => Promise<() => unknown>) {
  const urls = scene.cluster.members.flatMap(({ member, url }) => (member === scene.leader ? [] : [url]));
  const sessions = urls.map((url) => new GrpcSession(url));
  let [lastMs, gapMs, sent, acknowledged, faultMs] = [performance.now(), 0, 0, 0, Infinity];
  const timer = setInterval(async () => {
    const [at, beganMs] = [sent++ % urls.length, performance.now()];
    if (sessions[at]!.isClosed) sessions[at] = new GrpcSession(urls[at]!);
    const options = { idleTimeoutMs: PUT_TIMEOUT_MS };
    if ((await sessions[at]!.call("/etcdserverpb.KV/Put", putMessage(0), options)).code !== 0) return;
    [gapMs, lastMs] = [Math.max(gapMs, performance.now() - lastMs), performance.now()];
    if (beganMs > faultMs) acknowledged++;
  }, PUT_INTERVAL_MS);
  try {
    // A random phase of the members' timers.
    await sleep(1000 + 100 * Math.random());
    gapMs = 0;
    const revert = await inject(scene);
    faultMs = performance.now();
    await until(() => acknowledged >= PUTS_AFTER);
    const resultMs = gapMs;
    clearInterval(timer);
    await revert();
    await scene.leader.served();
    return resultMs;
  } finally {
    clearInterval(timer);
    for (const session of sessions) session.close();
  }
}
