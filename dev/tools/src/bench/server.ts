/** A measured server: its process, its address, and the resources that the kernel reports. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Member, type MemberOptions, ours, upstream } from "@etcd-ts/harness";

const TICKS_PER_SECOND = Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));

/** A contender is `ours`, `upstream` (its newest pinned release), or the path of a server. */
export function programOf(contender: string): string {
  if (contender === "upstream") return upstream("etcd", "3.7.5");
  return contender === "ours" ? ours("etcd") : contender;
}

/** No measurement may end at the quota. */
export function benchOptions(program: string, options: Partial<MemberOptions> = {}): MemberOptions {
  const quota = options.proxy ? [] : [`--quota-backend-bytes=${2 ** 40}`];
  return { ...options, program, flags: [...quota, ...(options.flags ?? [])] };
}

let groupsCreated = 0;

/** Creates a child of this process's control group, version 1 or 2. */
export function memoryGroup(megabytes: number) {
  const groups = readFileSync("/proc/self/cgroup", "utf8");
  const isV1 = existsSync("/sys/fs/cgroup/memory");
  const own = (isV1 ? /:memory:(.*)/ : /^0::(.*)/m).exec(groups)![1];
  const path = `/sys/fs/cgroup${isV1 ? "/memory" : ""}${own}/bench-${process.pid}-${groupsCreated++}`;
  mkdirSync(path);
  writeFileSync(`${path}/${isV1 ? "memory.limit_in_bytes" : "memory.max"}`, `${megabytes}M`);
  return {
    wrapper: ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', path],
    /** The number of processes that the kernel has killed for lack of memory. */
    kills: () =>
      Number(
        /^oom_kill (\d+)/m.exec(
          readFileSync(`${path}/memory.${isV1 ? "oom_control" : "events"}`, "utf8"),
        )![1],
      ),
    /** Blocks for up to five seconds, because a killed process leaves its group a moment later. */
    remove() {
      const isUsed = () => readFileSync(`${path}/cgroup.procs`, "utf8") !== "";
      for (let tries = 0; tries < 100 && isUsed(); tries++)
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      rmdirSync(path);
    },
  };
}

/** Returns the CPU seconds so far, of one thread or of all. */
export function cpuSecondsOf(pid: number, thread?: number) {
  const stat = readFileSync(`/proc/${pid}${thread === undefined ? "" : `/task/${thread}`}/stat`, "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** Returns the resident megabytes, now and at the peak. */
export function memoryOf(pid: number) {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const megabytes = (name: string) =>
    Math.round(Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)![1]) / 1024);
  return { nowMb: megabytes("VmRSS"), peakMb: megabytes("VmHWM"), anonymousMb: megabytes("RssAnon") };
}

export class Server {
  readonly url: string;
  /** A temporary directory, which contains the data directory. */
  readonly dir: string;

  constructor(
    readonly label: string,
    readonly member: Member,
  ) {
    this.url = member.clientUrl;
    this.dir = dirname(member.dataDir);
  }

  static async create(label: string, program: string, options: Partial<MemberOptions> = {}): Promise<Server> {
    return new Server(label, await Member.create(benchOptions(program, options)));
  }

  /** Resolves to the seconds until the server served clients. */
  async start(): Promise<number> {
    const begin = performance.now();
    await this.member.start();
    return (performance.now() - begin) / 1000;
  }

  cpuSeconds() {
    return cpuSecondsOf(this.member.pid);
  }

  /** Calls a method of the KV service through the JSON gateway. Rejects unless it succeeds. */
  async kv<Response>(method: string, request: object): Promise<Response> {
    const body = JSON.stringify(request);
    const response = await fetch(`${this.url}/v3/kv/${method}`, { method: "POST", body });
    if (!response.ok) throw new Error(`${method} on ${this.label}: ${await response.text()}`);
    return (await response.json()) as Response;
  }

  /** The sum of a metric over its labels. Throws if it has no sample. */
  metric(name: string) {
    return this.member.metric(name);
  }

  memory() {
    return memoryOf(this.member.pid);
  }
}
