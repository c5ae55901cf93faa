/**
 * The network of a chaos run. Each host is a network namespace on a subnet of its own. This process
 * is the router between them and runs their DNS server, so it can drop or delay any packet.
 *
 * The process must have private network and mount namespaces (see `main.ts`).
 */
import { type ChildProcess, execSync, spawn } from "node:child_process";
import { constants, openSync, readSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import koffi from "koffi";

/** Where the hosts reach the services of this process, such as DNS. */
export const ROUTER_ADDRESS = "10.7.0.1";
/** Resolves to the addresses of all hosts. */
export const CLUSTER_DNS_NAME = "cluster.chaos.test";
/** The routing table that leads into the delay line. */
const DELAY_TABLE = 100;

/** Reverts a fault. */
export type Undo = () => void;

export class Host {
  readonly name: string;
  readonly dnsName: string;
  /** The router's end of the link. */
  readonly link: string;
  private moves = 0;

  constructor(readonly index: number) {
    this.name = `m${index}`;
    this.dnsName = `${this.name}.chaos.test`;
    this.link = `link${index}`;
    const { name, link } = this;
    shell(`ip netns add ${name}
      ip link add ${link} type veth peer name eth0 netns ${name}
      ip addr add 10.7.${index}.1/24 dev ${link}
      ip link set ${link} up
      ip -n ${name} link set lo up
      ip -n ${name} link set eth0 up`);
    this.move();
  }

  get address(): string {
    return `10.7.${this.index}.${2 + (this.moves % 250)}`;
  }

  get subnet(): string {
    return `10.7.${this.index}.0/24`;
  }

  /** Takes a new address. Packets for the old one vanish. DNS is not updated. */
  move(): void {
    this.moves++;
    shell(`ip -n ${this.name} addr flush dev eth0
      ip -n ${this.name} addr add ${this.address}/24 dev eth0
      ip -n ${this.name} route replace default via 10.7.${this.index}.1`);
  }

  /** Ends its TCP connections with another host. Throws if the kernel cannot destroy sockets. */
  abortConnectionsTo({ subnet }: Host): void {
    const sockets = `ss -N ${this.name} -Ht state established dst ${subnet}`;
    shell(`${sockets} --kill; test -z "$(${sockets})"`);
  }
}

export class Network {
  readonly hosts: readonly Host[];
  private readonly hostsFile: string;
  private readonly dns: ChildProcess;
  private readonly delayLine: number;
  private chains = 0;

  constructor(hostCount: number, directory: string) {
    const resolverFile = join(directory, "resolv.conf");
    writeFileSync(resolverFile, `nameserver ${ROUTER_ADDRESS}\n`);
    for (const [setting, value] of Object.entries(ROUTER_SETTINGS))
      writeFileSync(`/proc/sys/net/ipv4/${setting}`, value);
    shell(`mount --bind '${resolverFile}' /etc/resolv.conf
      mkdir -p /run/netns
      mount -t tmpfs none /run/netns
      ip link set lo up
      ip addr add ${ROUTER_ADDRESS}/32 dev lo
      nft add table ip chaos
      nft 'add chain ip chaos quiet { type filter hook output priority 0; ip protocol icmp drop; }'`);
    this.delayLine = openTun("delay");
    shell(`ip link set delay up; ip route add default dev delay table ${DELAY_TABLE}`);
    this.hosts = Array.from({ length: hostCount }, (_, i) => new Host(i + 1));
    this.hostsFile = join(directory, "hosts");
    this.writeHostsFile();
    const flags = "--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/test/ --bogus-priv";
    this.dns = spawn("dnsmasq", [...flags.split(" "), `--addn-hosts=${this.hostsFile}`], { stdio: "ignore" });
  }

  /** Makes DNS return the current addresses. */
  updateDns(): void {
    this.writeHostsFile();
    this.dns.kill("SIGHUP");
  }

  /** Leaves DNS queries without a response. */
  freezeDns(): Undo {
    this.dns.kill("SIGSTOP");
    return () => this.dns.kill("SIGCONT");
  }

  /** Silently drops `percent` of the packets in one direction. Clients still reach every host. */
  drop(from: readonly Host[], to: readonly Host[], percent = 100): Undo {
    const set = (hosts: readonly Host[]) => `{ ${hosts.map(({ subnet }) => subnet)} }`;
    const share = percent < 100 ? `numgen random mod 100 < ${percent}` : "";
    return this.filter(`ip saddr ${set(from)} ip daddr ${set(to)} ${share} drop`);
  }

  /** Resets the TCP connections between a host and others, and refuses new ones. */
  reject(host: Host, others: readonly Host[]): Undo {
    const { subnet } = host;
    const set = `{ ${others.map((other) => other.subnet)} }`;
    const reset = "ip protocol tcp reject with tcp reset";
    const undo = this.filter(
      `ip saddr ${subnet} ip daddr ${set} ${reset}; ip saddr ${set} ip daddr ${subnet} ${reset}`,
    );
    // The filter resets only a sender. A member that just reads a stream would never notice.
    for (const other of others) other.abortConnectionsTo(host);
    return undo;
  }

  /** Drops both directions of other hosts' connections to one port. The host can still dial out. */
  dropPort({ subnet }: Host, port: number): Undo {
    return this.filter(
      `ip daddr ${subnet} tcp dport ${port} drop; ip saddr ${subnet} tcp sport ${port} drop`,
    );
  }

  /** Drops one direction of this process's connections to a port of the host. */
  dropOwn({ subnet }: Host, port: number, direction: "requests" | "responses"): Undo {
    return direction === "requests"
      ? this.filter(`ip daddr ${subnet} tcp dport ${port} drop`, "output")
      : this.filter(`ip saddr ${subnet} tcp sport ${port} drop`, "input");
  }

  /** Keeps the hosts, but not this process, from a service at `ROUTER_ADDRESS`. */
  blockRouterPort(port: number, verdict: "drop" | "reject"): Undo {
    const action = verdict === "drop" ? "drop" : "reject with tcp reset";
    return this.filter(`iif != lo tcp dport ${port} ${action}`, "input");
  }

  private filter(rules: string, hook = "forward"): Undo {
    const chain = `chain ip chaos drop${++this.chains}`;
    shell(`nft 'add ${chain} { type filter hook ${hook} priority 0; ${rules}; }'`);
    return () => shell(`nft 'flush ${chain}; delete ${chain}'`);
  }

  /**
   * Delays every packet that these hosts send to other hosts. Not every kernel has netem, so the
   * packets make a detour through this process. Only one delay can be active.
   */
  delay(from: readonly Host[], delayMs: number): Undo {
    const rules = (verb: string) =>
      shell(from.map(({ link }) => `ip rule ${verb} iif ${link} table ${DELAY_TABLE}`).join("\n"));
    const poller = setInterval(() => {
      for (const packet of readPackets(this.delayLine))
        setTimeout(() => writeSync(this.delayLine, packet), delayMs);
    }, 2);
    rules("add");
    return () => {
      rules("del");
      clearInterval(poller);
    };
  }

  private writeHostsFile(): void {
    const lines = this.hosts.map(({ address, dnsName }) => `${address} ${dnsName} ${CLUSTER_DNS_NAME}\n`);
    writeFileSync(this.hostsFile, lines.join(""));
  }
}

/**
 * Delayed packets arrive on another device than their sender's, so reverse-path filters are off.
 */
const ROUTER_SETTINGS = { ip_forward: "1", "conf/all/rp_filter": "0", "conf/default/rp_filter": "0" };

function shell(script: string): void {
  execSync(`set -e\n${script}`);
}

/** Creates a TUN device and returns its non-blocking descriptor. Constants: `linux/if_tun.h`. */
function openTun(name: string): number {
  const [TUNSETIFF, IFF_TUN, IFF_NO_PI, IFNAMSIZ] = [0x400454ca, 0x1, 0x1000, 16];
  const descriptor = openSync("/dev/net/tun", constants.O_RDWR | constants.O_NONBLOCK);
  const request = Buffer.alloc(40);
  request.write(name);
  request.writeUInt16LE(IFF_TUN | IFF_NO_PI, IFNAMSIZ);
  const ioctl = koffi.load("libc.so.6").func("int ioctl(int, unsigned long, void *)");
  if (ioctl(descriptor, TUNSETIFF, request) !== 0) throw new Error(`TUNSETIFF: errno ${koffi.errno()}`);
  return descriptor;
}

function* readPackets(descriptor: number): Generator<Buffer> {
  try {
    for (;;) {
      const buffer = Buffer.allocUnsafe(1500);
      yield buffer.subarray(0, readSync(descriptor, buffer));
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
  }
}
