/** The measured members of a run: their processes and files, and what the kernel reports on them. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { Cluster, eventually, freePort, type Member, scrape } from "@etcd-ts/harness";
import { log } from "../../command.ts";
import { benchOptions, cpuSecondsOf, memoryGroup, memoryOf, programOf } from "../server.ts";
import { Channel } from "./channel.ts";

export interface MembersOptions {
  /** For clients and for peers. */
  readonly tls: boolean;
  /** The parent of the data directories. */
  readonly directory: string;
  readonly serverFlags: readonly string[];
  /** The limit of each member, including its page cache. 0: none. */
  readonly memoryMegabytes: number;
}

/** The counters of a process since its start. */
export interface Counters {
  readonly pid: number;
  readonly cpuSeconds: number;
  readonly mainThreadSeconds: number;
  /** By system calls, from files and sockets. Reads of a mapped file are not included. */
  readonly readBytes: number;
  readonly diskReadBytes: number;
}

export interface Traffic {
  readonly walBytes: number;
  readonly sentBytes: number;
  readonly snapshots: number;
}

export class Members {
  private ids = new Map<Member, bigint>();

  private constructor(
    /** After `start`, the first is the leader. */
    readonly all: Member[],
    private readonly metricsUrls: ReadonlyMap<Member, string>,
    private readonly removeResources: () => void,
  ) {
    process.once("exit", this.onExit);
  }

  /** `contenders` has the program of each member. */
  static async create(contenders: readonly string[], options: MembersOptions) {
    const { tls, memoryMegabytes } = options;
    const groups = memoryMegabytes > 0 ? contenders.map(() => memoryGroup(memoryMegabytes)) : [];
    const directory = mkdtempSync(join(options.directory, "etcd-bench-"));
    const scheme = tls ? "https" : "http";
    const each = [];
    const metricsUrls: string[] = [];
    for (const [i, contender] of contenders.entries()) {
      metricsUrls.push(`http://127.0.0.1:${await freePort()}`);
      // With HTTP on a port of its own, upstream serves gRPC over TLS several times faster.
      const httpFlag = `--listen-client-http-urls=https://127.0.0.1:${await freePort()}`;
      const tlsFlags = tls ? ["--auto-tls", "--peer-auto-tls", httpFlag] : [];
      each.push(
        benchOptions(programOf(contender), {
          dataDir: join(directory, `m${i + 1}`),
          clientScheme: scheme,
          peerScheme: scheme,
          flags: [
            "--log-level=error",
            `--listen-metrics-urls=${metricsUrls[i]}`,
            ...tlsFlags,
            ...options.serverFlags,
          ],
          wrapper: groups[i]?.wrapper ?? [],
        }),
      );
    }
    const all = (await Cluster.of(each)).members;
    return new Members(all, new Map(all.map((member, i) => [member, metricsUrls[i]!])), () => {
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      for (const group of groups) group.remove();
    });
  }

  async start() {
    const statuses = await Promise.all(this.all.map((member) => this.launch(member)));
    const targetID = statuses[0]!.header.member_id;
    const leader = this.all[statuses.findIndex(({ leader, header }) => leader === header.member_id)];
    this.ids = new Map(this.all.map((member, i) => [member, BigInt(statuses[i]!.header.member_id)]));
    if (leader === undefined || leader === this.all[0]) return;
    const channel = new Channel([leader.clientUrl]);
    await eventually(() => channel.unary("Maintenance/MoveLeader", { targetID }));
    channel.close();
  }

  /** The counters of the leader that concern a follower. */
  async trafficTo(follower: Member): Promise<Traffic> {
    const lines = (await scrape(this.metricsUrls.get(this.all[0]!)!)).split("\n");
    const sample = (name: string) => Number(lines.find((line) => line.startsWith(`${name} `))?.split(" ")[1]);
    const to = `{To="${this.ids.get(follower)!.toString(16)}"}`;
    assert.equal(sample("etcd_server_is_leader"), 1, "the leader has changed");
    return {
      walBytes: sample("etcd_disk_wal_write_bytes_total"),
      sentBytes: sample(`etcd_network_peer_sent_bytes_total${to}`),
      // The sample appears with the first snapshot.
      snapshots: sample(`etcd_network_snapshot_send_success${to}`) || 0,
    };
  }

  /** Starts a member and resolves to its status once it serves a linearizable read. */
  async launch(member: Member) {
    member.launch();
    log(`${member.name} has PID ${member.pid} and the data directory ${member.dataDir}`);
    const channel = new Channel([member.clientUrl]);
    const statusOrExit = async () => {
      if (!member.isRunning) return undefined;
      await channel.unary("KV/Range", { key: "-" });
      return channel.unary("Maintenance/Status");
    };
    const status = await eventually(statusOrExit, { intervalMs: 20, timeoutMs: Infinity });
    channel.close();
    if (status === undefined) throw new Error(describeExit(member));
    return status;
  }

  /** Kills the members and removes their files. */
  async dispose() {
    await Promise.all(this.all.map((member) => member.end()));
    process.off("exit", this.onExit);
    this.removeResources();
  }

  /** An interrupted run would otherwise leave gigabytes behind, possibly in memory. */
  private readonly onExit = () => {
    for (const member of this.all) if (member.isRunning) member.process.child.kill("SIGKILL");
    this.removeResources();
  };
}

export function describeExit({ name, process: { child }, log }: Member) {
  return `${name} ended with ${child.signalCode ?? `exit code ${child.exitCode}`}\n${log.slice(-2000)}`.trim();
}

export function countersOf(member: Member): Counters | undefined {
  return ifAlive(member, (pid) => {
    const io = readFileSync(`/proc/${pid}/io`, "utf8");
    return {
      pid,
      cpuSeconds: cpuSecondsOf(pid),
      mainThreadSeconds: cpuSecondsOf(pid, pid),
      readBytes: Number(/^rchar: (\d+)/m.exec(io)![1]),
      diskReadBytes: Number(/^read_bytes: (\d+)/m.exec(io)![1]),
    };
  });
}

export function anonymousMbOf(member: Member) {
  return ifAlive(member, (pid) => memoryOf(pid).anonymousMb);
}

export function fileBytesOf(member: Member) {
  return statSync(join(member.dataDir, "member/snap/db"), { throwIfNoEntry: false })?.size;
}

/** A process leaves /proc, wholly or in part, before Node reports its exit. */
function ifAlive<T>(member: Member, read: (pid: number) => T): T | undefined {
  try {
    return read(member.pid);
  } catch {
    return undefined;
  }
}
