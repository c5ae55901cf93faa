/**
 * The ways in which applications reach a cluster. The load balancer and the proxies run on the
 * router, and no fault hits them.
 */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { connect as connectTls } from "node:tls";
import type { ConnectOptions } from "@etcd-ts/client";
import { Member, ours, upstream } from "@etcd-ts/harness";
import { type ChaosCluster, LOGIN } from "../cluster.ts";
import { CLIENT_PORT } from "../machine.ts";
import { CLUSTER_DNS_NAME } from "../network.ts";
import type { Activity, Round } from "./history.ts";

export interface PathContext {
  readonly cluster: ChaosCluster;
  readonly directory: string;
  readonly onCrash: (description: string) => void;
}

/** Returns the options of a new client. `index` is below the number of members. */
export type OptionsFactory = (index: number) => ConnectOptions | Promise<ConnectOptions>;

export interface Path {
  /** Starts what the path needs. */
  open(context: PathContext): Promise<OptionsFactory>;
  /** Whether an activity may stop during a round that leaves a quorum. Safety has no exceptions. */
  excuses?(activity: Activity, round: Round): boolean;
}

const credentials = { user: LOGIN.name, password: LOGIN.password };

export const PATHS: Readonly<Record<string, Path>> = {
  /** Each client's list starts at another member. */
  list: {
    async open({ cluster }) {
      const urls = urlsOf(cluster);
      return (i) => direct(cluster, [...urls.slice(i), ...urls.slice(0, i)]);
    },
  },

  dns: {
    open:
      async ({ cluster }) =>
      () =>
        direct(cluster, [`${CLUSTER_DNS_NAME}:${CLIENT_PORT}`]),
  },

  /** Round-robin over the connections of all clients, without health checks. */
  balancer: {
    async open({ cluster }) {
      const { hosts } = cluster.network;
      let turn = 0;
      const address = await relay(() => connect(CLIENT_PORT, hosts[turn++ % hosts.length]!.address));
      return () => direct(cluster, [address], CLUSTER_DNS_NAME);
    },
  },

  proxy: {
    async open(context) {
      const { authority } = context.cluster;
      const { cert, key } = authority.issue({});
      const flags = Object.entries({ cacert: authority.cert, cert, key }).map(([name, text]) => {
        const file = join(context.directory, `proxy.${name}.pem`);
        writeFileSync(file, text);
        return `--${name}=${file}`;
      });
      const endpoints = await startProxy(context, "proxy", ours("etcd"), urlsOf(context.cluster), flags);
      return () => ({ endpoints, credentials });
    },
  },

  /**
   * It cannot renew a lease with a token, and rejects a certificate that names a user. So a TLS
   * tunnel to each member presents the user's certificate for it.
   */
  "upstream-proxy": {
    async open(context) {
      const { authority, network } = context.cluster;
      const identity = { ca: authority.cert, ...authority.issue({ commonNames: [LOGIN.name] }) };
      const tls = { ...identity, servername: CLUSTER_DNS_NAME, ALPNProtocols: ["h2"] };
      const tunnels = await Promise.all(
        network.hosts.map((host) => relay(() => connectTls(CLIENT_PORT, host.address, tls))),
      );
      const endpoints = await startProxy(context, "upstream-proxy", upstream("etcd"), tunnels, []);
      return () => ({ endpoints });
    },
    // It keeps watches on a sick member, and sends it a share of all calls. Only work that takes a
    // single call gets through in time.
    excuses: (activity, round) => round.leavesMemberSick && activity !== "write",
  },

  /** Each client knows one member. Only here does a holder stay with a deposed leader. */
  member: {
    open:
      async ({ cluster }) =>
      (i) =>
        direct(cluster, [urlsOf(cluster)[i]!]),
    // A client has nowhere to go while its member is faulty.
    excuses: () => true,
  },
};

function urlsOf({ machines }: ChaosCluster): string[] {
  return machines.map(({ member }) => member.clientUrl);
}

function direct({ authority }: ChaosCluster, endpoints: string[], serverName?: string): ConnectOptions {
  const { cert, key } = authority.issue({ commonNames: ["nobody"] });
  return { endpoints, credentials, tls: { ca: authority.cert, cert, key, serverName } };
}

/** Forwards each connection to one that `dial` opens. Returns the address to connect to. */
async function relay(dial: () => Socket): Promise<string> {
  const server = createServer({ noDelay: true }, (near) => {
    const far = dial().setNoDelay();
    pipeline(near, far, near, () => far.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Returns the proxy's URL. */
async function startProxy(
  { directory, onCrash }: PathContext,
  name: string,
  program: string,
  endpoints: readonly string[],
  flags: readonly string[],
): Promise<string> {
  const proxy = await Member.create({
    program,
    proxy: "grpc-proxy",
    flags: [`--endpoints=${endpoints}`, "--dial-keepalive-time=10s", "--dial-keepalive-timeout=5s", ...flags],
    dataDir: join(directory, name),
    logFile: join(directory, `${name}.log`),
  });
  await proxy.start();
  void proxy.ended().then(() => onCrash(`${name} exited:\n${proxy.log.slice(-2000)}`));
  return proxy.clientUrl;
}
