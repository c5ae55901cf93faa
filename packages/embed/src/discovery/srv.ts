/**
 * `--discovery-srv`: the members are the targets of a domain's SRV records. A member recognizes its
 * own record by the address that it resolves to. The others have numbers as names until they
 * publish their own; member IDs depend only on URLs, so all members compute the same cluster.
 */

import { err, HERE, type Logger, ok, type ParseResult, splitHostPort, type Url } from "@etcd-ts/base";
import { lookupSrv, resolveAddress } from "@etcd-ts/transport";

/** The server flags of the same names. */
export interface SrvConfig {
  readonly name: string;
  readonly discoverySrv: string;
  readonly discoverySrvName: string;
  readonly initialAdvertisePeerUrls: readonly Url[];
}

interface Target {
  readonly url: string;
  readonly isLocal: boolean;
}

const SERVICES = { https: "etcd-server-ssl", http: "etcd-server" };

/** Returns the members in the syntax of `--initial-cluster`. */
export async function clusterFromSrv(config: SrvConfig, log: Logger): Promise<ParseResult<string>> {
  const { name, discoverySrvName: suffix } = config;
  const entries: string[] = [];
  const errors: string[] = [];
  let others = 0;
  const nextName = (): string => (String(others++) === name ? nextName() : String(others - 1));
  for (const [scheme, base] of Object.entries(SERVICES)) {
    const service = suffix === "" ? base : `${base}-${suffix}`;
    let error: string | undefined;
    try {
      for (const { url, isLocal } of await targetsOf(service, scheme, config, log))
        entries.push(`${isLocal ? name : nextName()}=${url}`);
    } catch (thrown) {
      error = `error querying DNS SRV records for _${service} ${(thrown as Error).message}`;
      errors.push(error);
    }
    log.info(HERE, `get cluster for ${base} SRV`, {
      "service-scheme": scheme,
      "service-name": service,
      "server-name": name,
      "discovery-srv": config.discoverySrv,
      "advertise-peer-urls": config.initialAdvertisePeerUrls.map(({ text }) => text),
      "found-cluster": entries,
      error,
    });
  }
  if (errors.length > 0)
    log.warn(HERE, "failed to resolve during SRV discovery", { error: errors.join("\n") });
  if (entries.length === 0) return err(errors.join("\n"));
  for (const node of entries) log.info(HERE, "got bootstrap from DNS for etcd-server", { node });
  if (entries.some((entry) => entry.startsWith(`${name}=`))) return ok(entries.join(","));
  return err(`cannot find local etcd member ${JSON.stringify(name)} in SRV records`);
}

/** Skips unusable records, as upstream members do. Rejects if none is left. */
async function targetsOf(service: string, scheme: string, config: SrvConfig, log: Logger): Promise<Target[]> {
  const advertised = config.initialAdvertisePeerUrls;
  const addresses = await Promise.all(
    advertised.map(({ host }) => resolveAddress(splitHostPort(host) ?? { host, port: 0 })),
  );
  const targets: Target[] = [];
  let failure = new Error("no records");
  for (const record of await lookupSrv(service, config.discoverySrv)) {
    const url = `${scheme}://${record.host}:${record.port}`;
    try {
      const own = advertised[addresses.indexOf(await resolveAddress(record))];
      if (own !== undefined && own.scheme !== scheme)
        throw new Error(
          `bootstrap at ${url} from DNS for ${service} has scheme mismatch with expected peer ${own.text}`,
        );
      targets.push({ url, isLocal: own !== undefined });
    } catch (error) {
      failure = error as Error;
      log.warn(HERE, "ignored SRV record", { url, error: failure.message });
    }
  }
  if (targets.length === 0) throw failure;
  return targets;
}
