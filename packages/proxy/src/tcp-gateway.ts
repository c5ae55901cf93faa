/** `etcd gateway`: forwards each TCP connection to one member, without looking at its bytes. */

import type { Socket } from "node:net";
import {
  errorMessage,
  formatMilliseconds,
  HERE,
  type Logger,
  notifyInitDaemon,
  splitHostPort,
} from "@etcd-ts/base";
import { splitEndpoint } from "@etcd-ts/client";
import { defaultLog } from "@etcd-ts/logging";
import { dial, joinHostPort, lookupHost, type SrvRecord } from "@etcd-ts/transport";
import { dialOptions, discoverEndpoints, openListenAddress } from "./addresses.ts";
import { type GatewayFlags, timerMs } from "./flags.ts";

/** Upstream's value for `--retry-delay=0`. */
const DEFAULT_RETRY_DELAY_MS = 300_000;
const TCP_KEEPALIVE_MS = 30_000;
/** RFC 2782 gives a record of weight 0 a very small share beside weighted ones. */
const WEIGHT_MIN = 0.01;

export async function startGateway(flags: GatewayFlags): Promise<void> {
  const logger = defaultLog();
  logger.info(HERE, "Running: ", { args: process.argv.slice(1) });
  const discovered = await discoverEndpoints(flags, flags["trusted-ca-file"], logger);
  const endpoints = discovered.length > 0 ? discovered : flags.endpoints.map(parseEndpoint);
  if (endpoints.length === 0) throw new Error("no endpoints found");
  await rejectLoops(flags["listen-addr"], endpoints);
  const gateway = new TcpGateway(endpoints, timerMs(flags["retry-delay"]) || DEFAULT_RETRY_DELAY_MS, logger);
  (await openListenAddress(flags)).accept((socket) => void gateway.forward(socket));
  notifyInitDaemon(logger);
  logger.info(HERE, "ready to proxy client requests", { endpoints: endpoints.map(addressOf) });
}

class TcpGateway {
  /** Endpoints whose last dial failed. They are used only if all others fail. */
  private readonly inactive = new Set<SrvRecord>();
  private readonly credits = new Map<SrvRecord, number>();

  constructor(
    private readonly endpoints: readonly SrvRecord[],
    private readonly retryDelayMs: number,
    private readonly logger: Logger,
  ) {
    this.scheduleProbes();
  }

  async forward(client: Socket): Promise<void> {
    client.on("error", () => client.destroy());
    for (let untried = this.endpoints; untried.length > 0 && !client.destroyed; ) {
      const active = untried.filter((endpoint) => !this.inactive.has(endpoint));
      const chosen = this.choose(active.length > 0 ? active : untried);
      const member = await this.connect(chosen);
      if (member !== undefined) return splice(client, member);
      untried = untried.filter((endpoint) => endpoint !== chosen);
    }
    client.destroy();
  }

  /** Smooth weighted round-robin among the candidates with the best priority. */
  private choose(candidates: readonly SrvRecord[]): SrvRecord {
    const best = Math.min(...candidates.map(({ priority }) => priority));
    const eligible = candidates.filter(({ priority }) => priority === best);
    const creditOf = (endpoint: SrvRecord) => this.credits.get(endpoint) ?? 0;
    const chosen = eligible.reduce((a, b) => (creditOf(b) > creditOf(a) ? b : a));
    for (const endpoint of eligible) {
      const weight = endpoint.weight || WEIGHT_MIN;
      this.credits.set(endpoint, creditOf(endpoint) + weight);
      this.credits.set(chosen, creditOf(chosen) - weight);
    }
    return chosen;
  }

  private async connect(endpoint: SrvRecord): Promise<Socket | undefined> {
    const address = addressOf(endpoint);
    try {
      const socket = await dial(endpoint, dialOptions());
      if (this.inactive.delete(endpoint)) this.logger.info(HERE, "activated", { address });
      return socket;
    } catch (error) {
      const message = this.inactive.has(endpoint)
        ? "failed to activate endpoint (stay inactive for another interval)"
        : "deactivated endpoint";
      this.inactive.add(endpoint);
      this.logger.warn(HERE, message, {
        address,
        interval: formatMilliseconds(this.retryDelayMs),
        error: errorMessage(error),
      });
      return undefined;
    }
  }

  private scheduleProbes(): void {
    setTimeout(async () => {
      await Promise.all([...this.inactive].map(async (it) => (await this.connect(it))?.destroy()));
      this.scheduleProbes();
    }, this.retryDelayMs);
  }
}

/** When one side closes, the other is closed after its buffered output. */
function splice(client: Socket, member: Socket): void {
  if (client.destroyed) return void member.destroy();
  member.on("error", () => member.destroy()).setKeepAlive(true, TCP_KEEPALIVE_MS);
  client.on("close", () => member.destroySoon()).setNoDelay();
  member.on("close", () => client.destroySoon());
  client.pipe(member).pipe(client);
}

function parseEndpoint(text: string): SrvRecord {
  const address = splitHostPort(splitEndpoint(text, false)[1]);
  const port = Number(address?.port);
  if (address === undefined || !(port > 0 && port < 65_536))
    throw new Error(`error parsing endpoint ${JSON.stringify(text)}`);
  return { host: address.host, port, priority: 0, weight: 0 };
}

/** A gateway that connects to itself would run out of file descriptors. */
async function rejectLoops(listenAddress: string, endpoints: readonly SrvRecord[]): Promise<void> {
  const resolve = (role: string, host: string) =>
    lookupHost(host).catch(() => Promise.reject(new Error(`failed to resolve ${role} host: ${host}`)));
  const listen = splitHostPort(listenAddress);
  if (listen === undefined) throw new Error(`failed to validate listen address: ${listenAddress}`);
  const own = await resolve("listen", listen.host || "::");
  const isWildcard = own.includes("0.0.0.0") || own.includes("::");
  const isOwn = (ip: string) => own.includes(ip) || (isWildcard && /^(127\.|::1$)/.test(ip));
  for (const { host, port } of endpoints) {
    const ip = (await resolve("endpoint", host)).find(isOwn);
    if (ip !== undefined && port === Number(listen.port))
      throw new Error(
        `SRV or endpoint (${host}:${port}->${ip}:${port}) should not resolve to the gateway listen addr (${listenAddress})`,
      );
  }
}

function addressOf({ host, port }: SrvRecord): string {
  return joinHostPort(host, port);
}
