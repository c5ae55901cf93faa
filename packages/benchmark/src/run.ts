/** What the subcommands share: global flags, connections, pacing and generated keys. */

import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { MILLISECOND } from "@etcd-ts/base";
import { Client, type Credentials, errorText, syncEndpoints } from "@etcd-ts/client";
import { type Command, command, type FlagTable, type ValuesOf } from "@etcd-ts/command-line";
import { askPassword } from "@etcd-ts/etcdctl";
import { Code, EtcdError, encodeVarint, MaintenanceService } from "@etcd-ts/proto";

export const GLOBAL_FLAGS = {
  endpoints: ["strings", ["127.0.0.1:2379"], "client addresses of the members"],
  conns: ["uint", 1, "number of connections"],
  clients: ["uint", 1, "number of concurrent clients, which share the connections"],
  precise: ["bool", false, "print numbers with full precision"],
  sample: ["bool", false, "print latency and throughput for each second"],
  cert: ["string", "", "client certificate"],
  key: ["string", "", "private key of --cert"],
  cacert: ["string", "", "CA bundle that verifies members"],
  "insecure-skip-tls-verify": ["bool", false, "do not verify members"],
  user: ["string", "", "name[:password]; prompts for a missing password"],
  "dial-timeout": ["duration", 0, "connection timeout"],
  "auto-sync-interval": ["duration", 0, "interval for syncing endpoints with the member list"],
  "report-perfdash": ["bool", false, "write percentiles as JSON to $ARTIFACTS or ./_artifacts"],
} as const;

export const PACE_FLAGS = {
  total: ["uint", 10_000, "number of requests"],
  rate: ["uint", 0, "requests per second (0: unlimited)"],
} as const;

export type Flags<T extends FlagTable = typeof GLOBAL_FLAGS> = ValuesOf<T> & ValuesOf<typeof GLOBAL_FLAGS>;

const POSITIVE_FLAGS = [
  "conns",
  "clients",
  "key-space-size",
  "keys",
  "streams",
  "watched-key-total",
  "txn-ops",
];
/** Timers are coarse, so a paced load may catch up by this much. */
const BURST_MS = 10;

/** `use` begins with the subcommand's name. `run` resolves with the text to print. */
export function subcommand<T extends FlagTable>(
  use: string,
  text: string,
  table: T,
  run: (flags: Flags<T>, connections: Connections, args: readonly string[]) => Promise<string>,
): Command {
  return command({
    name: use.split(" ")[0]!,
    use: `${use} [flags]`,
    text,
    flags: table,
    inherits: GLOBAL_FLAGS,
    async run({ flags, args }) {
      for (const name of POSITIVE_FLAGS)
        if (flags[name] === 0) throw new Error(`expected positive --${name}, got (0)`);
      const connections = new Connections(flags, await credentialsOf(flags));
      process.stdout.write(await run(flags, connections, args).finally(() => connections.close()));
    },
  });
}

export class Connections {
  private readonly flags: Flags;
  private readonly credentials: Credentials | undefined;
  private readonly opened: Client[] = [];

  constructor(flags: Flags, credentials: Credentials | undefined) {
    this.flags = flags;
    this.credentials = credentials;
  }

  /** One element for each of `--clients`, on `--conns` connections. */
  async clients(): Promise<Client[]> {
    const { conns, clients } = this.flags;
    const opened = await Promise.all(Array.from({ length: conns }, () => this.open()));
    return Array.from({ length: clients }, (_, index) => opened[index % conns]!);
  }

  /** Connects to the next endpoint and logs in, so that no measured request includes either. */
  async open(): Promise<Client> {
    const { flags, credentials } = this;
    if (flags.endpoints.length === 0) throw new Error("dial error: etcdclient: no available endpoints");
    const endpoints = flags.endpoints.map((_, index, all) => all[(index + this.opened.length) % all.length]!);
    const [cert, key, ca] = [flags.cert, flags.key, flags.cacert].map((path) =>
      path === "" ? undefined : readFileSync(path),
    );
    const tlsByDefault = (cert ?? key ?? ca) !== undefined;
    const tls = { cert, key, ca, rejectUnauthorized: !flags["insecure-skip-tls-verify"] };
    const client = new Client({ endpoints, credentials, transport: { tlsByDefault, tls } });
    this.opened.push(client);
    const options = { timeoutMs: flags["dial-timeout"] / MILLISECOND || undefined };
    try {
      await client.logIn(options);
      await client.unary(MaintenanceService.methods.status, {}, options).catch((error) => {
        // A member that rejects the call is connected all the same.
        if (!(error instanceof EtcdError) || error.code === Code.DeadlineExceeded) throw error;
      });
    } catch (error) {
      throw new Error(`dial error: ${errorText(error)}`);
    }
    const intervalMs = flags["auto-sync-interval"] / MILLISECOND;
    if (intervalMs > 0)
      void syncEndpoints(
        client,
        intervalMs,
        tlsByDefault || endpoints.some((it) => it.startsWith("https:")),
        (error) => {
          if (error) process.stderr.write(`Auto sync endpoints failed: ${errorText(error)}\n`);
        },
      );
    return client;
  }

  close(): void {
    for (const client of this.opened) client.close();
  }
}

async function credentialsOf({ user }: Flags): Promise<Credentials | undefined> {
  if (user === "") return undefined;
  const colon = user.indexOf(":");
  if (colon < 0) return { user, password: await askPassword("Password: ") };
  return { user: user.slice(0, colon), password: user.slice(colon + 1) };
}

/** Runs `total` steps, one at a time on each worker, and at most `rate` per second in all. */
export async function drive<Worker>(
  workers: readonly Worker[],
  { total, rate = 0 }: { readonly total: number; readonly rate?: number },
  step: (worker: Worker, index: number) => Promise<unknown>,
): Promise<void> {
  let started = 0;
  let nextMs = performance.now();
  const work = async (worker: Worker) => {
    while (started < total) {
      const index = started++;
      if (rate > 0) {
        const nowMs = performance.now();
        const dueMs = Math.max(nextMs, nowMs - BURST_MS);
        nextMs = dueMs + 1000 / rate;
        if (dueMs > nowMs) await sleep(dueMs - nowMs);
      }
      await step(worker, index);
    }
  };
  await Promise.all(workers.map(work));
}

/** Upstream's key for a number: its zigzag varint, padded with zeros. */
export function numberedKey(number: number, size: number): Uint8Array {
  const varint = encodeVarint(2 * number);
  if (varint.length > size) throw new Error("--key-size is too small for --key-space-size");
  const key = new Uint8Array(size);
  key.set(varint);
  return key;
}
