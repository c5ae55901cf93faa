/**
 * Checks whether a member's certificate names the address from which the member connects: directly,
 * with a name that resolves to the address, or with a wildcard that matches a name of the address.
 * A certificate without names is valid for any address.
 */

import { lookup, reverse } from "node:dns/promises";

export interface NameService {
  /** Addresses of a name. Rejects if the name does not exist. */
  addressesOf(name: string): Promise<readonly string[]>;
  namesOf(address: string): Promise<readonly string[]>;
}

/** Uses the system's configuration, including its hosts file. */
export const SYSTEM_NAMES: NameService = {
  addressesOf: async (name) => (await lookup(name, { all: true })).map(({ address }) => address),
  namesOf: (address) => reverse(address),
};

export interface NamedBy {
  readonly addresses: readonly string[];
  readonly names: readonly string[];
}

/** Returns undefined if the address matches. */
export async function addressObjection(
  { addresses, names }: NamedBy,
  remote: string,
  service: NameService,
): Promise<string | undefined> {
  if (addresses.length === 0 && names.length === 0) return undefined;
  if (addresses.includes(remote)) return undefined;
  if (names.length === 0) return `x509: certificate is valid for ${addresses.join(", ")}, not ${remote}`;
  const failures: string[] = [];
  for (const name of names) {
    const isWildcard = name.startsWith("*.");
    const fits = isWildcard
      ? await resolvesBack(remote, name.slice(1), service)
      : await resolvesTo(name, remote, service, failures);
    if (fits) return undefined;
  }
  const shown = names.map((name) => JSON.stringify(name)).join(" ");
  const why = failures.length === 0 ? "" : ` (${failures.join(", ")})`;
  return `tls: ${JSON.stringify(remote)} does not match any of DNSNames [${shown}]${why}`;
}

async function resolvesTo(
  name: string,
  remote: string,
  service: NameService,
  failures: string[],
): Promise<boolean> {
  try {
    return (await service.addressesOf(name)).includes(remote);
  } catch {
    failures.push(`lookup ${name}: no such host`);
    return false;
  }
}

/** A wildcard matches one label. */
async function resolvesBack(remote: string, domain: string, service: NameService): Promise<boolean> {
  const names = await service.namesOf(remote).catch(() => []);
  return names.some((name) => {
    const host = name.replace(/\.$/, "");
    return host.endsWith(domain) && !host.slice(0, -domain.length).includes(".") && host !== domain;
  });
}
