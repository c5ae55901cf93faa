/**
 * Checks that a peer's certificate matches the address from which it connects. As in upstream etcd,
 * the order is: IP addresses, a reverse lookup of the address, forward lookups of the names. Here a
 * wildcard matches any number of labels. A certificate without names is valid for every address.
 */

import { Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { lookupHost } from "../dial/dns.ts";
import { type AlternativeNames, normalizeAddress } from "./names.ts";

/** The lookups reject if there is no record, `addressesOf` with upstream's text. */
export interface NameService {
  addressesOf(name: string): Promise<readonly string[]>;
  namesOf(address: string): Promise<readonly string[]>;
}

/** A name server that ignores reverse lookups delays each connection by this time. */
const REVERSE_TIMEOUT_MS = 3000;

/** The hosts file, then DNS. */
export const SYSTEM_NAMES: NameService = {
  addressesOf: lookupHost,
  namesOf: shared(async (address) => {
    const names = namesInHostsFile(address);
    return names.length > 0
      ? names
      : new Resolver({ timeout: REVERSE_TIMEOUT_MS, tries: 1 }).reverse(address);
  }),
};

/** Returns upstream's error text, or undefined if the address matches. */
export async function checkPeerAddress(
  { addresses, names }: AlternativeNames,
  remoteAddress: string,
  service: NameService,
): Promise<string | undefined> {
  if (addresses.length === 0 && names.length === 0) return undefined;
  const remote = normalizeAddress(remoteAddress) ?? remoteAddress;
  if (addresses.includes(remote)) return undefined;
  if (names.length === 0) return `x509: certificate is valid for ${addresses.join(", ")}, not ${remote}`;
  for (const record of await service.namesOf(remote).catch(() => [])) {
    const host = record.replace(/\.$/, "");
    if (names.some((name) => (isWildcard(name) ? host.endsWith(name.slice(1)) : host === name)))
      return undefined;
  }
  let failure = "";
  for (const name of names.filter((name) => !isWildcard(name))) {
    try {
      if ((await service.addressesOf(name)).map(normalizeAddress).includes(remote)) return undefined;
    } catch (error) {
      failure = ` (${(error as Error).message})`;
    }
  }
  const quoted = names.map((name) => JSON.stringify(name)).join(" ");
  return `tls: ${JSON.stringify(remote)} does not match any of DNSNames [${quoted}]${failure}`;
}

function isWildcard(name: string): boolean {
  return name.startsWith("*.");
}

/** Node's reverse lookups return either the first name of an entry or its aliases, never both. */
function namesInHostsFile(address: string): readonly string[] {
  let text: string;
  try {
    text = readFileSync("/etc/hosts", "latin1");
  } catch {
    return [];
  }
  return text.split("\n").flatMap((line) => {
    const [first = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
    return normalizeAddress(first) === address ? names : [];
  });
}

/** Concurrent callers share one lookup, so that a peer that reconnects cannot queue up more. */
function shared<T>(resolve: (key: string) => Promise<T>): (key: string) => Promise<T> {
  const inFlight = new Map<string, Promise<T>>();
  return (key) => {
    const result = inFlight.get(key) ?? resolve(key).finally(() => inFlight.delete(key));
    inFlight.set(key, result);
    return result;
  };
}
