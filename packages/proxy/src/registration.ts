/**
 * Proxies register under `--resolver-prefix`, and present themselves as the cluster's members, so
 * that clients which synchronize their endpoints stay with the proxies. The records have the format
 * of clientv3's `naming/endpoints`, and are shared with upstream's proxies.
 */

import { once } from "node:events";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { HERE, type Logger, utf8Bytes, utf8String } from "@etcd-ts/base";
import { errorText, type KeepAlive, keepGranted, nowMs, prefixEnd, type RpcClient } from "@etcd-ts/client";
import { createMember, decodeKeyValue, KVService, LeaseService, type Member } from "@etcd-ts/proto";
import type { GrpcProxyFlags } from "./flags.ts";

const RETRY_DELAY_MS = 1000;
const TIMEOUT = { timeoutMs: 5000 };

/** Keeps this proxy registered for as long as it runs. */
export async function register(client: RpcClient, flags: GrpcProxyFlags, logger: Logger): Promise<never> {
  const { "advertise-client-url": addr, "resolver-ttl": ttl } = flags;
  const key = utf8Bytes(prefixOf(flags) + addr);
  const value = utf8Bytes(
    JSON.stringify({ Op: 0, Addr: addr, Metadata: JSON.stringify({ name: hostname() }) }),
  );
  for (;;) {
    let lease: KeepAlive | undefined;
    try {
      const sentMs = nowMs();
      lease = await keepGranted(
        client,
        await client.unary(LeaseService.methods.leaseGrant, { ttl }, TIMEOUT),
        sentMs,
      );
      await client.unary(KVService.methods.put, { key, value, lease: lease.id }, TIMEOUT);
      logger.info(HERE, "registered session with lease", { addr, "lease-ttl": ttl });
      const { signal } = lease;
      if (!signal.aborted) await once(signal, "abort");
      logger.warn(HERE, "session expired; possible network partition or server restart");
      logger.warn(HERE, "creating a new session to rejoin");
    } catch (error) {
      lease?.stop();
      logger.warn(HERE, "failed to create a session", { error: errorText(error) });
    }
    await sleep(RETRY_DELAY_MS);
  }
}

/** The registered proxies, or only this one if they cannot be read. */
export async function listProxies(client: RpcClient, flags: GrpcProxyFlags): Promise<Member[]> {
  const self = [createMember({ name: hostname(), clientUrls: [flags["advertise-client-url"]] })];
  if (flags["resolver-prefix"] === "") return self;
  const key = utf8Bytes(prefixOf(flags));
  const request = { key, rangeEnd: prefixEnd(key), serializable: true };
  const members = await client.unary(KVService.methods.range, request, TIMEOUT).then(
    ({ kvs }) => kvs.flatMap(parseRecord),
    () => [],
  );
  return members.length > 0 ? members : self;
}

function prefixOf(flags: GrpcProxyFlags): string {
  return `${flags.namespace}${flags["resolver-prefix"]}/`;
}

/** Ignores keys that hold something else. */
function parseRecord(kv: Uint8Array): Member[] {
  try {
    const { Addr, Metadata } = JSON.parse(utf8String(decodeKeyValue(kv).value));
    return [createMember({ name: String(JSON.parse(Metadata).name), clientUrls: [String(Addr)] })];
  } catch {
    return [];
  }
}
