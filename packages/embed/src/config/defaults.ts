/**
 * Default values that depend on other settings: the data directory, the initial cluster, and the
 * addresses to advertise if a member listens on all of its addresses.
 */

import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { HERE, type Logger, parseUrls, splitHostPort, type Url } from "@etcd-ts/base";
import { DEFAULT_CLIENT_URLS, DEFAULT_NAME, DEFAULT_PEER_URLS } from "../flags/member-flags.ts";
import type { Settings } from "../flags/server-flags.ts";
import type { IsSet } from "./config.ts";

const ALL_ADDRESSES = "0.0.0.0";

/** The address at which other machines can reach this one, or the reason why it is unknown. */
export type DefaultHost = { readonly host: string } | { readonly reason: string };

/** Computes the initial cluster from other flags, unless the cluster is found by discovery. */
export function fillInitialCluster(settings: Settings, isSet: IsSet): void {
  if (isSet("initial-cluster")) return;
  const isFoundOtherwise = settings.discoverySrv !== "" || settings.discoveryEndpoints.length > 0;
  settings.initialCluster = isFoundOtherwise ? "" : clusterOf(DEFAULT_NAME, DEFAULT_PEER_URLS);
}

/** Makes and logs the adjustments that follow validation. */
export function fillDefaults(settings: Settings, defaultHost: () => DefaultHost, log: Logger): void {
  const isDefaultCluster = settings.initialCluster === clusterOf(DEFAULT_NAME, DEFAULT_PEER_URLS);
  advertiseHost(settings, defaultHost, log);
  if (
    isDefaultCluster &&
    settings.name !== "" &&
    (settings.name !== DEFAULT_NAME || hasOwnPeerUrls(settings))
  ) {
    settings.initialCluster = clusterOf(settings.name, settings.initialAdvertisePeerUrls);
  }
  if (settings.dataDir !== "") return;
  settings.dataDir = `${settings.name}.etcd`;
  log.warn(HERE, "'data-dir' was empty; using default", { "data-dir": settings.dataDir });
}

/**
 * A member without a name advertises other addresses than the default ones only if a host was
 * detected.
 */
function hasOwnPeerUrls({ initialAdvertisePeerUrls: urls, listenPeerUrls }: Settings): boolean {
  return urls !== DEFAULT_PEER_URLS && splitHostPort(listenPeerUrls[0]?.host ?? "")?.host === ALL_ADDRESSES;
}

function clusterOf(name: string, urls: readonly Url[]): string {
  return urls.map(({ text }) => `${name}=${text}`).join(",");
}

function advertiseHost(settings: Settings, defaultHost: () => DefaultHost, log: Logger): void {
  const peerPort = portOnAllAddresses(
    settings.listenPeerUrls,
    settings.initialAdvertisePeerUrls,
    DEFAULT_PEER_URLS,
  );
  const clientPort = portOnAllAddresses(
    settings.listenClientUrls,
    settings.advertiseClientUrls,
    DEFAULT_CLIENT_URLS,
  );
  if (peerPort === undefined && clientPort === undefined) return;
  const detected = defaultHost();
  if ("reason" in detected) {
    log.info(HERE, "failed to detect default host", { error: detected.reason });
    return;
  }
  const { host } = detected;
  if (peerPort !== undefined) settings.initialAdvertisePeerUrls = httpUrl(host, peerPort);
  if (clientPort !== undefined) settings.advertiseClientUrls = httpUrl(host, clientPort);
  log.info(HERE, "detected default host for advertise", { host });
}

function portOnAllAddresses(
  listen: readonly Url[],
  advertise: readonly Url[],
  initial: readonly Url[],
): string | undefined {
  const first = splitHostPort(listen[0]?.host ?? "");
  const isDefault = advertise.length === 1 && advertise[0]!.text === initial[0]!.text;
  return isDefault && first?.host === ALL_ADDRESSES ? first.port : undefined;
}

function httpUrl(host: string, port: string): readonly Url[] {
  const urls = parseUrls(`http://${host.includes(":") ? `[${host}]` : host}:${port}`);
  return urls.ok ? urls.value : [];
}

// Finds the machine's address on its default route, from the kernel's routing table (Linux).

const ROUTES = "/proc/net/route";

export function defaultHost(): DefaultHost {
  let table: string;
  try {
    table = readFileSync(ROUTES, "utf8");
  } catch {
    return { reason: "could not find default route" };
  }
  const device = defaultDevice(table);
  const address = device && networkInterfaces()[device]?.find(({ family }) => family === "IPv4")?.address;
  return address === undefined ? { reason: "could not find default route" } : { host: address };
}

/** The network device of the default route, whose destination and mask are zero. */
function defaultDevice(table: string): string | undefined {
  const routes = table
    .split("\n")
    .slice(1)
    .map((line) => line.trim().split(/\s+/));
  return routes.find(
    ([, destination, , , , , , mask]) => destination === "00000000" && mask === "00000000",
  )?.[0];
}
