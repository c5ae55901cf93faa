/** Members, clients and proxies for the tests of the client library. Each ends with its test. */
import { once } from "node:events";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type ConnectOptions, connect, type Etcd } from "@etcd-ts/client";
import { FaultyProxy, Member, type MemberOptions, ours, upstream, withoutUpstream } from "@etcd-ts/harness";

export const SERVERS = [
  { name: "our server", program: ours("etcd"), etcdctl: ours("etcdctl"), skip: false },
  {
    name: "upstream",
    program: upstream("etcd"),
    etcdctl: upstream("etcdctl"),
    skip: withoutUpstream("etcd", "etcdctl"),
  },
];

export async function startMember(t: TestContext, options: MemberOptions): Promise<Member> {
  const member = await Member.create(options);
  t.after(() => member.dispose());
  await member.start();
  return member;
}

export async function clientOf(
  t: TestContext,
  endpoints: string | string[],
  options: ConnectOptions = {},
): Promise<Etcd> {
  const etcd = await connect({ endpoints, timeoutMs: 60_000, ...options });
  t.after(() => etcd.close());
  return etcd;
}

/** `etcd` reaches the member through the proxy, `direct` does not. */
export async function proxied(t: TestContext, { clientUrl }: Member, options: ConnectOptions = {}) {
  const proxy = await FaultyProxy.start(clientUrl);
  const [etcd, direct] = [await clientOf(t, proxy.url, options), await clientOf(t, clientUrl)];
  t.after(() => proxy.close());
  const whileDisconnected = async (action: () => Promise<unknown>) => {
    proxy.mode = "reject";
    proxy.cut();
    await action();
    proxy.mode = "forward";
  };
  return { proxy, etcd, direct, whileDisconnected };
}

export async function next<T>(iterator: AsyncIterator<T>): Promise<T> {
  const result = await iterator.next();
  if (result.done) throw new Error("the iterator has ended");
  return result.value;
}

export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  const limit = AbortSignal.timeout(120_000);
  while (!(await condition())) {
    if (limit.aborted) throw new Error(`never true: ${condition}`);
    await sleep(50);
  }
}

export async function abortReason(signal: AbortSignal): Promise<unknown> {
  if (!signal.aborted) await once(signal, "abort");
  return signal.reason;
}

export function concurrently<T>(count: number, action: (index: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => action(index)));
}
