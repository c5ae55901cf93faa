/** The addresses of a proxy: the one it listens on, and the endpoints that DNS provides. */

import { errorMessage, HERE, type Logger, parseUrl } from "@etcd-ts/base";
import type { ListeningSocket } from "@etcd-ts/transport";
import { ClientIdentity, type DialOptions, dial, lookupClientSrv, openSocket } from "@etcd-ts/transport";
import { ANY_NAME } from "./certificates.ts";
import type { CommonFlags } from "./flags.ts";

const DIAL_TIMEOUT_MS = 10_000;

export function dialOptions(): DialOptions {
  return {
    connectTimeoutMs: DIAL_TIMEOUT_MS,
    handshakeTimeoutMs: DIAL_TIMEOUT_MS,
    signal: new AbortController().signal,
  };
}

export function openListenAddress({ "listen-addr": address }: CommonFlags): Promise<ListeningSocket> {
  const url = parseUrl(`http://${address}`);
  if (!url.ok) throw new Error(`failed to validate listen address: ${address}`);
  return openSocket(url.value, { socketReusePort: false });
}

/**
 * The records of `--discovery-srv`, or none without that flag. DNS is not trusted: unless
 * `--insecure-discovery` is set, an endpoint must present a certificate for the domain itself.
 */
export async function discoverEndpoints(
  flags: CommonFlags,
  trustedCaFile: string,
  logger: Logger,
): ReturnType<typeof lookupClientSrv> {
  const domain = flags["discovery-srv"];
  if (domain === "") return [];
  const records = await lookupClientSrv(domain, flags["discovery-srv-name"]);
  const fields = (list: typeof records) => ({ "srv-server": domain, endpoints: list.map(({ url }) => url) });
  logger.info(HERE, "discovered cluster from SRV", fields(records));
  if (flags["insecure-discovery"]) return records;

  logger.info(HERE, "validating discovered SRV endpoints", fields(records));
  const identity = new ClientIdentity(
    { certFile: "", keyFile: "", trustedCaFile },
    {},
    { ...ANY_NAME, verify: true },
    logger,
  );
  const tls = () => ({ ...identity.options(), servername: domain });
  const errors = await Promise.all(
    records.map((record) => {
      if (!record.url.startsWith("https:")) return `"${record.url}" is insecure`;
      return dial(record, { ...dialOptions(), tls }).then(
        (socket) => void socket.destroy(),
        (error) => `"${record.url}" failed to dial (${errorMessage(error)})`,
      );
    }),
  );
  const valid = records.filter((_, index) => errors[index] === undefined);
  const error = errors.filter(Boolean).join();
  if (error === "") logger.info(HERE, "using validated discovered SRV endpoints", fields(valid));
  else logger.warn(HERE, "failed to validate discovered endpoints", { ...fields(valid), error });
  return valid;
}
