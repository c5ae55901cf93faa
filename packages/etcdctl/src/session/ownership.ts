/**
 * What `lock` and `elect` share. They print protocol messages and, like upstream's commands,
 * delete their key but leave its lease, so they use the library's queue and not its `Lock`.
 */

import { once } from "node:events";
import { errorMessage, HERE } from "@etcd-ts/base";
import { type Client, errorText, keepGranted, nowMs, WaitQueue } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { KVService, LeaseService, type RangeResponse } from "@etcd-ts/proto";
import { logLine, withBackgroundLog } from "./client-log.ts";

interface Claim {
  readonly name: Uint8Array;
  readonly value: Uint8Array;
  readonly ttlSeconds: number;
  /** The error message if the lease is lost. */
  readonly expiredText: string;
}

type Use = (own: RangeResponse, ended: () => Promise<void>, lost: AbortSignal) => Promise<void>;

const RELEASE_TIMEOUT_MS = 5000;

/**
 * Calls `use` as the owner, and rejects if the lease or the key was lost before `use` returned.
 * `ended` resolves on SIGINT or SIGTERM, and rejects on a loss, which also aborts `lost`.
 */
export function whileOwning(client: Client, claim: Claim, use: Use): Promise<void> {
  return withBackgroundLog(() => acquireAndUse(client, claim, use));
}

async function acquireAndUse(
  client: Client,
  { name, value, ttlSeconds, expiredText }: Claim,
  use: Use,
): Promise<void> {
  const sentMs = nowMs();
  const lease = await client
    .unary(LeaseService.methods.leaseGrant, { ttl: ttlSeconds })
    .then((grant) => keepGranted(client, grant, sentMs))
    .catch(fail);
  const { signal, came } = new Interruption(); // before the grant, there is nothing to clean up
  const expired = new CommandError(EXIT_ERROR, expiredText);
  const lost = once(lease.signal, "abort").then(() => {
    // Upstream's text does not tell an outage from a revocation.
    const { message, cause } = lease.signal.reason as Error;
    if (cause !== undefined) logLine(HERE, "warn", "etcd-client", message, { error: errorMessage(cause) });
    throw expired;
  });
  const queue = new WaitQueue(client, name);
  let hasJoined = false;
  try {
    const ticket = await Promise.race([queue.join(lease.id, value, signal).catch(fail), lost]);
    hasJoined = true;
    const own = await Promise.race([queue.waitUntilFirst(ticket, signal).catch(fail), lost]);
    if (own === undefined || lease.signal.aborted) throw expired;
    let isDeleted = false;
    const onDeleted = () => {
      isDeleted = true;
      lease.stop();
    };
    // A permission that was withdrawn can return, so this ends only with the lease.
    queue.waitForLoss(ticket, lease.signal, Number.POSITIVE_INFINITY).then(onDeleted, () => undefined);
    await use(own, () => Promise.race([came, lost]), lease.signal).finally(async () => {
      if (isDeleted && (await isAlive(client, lease.id)))
        throw new CommandError(EXIT_ERROR, `the key ${Buffer.from(ticket.key)} was deleted`);
      if (lease.signal.aborted) throw expired;
    });
  } finally {
    const mayHaveKey = (hasJoined || signal.aborted) && !lease.signal.aborted;
    lease.stop();
    if (mayHaveKey)
      await client
        .persist(
          KVService.methods.deleteRange,
          { key: queue.keyOf(lease.id) },
          AbortSignal.timeout(RELEASE_TIMEOUT_MS),
        )
        .catch(() => {}); // the key expires with its lease
  }
}

function isAlive(client: Client, id: bigint): Promise<boolean> {
  return client.unary(LeaseService.methods.leaseTimeToLive, { id }, { timeoutMs: RELEASE_TIMEOUT_MS }).then(
    ({ ttl }) => ttl > 0,
    () => false,
  );
}

function fail(error: unknown): never {
  throw new CommandError(EXIT_ERROR, errorText(error));
}

/** Catches every SIGINT and SIGTERM, so that the command can clean up. */
export class Interruption {
  /** Resolves with the first signal. */
  readonly came: Promise<void>;
  private readonly controller = new AbortController();

  constructor() {
    this.came = new Promise((resolve) => {
      for (const name of ["SIGINT", "SIGTERM"] as const)
        process.on(name, () => {
          this.controller.abort();
          resolve();
        });
    });
  }

  get signal(): AbortSignal {
    return this.controller.signal;
  }
}
