/** `--discovery-srv`: reads endpoints from the SRV records of a domain. */

import { errorText } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { lookupSrv } from "@etcd-ts/dialer";
import type { Session } from "./session.ts";

const SERVICES = [
  { service: "etcd-client-ssl", scheme: "https" },
  { service: "etcd-client", scheme: "http" },
] as const;

/** Returns undefined if the flag is not set. */
export async function discoveredEndpoints(session: Session): Promise<readonly string[] | undefined> {
  const domain = session.text("discovery-srv");
  if (domain === "") return undefined;
  const name = session.text("discovery-srv-name");
  const lists = await Promise.allSettled(
    SERVICES.map(({ service, scheme }) => endpointsOf(service + (name && `-${name}`), domain, scheme)),
  );
  // One of the two services is enough.
  const found = lists.flatMap((list) => (list.status === "fulfilled" ? list.value : []));
  const failures = lists.flatMap((list) => (list.status === "rejected" ? [errorText(list.reason)] : []));
  if (failures.length === SERVICES.length)
    throw new CommandError(EXIT_ERROR, `dns lookup errors: ${failures.join(" and ")}`);
  return session.isSet("insecure-discovery") ? found : found.filter(isSecure);
}

async function endpointsOf(service: string, domain: string, scheme: string): Promise<readonly string[]> {
  return (await lookupSrv(service, domain)).map(({ host, port }) => `${scheme}://${host}:${port}`);
}

function isSecure(endpoint: string): boolean {
  if (!endpoint.startsWith("http://")) return true;
  process.stderr.write(`ignoring discovered insecure endpoint ${JSON.stringify(endpoint)}\n`);
  return false;
}
