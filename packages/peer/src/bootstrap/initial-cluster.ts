/**
 * The first members of a new cluster, from `--initial-cluster`. Checks that this member is among
 * them, with the addresses that it advertises.
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  err,
  HERE,
  isUnix,
  type Logger,
  ok,
  type ParseResult,
  parseUrls,
  showUrls,
  sortUrls,
  splitHostPort,
  type Url,
} from "@etcd-ts/base";
import { resolveAddress } from "@etcd-ts/transport";

/** Names often appear in DNS some seconds after their machine has started. */
const RESOLVE_TIMEOUT_MS = 30_000;
const RESOLVE_INTERVAL_MS = 1000;

/** Maps names to sorted peer addresses. */
export type InitialCluster = ReadonlyMap<string, readonly Url[]>;

export function parseInitialCluster(text: string): ParseResult<InitialCluster> {
  const texts = new Map<string, string[]>();
  for (const part of text.split(",").filter((item) => item !== "")) {
    const at = part.indexOf("=");
    const [name, url] = at === -1 ? [part, ""] : [part.slice(0, at), part.slice(at + 1)];
    texts.set(name, [...(texts.get(name) ?? []), url]);
  }
  const cluster = new Map<string, readonly Url[]>();
  for (const [name, list] of texts) {
    const urls = parseUrls(list.join(","));
    if (!urls.ok) return err(`error setting up initial cluster: ${urls.reason}`);
    cluster.set(name, urls.value);
  }
  return ok(cluster);
}

/** Every member with every address, sorted: "a=http://…,b=http://…". */
export function showInitialCluster(cluster: InitialCluster): string {
  const pairs = [...cluster].flatMap(([name, urls]) => urls.map(({ text }) => `${name}=${text}`));
  return pairs.sort().join(",");
}

/** Returns an error text unless the cluster lists this member, and every URL only once. */
export function validateInitialCluster(cluster: InitialCluster, name: string): string | undefined {
  if (!cluster.has(name))
    return `couldn't find local name ${JSON.stringify(name)} in the initial cluster configuration`;
  const all = [...cluster.values()].flat();
  if (new Set(all.map(({ text }) => text)).size < all.length) {
    return `initial cluster ${showInitialCluster(cluster)} has duplicate url`;
  }
  return undefined;
}

/**
 * Returns an error text unless the member's URLs in the cluster, `own`, are those it advertises.
 */
export async function advertisedUrlsError(
  name: string,
  own: readonly Url[],
  advertised: readonly Url[],
  log: Pick<Logger, "info" | "warn">,
): Promise<string | undefined> {
  const reason = await urlDifference(advertised, own, log);
  if (reason === undefined) return undefined;
  const missing = own.filter(({ text }) => !advertised.some((url) => url.text === text));
  if (missing.length > 0) {
    const pairs = missing.map(({ text }) => `${name}=${text}`).join(",");
    return `--initial-cluster has ${pairs} but missing from --initial-advertise-peer-urls=${showUrls(advertised)} (${reason})`;
  }
  const besides = advertised.filter(({ text }) => !own.some((url) => url.text === text));
  const pairs = own.map(({ text }) => `${name}=${text}`).join(",");
  return `--initial-advertise-peer-urls has ${showUrls(besides)} but missing from --initial-cluster=${pairs}`;
}

/**
 * Returns how two sets of URLs differ, or undefined if they lead to the same addresses. Names are
 * resolved only if the texts differ, and failed lookups are retried for 30 seconds.
 */
export async function urlDifference(
  a: readonly Url[],
  b: readonly Url[],
  log: Pick<Logger, "info" | "warn">,
): Promise<string | undefined> {
  if (a.length !== b.length) return `len(${quotedList(a)}) != len(${quotedList(b)})`;
  if (textDifference(sortUrls(a), sortUrls(b)) === undefined) return undefined;
  const deadlineMs = performance.now() + RESOLVE_TIMEOUT_MS;
  const resolved: Url[] = [];
  for (const url of [...a, ...b]) {
    const outcome = await resolveUrl(url, deadlineMs, log);
    if (!outcome.ok) return outcome.reason;
    resolved.push(outcome.value);
  }
  return textDifference(sortUrls(resolved.slice(0, a.length)), sortUrls(resolved.slice(a.length)));
}

/** Like upstream, this leaves `localhost` as it is. */
async function resolveUrl(
  url: Url,
  deadlineMs: number,
  log: Pick<Logger, "info" | "warn">,
): Promise<ParseResult<Url>> {
  const address = isUnix(url) ? undefined : splitHostPort(url.host);
  if (address === undefined || address.host === "localhost") return ok(url);
  const fields = { url: url.text, host: url.host };
  for (;;) {
    try {
      const host = await resolveAddress(address);
      log.info(HERE, "resolved URL Host", { ...fields, "resolved-addr": host });
      return ok({ ...url, host, text: `${url.scheme}://${host}` });
    } catch (error) {
      const failure = { ...fields, "retry-interval": "1s", error: (error as Error).message };
      log.warn(HERE, "failed to resolve URL Host", failure);
      if (performance.now() >= deadlineMs) {
        log.warn(HERE, "failed to resolve URL Host; returning", failure);
        return err(`failed to resolve ${JSON.stringify(url.text)} (${failure.error})`);
      }
    }
    await sleep(RESOLVE_INTERVAL_MS);
  }
}

function textDifference(a: readonly Url[], b: readonly Url[]): string | undefined {
  const at = a.findIndex(({ text }, i) => text !== b[i]!.text);
  return at === -1
    ? undefined
    : `resolved urls: ${JSON.stringify(a[at]!.text)} != ${JSON.stringify(b[at]!.text)}`;
}

function quotedList(urls: readonly Url[]): string {
  return `[${urls.map(({ text }) => JSON.stringify(text)).join(" ")}]`;
}
