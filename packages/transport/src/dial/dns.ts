/**
 * DNS lookups, with Go's error texts.
 *
 * Node resolves host names on its thread pool, two at a time, and cannot cancel a lookup. Repeated
 * lookups of one unresponsive name would therefore delay all others. So each name has at most one
 * lookup in flight, and its result, good or bad, is reused for about a second.
 */

import { lookup, Resolver } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIP, isIPv4, SocketAddress } from "node:net";
import { Backoff } from "./backoff.ts";

// Captured, so that an application's fake timers do not stop connections.
const { setTimeout, performance } = globalThis;

const REUSE_MS = 1000;
const FIRST_RETRY_MS = 100;
/** How long a lookup may take before the last known addresses are used. */
const STALE_AFTER_MS = 250;
const NAMES_MAX = 1024;

type Addresses = readonly string[];

/** The lookups of one name. */
export class HostName {
  private readonly resolve: () => Promise<Addresses>;
  private readonly nowMs: () => number;
  private readonly backoff = new Backoff(FIRST_RETRY_MS, REUSE_MS);
  private latest: { readonly result: Promise<Addresses>; readonly overdue: Promise<void> } | undefined;
  /** When `latest` stops being reused. Infinite while it is in flight. */
  private expiresAtMs = 0;
  /** Cleared when the name server reports that the name does not exist. */
  private lastKnown: Addresses | undefined;

  constructor(resolve: () => Promise<Addresses>, nowMs = () => performance.now()) {
    this.resolve = resolve;
    this.nowMs = nowMs;
  }

  async addresses(allowStale: boolean): Promise<Addresses> {
    if (this.latest === undefined || this.nowMs() >= this.expiresAtMs) {
      const overdue = new Promise<void>((resolve) => setTimeout(resolve, STALE_AFTER_MS).unref());
      this.latest = { result: this.refresh(), overdue };
    }
    const { result, overdue } = this.latest;
    if (!allowStale) return result;
    await Promise.race([result.catch(() => {}), overdue]);
    return this.lastKnown ?? result;
  }

  private async refresh(): Promise<Addresses> {
    this.expiresAtMs = Number.POSITIVE_INFINITY;
    try {
      this.lastKnown = await this.resolve();
      this.expiresAtMs = this.nowMs() + REUSE_MS;
      this.backoff.reset();
      return this.lastKnown;
    } catch (error) {
      if (isNotFound(error as Error)) this.lastKnown = undefined;
      this.expiresAtMs = this.nowMs() + this.backoff.next();
      throw error;
    }
  }
}

/** Global, like the thread pool that it protects. */
const names = new Map<string, HostName>();

/**
 * Resolves a host to one or more IP addresses, through the hosts file and the search domains. With
 * `allowStale`, a slow or failing name server yields the last known addresses.
 */
export async function lookupHost(host: string, allowStale = false): Promise<Addresses> {
  if (isIP(host) !== 0) return [host];
  let name = names.get(host);
  if (name === undefined) {
    if (names.size === NAMES_MAX) names.delete(names.keys().next().value!);
    name = new HostName(async () => (await lookup(host, { all: true })).map(({ address }) => address));
    names.set(host, name);
  }
  return name.addresses(allowStale).catch((cause) => Promise.reject(lookupError(host, cause)));
}

/** Resolves an address to one canonical `ip:port`, IPv4 if possible, to compare it with others. */
export async function resolveAddress({
  host,
  port,
}: {
  host: string;
  port: number | string;
}): Promise<string> {
  // Sorted, because name servers rotate their records.
  const ips = [...(await lookupHost(host))].sort();
  const ip = ips.find(isIPv4) ?? new SocketAddress({ address: ips[0]!, family: "ipv6" }).address;
  return joinHostPort(ip, Number(port));
}

export interface SrvRecord {
  readonly host: string;
  readonly port: number;
  readonly priority: number;
  readonly weight: number;
}

/** The client endpoints of a domain, those with TLS first. Rejects if there are none. */
export async function lookupClientSrv(
  domain: string,
  serviceName: string,
): Promise<(SrvRecord & { readonly url: string })[]> {
  const lookUp = async (service: string, scheme: string) => {
    const records = await lookupSrv(service + (serviceName && `-${serviceName}`), domain);
    return records.map((record) => ({ ...record, url: `${scheme}://${record.host}:${record.port}` }));
  };
  const results = await Promise.allSettled([
    lookUp("etcd-client-ssl", "https"),
    lookUp("etcd-client", "http"),
  ]);
  const errors = results.flatMap((result) => (result.status === "rejected" ? [result.reason.message] : []));
  if (errors.length === results.length) throw new Error(`dns lookup errors: ${errors.join(" and ")}`);
  return results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
}

/**
 * Returns the targets of the SRV records of `_service._tcp.domain`, lowest priority first. Rejects
 * if there are none.
 */
export async function lookupSrv(service: string, domain: string): Promise<SrvRecord[]> {
  const name = `_${service}._tcp.${domain}`;
  const resolver = new Resolver({ timeout: 5000, tries: 2 });
  let failure: Error | undefined;
  for (const candidate of searchList(name, await readFile("/etc/resolv.conf", "utf8").catch(() => ""))) {
    try {
      const records = await resolver.resolveSrv(candidate);
      records.sort((a, b) => a.priority - b.priority);
      return records.map(({ name, ...record }) => ({ host: name.replace(/\.$/, ""), ...record }));
    } catch (error) {
      if (candidate === name) failure = error as Error;
    }
  }
  // An invalid name is sent to no server.
  const server = /^[\w.-]+$/.test(name) ? ` on ${resolver.getServers()[0]}:53` : "";
  throw lookupError(name + server, failure!);
}

/** The names to try, as in resolv.conf(5). Node applies search domains to host names only. */
export function searchList(name: string, resolvConf: string): readonly string[] {
  if (name.endsWith(".")) return [name];
  const domains = [...resolvConf.matchAll(/^(?:search|domain)[ \t]+(.*)/gm)].at(-1)?.[1]?.match(/\S+/g) ?? [];
  const qualified = domains.filter((domain) => domain !== ".").map((domain) => `${name}.${domain}`);
  const ndots = Number(/^options.*\bndots:(\d+)/m.exec(resolvConf)?.[1] ?? 1);
  return name.split(".").length > ndots ? [name, ...qualified] : [...qualified, name];
}

/** `host:port`, with brackets around an IPv6 address. */
export function joinHostPort(host: string, port: number | string): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

function lookupError(subject: string, cause: NodeJS.ErrnoException): Error {
  const temporary = cause.code === "ETIMEOUT" ? "i/o timeout" : "server misbehaving";
  return new Error(`lookup ${subject}: ${isNotFound(cause) ? "no such host" : temporary}`, { cause });
}

function isNotFound({ code = "" }: NodeJS.ErrnoException): boolean {
  return ["ENOTFOUND", "ENODATA", "EBADNAME", "EINVAL"].includes(code);
}
