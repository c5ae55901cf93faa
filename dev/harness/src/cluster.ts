/** Several members of a test that form a cluster, and what `etcdctl` reports about them. */
import { mustRun } from "./command.ts";
import { Member, type MemberOptions, type Scope } from "./member.ts";
import { ours, upstream } from "./programs.ts";

/** With these flags, a command of etcdctl waits for an election, also on a busy machine. */
export const LONG_TIMEOUTS = ["--dial-timeout=1m", "--command-timeout=1m"];

export class Cluster {
  private constructor(
    readonly members: Member[],
    private readonly options: MemberOptions,
  ) {}

  /** The members are called `m1`, `m2` and so on. They are not started. */
  static create(count: number, options: MemberOptions): Promise<Cluster> {
    return Cluster.of(Array(count).fill(options));
  }

  /** Like `create`, with options for each member. */
  static async of(options: readonly MemberOptions[]): Promise<Cluster> {
    const members: Member[] = [];
    for (const [i, own] of options.entries())
      members.push(await Member.create({ ...own, name: `m${i + 1}` }));
    const names = members.map(({ initialCluster }) => initialCluster).join();
    for (const member of members) member.initialCluster = names;
    return new Cluster(members, options.at(-1)!);
  }

  /** Creates a cluster that is disposed of when the test ends. */
  static async createIn(t: Scope, count: number, options: MemberOptions): Promise<Cluster> {
    const cluster = await Cluster.create(count, options);
    t.after(() => cluster.dispose());
    return cluster;
  }

  static async startIn(t: Scope, count: number, options: MemberOptions): Promise<Cluster> {
    const cluster = await Cluster.createIn(t, count, options);
    await cluster.start();
    return cluster;
  }

  /** Waits until all members serve clients. */
  async start(): Promise<void> {
    await Promise.all(this.members.map((member) => member.start()));
  }

  /** Creates another member, which joins the cluster when it starts. */
  async extend(): Promise<Member> {
    const flags = [...(this.options.flags ?? []), "--initial-cluster-state=existing"];
    const name = `m${this.members.length + 1}`;
    const member = await Member.create({ ...this.options, name, flags });
    member.initialCluster = `${this.members.at(-1)!.initialCluster},${member.initialCluster}`;
    this.members.push(member);
    return member;
  }

  /** The leader, according to `observer`. Waits for the end of an election. */
  async leader(observer: Member): Promise<Member> {
    let status = await this.status(observer);
    while (status.leader === undefined) status = await this.status(observer);
    const members = await etcdctl(observer, "member", "list");
    const id = BigInt(status.leader).toString(16);
    const name = members
      .split("\n")
      .find((line) => line.startsWith(`${id}, `))
      ?.split(", ")[2];
    const leader = this.members.find((member) => member.name === name);
    if (leader === undefined)
      throw new Error(`${observer.name} knows no leader among its members:\n${members}`);
    return leader;
  }

  private async status(member: Member): Promise<{ readonly leader?: string }> {
    const response = await fetch(`${member.clientUrl}/v3/maintenance/status`, { method: "POST", body: "{}" });
    return (await response.json()) as { leader?: string };
  }

  async dispose(): Promise<void> {
    await Promise.all(this.members.map((member) => member.dispose()));
  }
}

/** Runs a command with only this member as its endpoint. Throws if it fails. */
export async function etcdctl(member: Member, ...words: string[]): Promise<string> {
  return await mustRun(ours("etcdctl"), [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`, ...words]);
}

/** Like `etcdctl`, with upstream's program. */
export async function upstreamEtcdctl(member: Member, ...words: string[]): Promise<string> {
  return await mustRun(upstream("etcdctl"), [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`, ...words]);
}
