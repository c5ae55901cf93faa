/** One machine of the cluster: a host on the network, a small disk, and the member's process. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { Member } from "@etcd-ts/harness";
import { Connection, type Identity } from "./connection.ts";
import type { Host, Undo } from "./network.ts";

export const CLIENT_PORT = 2379;
export const PEER_PORT = 2380;

export interface MachineOptions {
  readonly host: Host;
  readonly program: string;
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly root: Identity;
  readonly user: Identity;
  /** Called when the process exits although no fault gave it a reason. */
  readonly onCrash: (description: string) => void;
}

export class Machine {
  readonly host: Host;
  readonly member: Member;
  readonly root: Connection;
  readonly user: Connection;
  /** The executable of the next start. */
  program: string;
  /** The member ID, as of the last recovery. */
  id = 0n;
  /** Whether the member has a reason to exit: its disk is full, or it is leaving or joining. */
  mayExit = false;
  /** Rises whenever the process is paused, is told to stop, or ends. */
  interruptions = 0;
  private readonly onCrash: MachineOptions["onCrash"];
  private readonly logFile: string;
  private stopping: Promise<unknown> | undefined;

  private constructor(options: MachineOptions, member: Member, logFile: string) {
    this.host = options.host;
    this.member = member;
    this.root = new Connection(options.host, options.root);
    this.user = new Connection(options.host, options.user);
    this.program = options.program;
    this.onCrash = options.onCrash;
    this.logFile = logFile;
  }

  static async create(options: MachineOptions): Promise<Machine> {
    const { host, program, flags, env, directory } = options;
    const disk = join(directory, `${host.name}.disk`);
    mkdirSync(disk);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=800m", "none", disk]);
    const logFile = join(directory, `${host.name}.log`);
    const member = await Member.create({
      program,
      flags,
      env,
      name: host.name,
      host: host.dnsName,
      listenHost: "0.0.0.0",
      ports: [CLIENT_PORT, PEER_PORT],
      clientScheme: "https",
      peerScheme: "https",
      dataDir: join(disk, "data"),
      logFile,
      wrapper: ["nsenter", `--net=/run/netns/${host.name}`],
    });
    return new Machine(options, member, logFile);
  }

  /** How often the member has had a hint for an early election, also before its last start. */
  hintCount(): number {
    return readFileSync(this.logFile, "latin1").split("leader refuses connections").length - 1;
  }

  /** Starts the process unless it is running. Does not wait until it is ready. */
  start(): void {
    const { member, program } = this;
    if (member.isRunning || this.stopping !== undefined) return;
    member.launch(program);
    void member.ended().then(({ code, signal }) => {
      this.interruptions++;
      if (this.stopping !== undefined || this.mayExit) return;
      this.onCrash(`${member.name} (${program}) exited with ${code ?? signal}:\n${member.log.slice(-2000)}`);
    });
  }

  async stop(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    this.interruptions++;
    if (this.member.isRunning) this.stopping ??= this.member.stop(signal);
    await this.stopping;
    this.stopping = undefined;
  }

  /** Replaces the member by one without data, which joins the given cluster when it starts. */
  async wipe(initialCluster: string): Promise<void> {
    await this.stop();
    rmSync(this.member.dataDir, { recursive: true, force: true });
    this.member.initialCluster = initialCluster;
    const join = "--initial-cluster-state=existing";
    if (!this.member.flags.includes(join)) this.member.flags.push(join);
  }

  pause(): Undo {
    const signal = (name: NodeJS.Signals) => this.member.isRunning && process.kill(this.member.pid, name);
    this.interruptions++;
    signal("SIGSTOP");
    return () => signal("SIGCONT");
  }

  slowDisk(delayMs: number): Undo {
    return this.member.isRunning ? this.member.delaySyncs(delayMs) : () => {};
  }

  fillDisk(): Undo {
    this.mayExit = true;
    const disk = join(this.member.dataDir, "..");
    const ballast = join(disk, "ballast");
    const { bavail, bsize } = statfsSync(disk);
    // The member may take or release space meanwhile, so `cat` writes the rest, until it fails.
    const script = `fallocate -l ${bavail * bsize} "$0"; ! cat /dev/zero >> "$0"`;
    execFileSync("sh", ["-c", script, ballast], { stdio: "ignore" });
    return () => rmSync(ballast);
  }
}
