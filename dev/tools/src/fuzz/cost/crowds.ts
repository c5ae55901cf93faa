/**
 * The cost search for many connections: a crowd waits in one stage on one port, and then all of it
 * sends at the same moment, and later disconnects at the same moment. The member is stopped
 * meanwhile, so that it finds everything in one turn. Half of the crowd shares an address.
 */

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { type ConnectionOptions, connect as connectTls, createSecureContext } from "node:tls";
import { CertificateDirectory, Cluster, freePort, type Member } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { Probe } from "./probe.ts";
import { type Credentials, type Service, STAGES } from "./stages.ts";

/** A third of the election timeout. Reading from thousands of sockets is not sliced. */
const TURN_MS_MAX = 300;
/** The rest of a burst is cancelled after this much CPU time. */
const BURST_CPU_MS_MAX = 1500;
const IDLE_TURNS = 50;
const CONNECTING_MAX = 100;

interface Port {
  readonly flag: string;
  readonly services: readonly Service[];
}

const HTTP: readonly Service[] = ["tcp", "http1", "metrics", "gateway"];
/** Only the peers' TLS port demands a certificate. */
const PORTS = {
  client: { flag: "client", services: ["tcp", "grpc"] },
  "client-tls": { flag: "client", services: ["tcp", "tls", "grpc"] },
  "client-http": { flag: "client-http", services: HTTP },
  "client-http-tls": { flag: "client-http", services: [...HTTP, "tls"] },
  metrics: { flag: "metrics", services: ["tcp", "http1", "metrics"] },
  peer: { flag: "peer", services: ["tcp", "http1"] },
  "peer-tls": { flag: "peer", services: ["tcp", "tls", "http1"] },
} as const satisfies Record<string, Port>;
type PortName = keyof typeof PORTS;

/** Brings a new connection into a stage. The result sends its part of the burst. */
type Prepare = (socket: Socket) => Promise<() => unknown>;

interface Crowd {
  /** Such as `client-tls/anonymous/logins`. */
  readonly name: string;
  readonly port: PortName;
  readonly prepare: Prepare;
}

/** Measures the crowds whose names match. Returns whether all turns were short enough. */
export async function measureCrowds(program: string, size: number, names: RegExp): Promise<boolean> {
  const target = new Target();
  try {
    await target.start(program);
    const crowds = (await crowdsOf(target)).filter(({ name }) => names.test(name));
    let failures = 0;
    for (const crowd of crowds) {
      const { open, ...turns } = await target.measure(crowd, size);
      const isLong = Math.max(...Object.values(turns)) > TURN_MS_MAX;
      const figures = Object.entries(turns).map(([phase, ms]) => `${phase} ${ms.toFixed(0).padStart(4)} ms`);
      console.log(
        `${crowd.name.padEnd(50)}${String(open).padStart(5)} open  ${figures.join("  ")}${isLong ? "  too long" : ""}`,
      );
      if (isLong) failures++;
    }
    console.log(`${failures} of ${crowds.length} crowds of ${size} caused a turn above ${TURN_MS_MAX} ms`);
    return failures === 0 && crowds.length > 0;
  } finally {
    await target.dispose();
  }
}

async function crowdsOf(target: Target): Promise<Crowd[]> {
  const crowds: Crowd[] = [];
  const hello = await firstFlight();
  for (const port of Object.keys(PORTS) as PortName[]) {
    const { services }: Port = PORTS[port];
    const add = (name: string, prepare: Prepare) => crowds.push({ name: `${port}/${name}`, port, prepare });
    if (services.includes("tls")) {
      add("anonymous/hello", sending(Buffer.alloc(0), hello));
      add("anonymous/rest-of-hello", sending(hello.subarray(0, 10), hello.subarray(10)));
      add("anonymous/second-flight", (socket) => withholdSecondFlight(socket, target.tls));
    }
    for (const [name, { service, bytes }] of Object.entries(STAGES)) {
      if (!services.includes(service)) continue;
      if (service === "tcp") add(`anonymous/${name}`, sending(...bytes({})));
      else
        for (const [caller, credentials] of Object.entries(target.callersOf(port))) {
          const prepare = sending(...bytes(credentials));
          const tls = { ...target.tls, ALPNProtocols: [service === "grpc" ? "h2" : "http/1.1"] };
          add(`${caller}/${name}`, services.includes("tls") ? overTls(prepare, tls) : prepare);
        }
    }
  }
  return crowds;
}

function sending(before: Buffer, burst: Buffer): Prepare {
  return async (socket) => {
    socket.resume().write(before);
    return () => socket.write(burst);
  };
}

function overTls(prepare: Prepare, options: ConnectionOptions): Prepare {
  return async (socket) => {
    const secured = connectTls({ ...options, socket }).on("error", () => {});
    await new Promise((resolve) => secured.once("secureConnect", resolve).once("close", resolve));
    return await prepare(secured);
  };
}

/** A ClientHello with the costliest key exchange. */
function firstFlight(): Promise<Buffer> {
  return new Promise((write) => connectTls({ socket: new Duplex({ read() {}, write }), ecdhCurve: "P-521" }));
}

function withholdSecondFlight(socket: Socket, options: ConnectionOptions): ReturnType<Prepare> {
  return new Promise((resolve) => {
    let flights = 0;
    const write = (flight: Buffer, _: unknown, done: () => void) => {
      if (flights++ === 0) socket.write(flight, done);
      else resolve(() => socket.write(flight));
    };
    const wire = new Duplex({ read() {}, write });
    socket.on("data", (bytes) => wire.push(bytes)).on("close", () => resolve(() => {}));
    connectTls({ ...options, socket: wire }).on("error", () => {});
  });
}

/** A member with auth and all kinds of ports, and a second one so that reads wait for a quorum. */
class Target {
  readonly tls: ConnectionOptions;
  private readonly certificates = new CertificateDirectory();
  private readonly tlsFlags: string[];
  private readonly probe = new Probe();
  private readonly ports = new Map<string, number>();
  private readonly members: Member[] = [];
  private token = "";
  private clusterId = "";

  constructor() {
    const authority = new TestAuthority("crowds");
    // Without names, a peer may connect from any address.
    const secureContext = createSecureContext(authority.issue({ usage: "both" }));
    this.tls = { secureContext, rejectUnauthorized: false };
    const own = authority.issue({ names: ["127.0.0.1"], usage: "both" });
    const files = { "cert-file": own.cert, "key-file": own.key };
    this.tlsFlags = [
      ...Object.entries(files).flatMap(([flag, text]) => {
        const path = this.certificates.write(flag, text);
        return [`--${flag}=${path}`, `--peer-${flag}=${path}`];
      }),
      `--peer-trusted-ca-file=${this.certificates.write("ca", authority.cert)}`,
    ];
  }

  async start(program: string): Promise<void> {
    const urls = new Map<string, string[]>();
    for (const [name, { flag }] of Object.entries(PORTS)) {
      this.ports.set(name, await freePort());
      urls.set(flag, [...(urls.get(flag) ?? []), this.urlOf(name)]);
    }
    const flags = [...this.tlsFlags, "--bcrypt-cost=4", "--auth-token-ttl=1000000", "--unsafe-no-fsync"];
    const listen = [...urls].map(([flag, list]) => `--listen-${flag}-urls=${list}`);
    const ports = [this.ports.get("client")!, this.ports.get("peer")!] as const;
    const cluster = await Cluster.of([
      { program, env: this.probe.env, ports, flags: [...flags, ...listen] },
      { program, flags },
    ]);
    this.members.push(...cluster.members);
    await cluster.start();
    const root = { name: "root", password: "secret" };
    await this.post("user/add", root);
    await this.post("user/grant", { user: "root", role: "root" });
    await this.post("enable", {});
    const { header, token } = await this.post("authenticate", root);
    this.token = token;
    this.clusterId = BigInt(header.cluster_id).toString(16);
  }

  callersOf(port: PortName): Readonly<Record<string, Credentials>> {
    if (port === "metrics") return { anonymous: {} };
    if (port === "peer-tls") return { authenticated: {} };
    const authenticated =
      port === "peer" ? { "x-etcd-cluster-id": this.clusterId } : { authorization: this.token };
    return { anonymous: {}, authenticated };
  }

  /**
   * Returns the longest turn of each phase in milliseconds of CPU time, and how many connections
   * were still open for the burst.
   */
  async measure({ port, prepare }: Crowd, size: number) {
    const sockets: Socket[] = [];
    const senders: (() => unknown)[] = [];
    const connectSome = async () => {
      while (sockets.length < size) {
        const i = sockets.length;
        const localAddress = i % 2 === 0 ? "127.1.0.0" : `127.1.${i >> 8}.${i & 255}`;
        const socket = connect({ host: "127.0.0.1", port: this.ports.get(port)!, localAddress });
        sockets.push(socket.on("error", () => {}));
        await once(socket, "connect");
        senders.push(await prepare(socket));
      }
    };
    await this.probe.read(0);
    await Promise.all(Array.from({ length: CONNECTING_MAX }, connectSome));
    return {
      connect: await this.longestTurn(Infinity),
      open: sockets.filter((socket) => !socket.destroyed).length,
      burst: await this.atOnce(senders, BURST_CPU_MS_MAX),
      close: await this.atOnce(
        sockets.map((socket) => () => socket.destroyed || socket.resetAndDestroy()),
        Infinity,
      ),
    };
  }

  async dispose(): Promise<void> {
    await Promise.all(this.members.map((it) => it.dispose()));
    this.certificates.remove();
  }

  private async atOnce(actions: readonly (() => unknown)[], cpuMsMax: number): Promise<number> {
    const { child } = this.members[0]!.process;
    child.kill("SIGSTOP");
    for (const action of actions) action();
    await setImmediate();
    child.kill("SIGCONT");
    return await this.longestTurn(cpuMsMax);
  }

  /** Until the member is idle, or has used this much CPU time. */
  private async longestTurn(cpuMsMax: number): Promise<number> {
    let [longestMs, usedMs] = [0, 0];
    for (;;) {
      const reading = await this.probe.read(IDLE_TURNS);
      if (reading === undefined)
        throw new Error(`the member has ended:\n${this.members[0]!.log.slice(-2000)}`);
      longestMs = Math.max(longestMs, reading.longestTurnMs);
      usedMs += reading.cpuMs;
      if (reading.isIdle || usedMs > cpuMsMax) return longestMs;
    }
  }

  private urlOf(port: string): string {
    return `${port.endsWith("-tls") ? "https" : "http"}://127.0.0.1:${this.ports.get(port)}`;
  }

  private async post(path: string, request: object) {
    const options = { method: "POST", body: JSON.stringify(request) };
    const response = await fetch(`${this.urlOf("client-http")}/v3/auth/${path}`, options);
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
    return JSON.parse(text);
  }
}
