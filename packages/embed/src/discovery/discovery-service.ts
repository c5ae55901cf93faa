/**
 * `--discovery-token`: members meet in the keys of another etcd cluster.
 *
 *     /_etcd/registry/TOKEN/_config/size   the number of members, set by the operator
 *     /_etcd/registry/TOKEN/members/ID     `name=url,...`, written by each member
 *
 * The first `size` registrations, by creation revision, form the cluster. Every decision is made on
 * one linearizable read; the watch only signals when to read again.
 */

import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  err,
  formatMilliseconds,
  HERE,
  type LogFields,
  type Logger,
  MILLISECOND,
  type ParseResult,
  systemReason,
  utf8Bytes,
  utf8String,
} from "@etcd-ts/base";
import { Client, errorText, prefixEnd } from "@etcd-ts/client";
import { type InitialCluster, parseInitialCluster } from "@etcd-ts/peer";
import { decodeKeyValue, ERRORS, KVService, WatchService } from "@etcd-ts/proto";
import { Backoff } from "@etcd-ts/transport";

/** The server flags of the same names. Durations are in nanoseconds. */
export interface DiscoveryConfig {
  readonly discoveryToken: string;
  readonly discoveryEndpoints: readonly string[];
  readonly discoveryDialTimeout: number;
  readonly discoveryRequestTimeout: number;
  readonly discoveryKeepaliveTime: number;
  readonly discoveryKeepaliveTimeout: number;
  readonly discoveryInsecureTransport: boolean;
  readonly discoveryInsecureSkipTlsVerify: boolean;
  readonly discoveryCert: string;
  readonly discoveryKey: string;
  readonly discoveryCacert: string;
  readonly discoveryUser: string;
  readonly discoveryPassword: string;
}

/** gRPC clients ping no more often than this, since servers disconnect those that do. */
const KEEPALIVE_MS_MIN = 10_000;
/** The registry is read again after this time, in case the watched member is partitioned. */
const WATCH_TIMEOUT_MS = 30_000;
const STATUS_CHECK = "cluster status check";

/**
 * Registers `entry` (`name=url,...`) and waits until the cluster is complete. An unavailable
 * service is retried without limit. Fails if the size is missing or invalid, or if the cluster is
 * full.
 */
export async function clusterFromService(
  config: DiscoveryConfig,
  memberId: bigint,
  entry: string,
  log: Logger,
): Promise<ParseResult<InitialCluster>> {
  const fields = {
    "discovery-token": config.discoveryToken,
    "discovery-endpoints": config.discoveryEndpoints.join(","),
  };
  let client: Client | undefined;
  let cluster = "";
  try {
    client = clientFor(config);
    cluster = await new Registry(client, config.discoveryToken, log, fields).join(memberId, entry);
    const parsed = parseInitialCluster(cluster);
    if (!parsed.ok) throw new Error("discovery: invalid peer URL");
    log.info(HERE, "discovery joined cluster successfully", { ...fields, cluster });
    return parsed;
  } catch (thrown) {
    const error = errorText(thrown);
    log.error(HERE, "discovery failed to join cluster", { ...fields, cluster, error });
    return err(error);
  } finally {
    client?.close();
  }
}

function clientFor(config: DiscoveryConfig): Client {
  const { discoveryUser: user, discoveryPassword: password } = config;
  const [ca, cert, key] = [config.discoveryCacert, config.discoveryCert, config.discoveryKey].map(readPem);
  const keepaliveMs = config.discoveryKeepaliveTime / MILLISECOND;
  return new Client({
    endpoints: config.discoveryEndpoints,
    credentials: user !== "" && password !== "" ? { user, password } : undefined,
    timeoutMs: config.discoveryRequestTimeout / MILLISECOND,
    transport: {
      tlsByDefault: !config.discoveryInsecureTransport || (ca ?? cert ?? key) !== undefined,
      tls: { ca, cert, key, rejectUnauthorized: !config.discoveryInsecureSkipTlsVerify },
      channel: {
        ...(config.discoveryDialTimeout > 0 && {
          connectTimeoutMs: config.discoveryDialTimeout / MILLISECOND,
        }),
        keepaliveIntervalMs: keepaliveMs > 0 ? Math.max(keepaliveMs, KEEPALIVE_MS_MIN) : 0,
        ...(config.discoveryKeepaliveTimeout > 0 && {
          keepaliveTimeoutMs: config.discoveryKeepaliveTimeout / MILLISECOND,
        }),
      },
    },
  });
}

function readPem(path: string): Buffer | undefined {
  try {
    return path === "" ? undefined : readFileSync(path);
  } catch (cause) {
    throw new Error(`open ${path}: ${systemReason(cause)}`, { cause });
  }
}

/** The keys of one token. */
class Registry {
  private readonly root: string;
  private readonly memberRange: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };
  private readonly loggedKeys = new Set<string>();

  constructor(
    private readonly client: Client,
    token: string,
    private readonly log: Logger,
    private readonly fields: LogFields,
  ) {
    this.root = posix.join("/_etcd/registry", token, ".");
    const key = utf8Bytes(`${this.root}/members`);
    this.memberRange = { key, rangeEnd: prefixEnd(key) };
  }

  async join(memberId: bigint, entry: string): Promise<string> {
    const ownKey = `${this.root}/members/${memberId.toString(16)}`;
    const clusterSize = await this.readSize();
    for (;;) {
      const { registrations, revision } = await this.readMembers();
      const members = registrations.slice(0, clusterSize);
      const own = members.find(({ memberKey }) => memberKey === ownKey);
      const isComplete = members.length === clusterSize;
      const progress = { ...this.fields, clusterSize, "found-peers": members.length };
      if (own === undefined && isComplete) throw new Error("discovery: cluster is full");
      if (own?.memberInfo !== entry.trim()) await this.register(ownKey, entry);
      else if (isComplete) {
        this.log.info(HERE, "found all needed peers from discovery service", progress);
        return members.map(({ memberInfo }) => memberInfo).join(",");
      } else {
        this.log.info(HERE, "waiting for peers from discovery service", progress);
        await this.waitForChange(revision);
      }
    }
  }

  private async readSize(): Promise<number> {
    const clusterSizeKey = `${this.root}/_config/size`;
    const { kvs } = await this.retry(
      STATUS_CHECK,
      "failed to get cluster size from discovery service",
      { clusterSizeKey },
      () => this.client.unary(KVService.methods.range, { key: utf8Bytes(clusterSizeKey) }),
    );
    if (kvs[0] === undefined) throw new Error("discovery: size key not found");
    const size = utf8String(decodeKeyValue(kvs[0]).value);
    if (!/^\+?0*[1-9]\d{0,17}$/.test(size)) throw new Error("discovery: size key is bad");
    return Number(size);
  }

  /** Returns the valid registrations, oldest first. */
  private async readMembers() {
    const { kvs, header } = await this.retry(
      STATUS_CHECK,
      "failed to get cluster members from discovery service",
      { membersKeyPrefix: `${this.root}/members` },
      () => this.client.unary(KVService.methods.range, this.memberRange),
    );
    const registrations = [];
    for (const { key, value } of kvs
      .map((kv) => decodeKeyValue(kv))
      .sort((a, b) => a.createRevision - b.createRevision)) {
      const found = { memberKey: utf8String(key).trim(), memberInfo: utf8String(value).trim() };
      const isValid = found.memberInfo.includes("=");
      if (isValid) registrations.push(found);
      if (this.loggedKeys.has(found.memberKey)) continue;
      this.loggedKeys.add(found.memberKey);
      if (isValid) this.log.info(HERE, "found peer from discovery service", { ...this.fields, ...found });
      else
        this.log.warn(HERE, "invalid peer info returned from discovery service", {
          ...this.fields,
          ...found,
        });
    }
    return { registrations, revision: header?.revision ?? 0 };
  }

  private async register(memberKey: string, memberInfo: string): Promise<void> {
    await this.retry(
      "register member itself",
      "failed to register members itself to the discovery service",
      { memberKey },
      () =>
        this.client.unary(KVService.methods.put, { key: utf8Bytes(memberKey), value: utf8Bytes(memberInfo) }),
    );
    this.log.info(HERE, "register member itself successfully", { ...this.fields, memberKey, memberInfo });
  }

  /** Returns after a change since `revision`, or a second after the watch has ended. */
  private async waitForChange(revision: number): Promise<void> {
    const stream = this.client.stream(WatchService.methods.watch, { timeoutMs: WATCH_TIMEOUT_MS });
    try {
      stream.send({ case: "createRequest", value: { ...this.memberRange, startRevision: revision + 1 } });
      for await (const { events, canceled } of stream) {
        if (events.length > 0) return;
        if (canceled) break;
      }
    } catch {
      // The next read reports the failure if it lasts.
    } finally {
      stream.cancel();
    }
    await sleep(1000);
  }

  private async retry<T>(
    reason: string,
    warning: string,
    fields: LogFields,
    request: () => Promise<T>,
  ): Promise<T> {
    const backoff = new Backoff(2000, 60_000);
    for (;;) {
      try {
        return await request();
      } catch (thrown) {
        const error = errorText(thrown);
        if (error.includes(ERRORS.authFailed.message)) throw thrown;
        this.log.warn(HERE, warning, { ...this.fields, ...fields, error });
      }
      const delayMs = Math.round(backoff.next());
      this.log.warn(HERE, "retry connecting to discovery service", {
        ...this.fields,
        reason,
        backoff: formatMilliseconds(delayMs),
      });
      await sleep(delayMs);
    }
  }
}
