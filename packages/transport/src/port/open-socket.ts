/** Opens the socket for a URL. Errors have upstream's texts. */

import { lstatSync, rmdirSync, unlinkSync } from "node:fs";
import { isUnix, splitHostPort, systemReason, type Url } from "@etcd-ts/base";
import { type ListenAddress, ListeningSocket } from "./listening-socket.ts";

/** Throws if the address cannot be opened. No connections are accepted yet. */
export async function openSocket(
  url: Url,
  config: { readonly socketReusePort: boolean },
): Promise<ListeningSocket> {
  if (isUnix(url)) removeLeftOver(url.host);
  try {
    return await ListeningSocket.open(addressOf(url, config.socketReusePort));
  } catch (error) {
    const network = isUnix(url) ? "unix" : "tcp";
    throw new Error(`listen ${network} ${url.host}: bind: ${systemReason(error)}`);
  }
}

/** Replaces port 0 by the port that the system has chosen. */
export function boundUrl(url: Url, { port }: ListeningSocket): Url {
  if (isUnix(url)) return url;
  const host = url.host.replace(/:0+$/, `:${port}`);
  return { ...url, host, text: url.text.replace(url.host, host) };
}

function addressOf(url: Url, reusePort: boolean): ListenAddress {
  if (isUnix(url)) return { kind: "unix", path: url.host };
  const { host, port } = splitHostPort(url.host)!;
  return { kind: "tcp", host, port: Number(port), reusePort };
}

/** Removes the socket file of an earlier process, which would block the address. */
function removeLeftOver(path: string): void {
  try {
    if (lstatSync(path).isDirectory()) rmdirSync(path);
    else unlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return;
    throw new Error(`remove ${path}: ${systemReason(error)}`);
  }
}
