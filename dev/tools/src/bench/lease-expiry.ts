/**
 * How long it takes until many leases with the same deadline have expired, and the rate of puts
 * meanwhile: `scripts/run dev/tools/src/bench/lease-expiry.ts [program] [leases]`.
 */

import { ours } from "@etcd-ts/harness";
import { positiveNumber, readArguments } from "../command.ts";
import { Connection } from "./connection.ts";
import { bytes, framed, number, putMessage } from "./requests.ts";
import { Server } from "./server.ts";

const [program = ours("etcd"), leasesText = "100000"] = readArguments();
const LEASES = positiveNumber("leases", leasesText);
const SAMPLE_MS = 250;
/** All leases and keys are created within this time. The rate of puts is measured after it. */
const TTL_SECONDS = 40;
const CONNECTIONS = 20;
const STREAMS = 20;

const server = await Server.create("server", program);
await server.start();
try {
  const begin = performance.now();
  await all("Lease/LeaseGrant", LEASES, (n) => {
    // Later leases get shorter TTLs, so that all expire within the same second.
    const ttl = TTL_SECONDS - Math.floor((performance.now() - begin) / 1000);
    return Buffer.concat([number(1, ttl), number(2, n + 1)]);
  });
  const lastDeadline = performance.now() + (TTL_SECONDS - (performance.now() - begin) / 1000) * 1000;
  await all("KV/Put", LEASES, (n) =>
    Buffer.concat([bytes(1, Buffer.from(`leased/${n}`)), bytes(2, Buffer.from("v")), number(3, n + 1)]),
  );
  console.log(`${LEASES} leases with a key each after ${seconds(performance.now() - begin)} s`);
  await measure(begin + TTL_SECONDS * 1000, Math.max(lastDeadline, begin + TTL_SECONDS * 1000));
} finally {
  await server.member.dispose();
}

async function measure(firstDeadline: number, lastDeadline: number) {
  let done = 0;
  const body = framed(putMessage(0));
  const load = connect(
    "KV/Put",
    () => body,
    () => done++,
  );
  for (const connection of load) await connection.start(STREAMS);
  const samples = [];
  let gone = false;
  while (!gone) {
    const [from, before] = [performance.now(), done];
    await new Promise((resolve) => setTimeout(resolve, SAMPLE_MS));
    const at = performance.now();
    samples.push({ at, rate: ((done - before) / (at - from)) * 1000 });
    if (at < firstDeadline) continue;
    const left = await count("leased/", "leased0");
    gone = left === 0;
    console.log(`${seconds(at - lastDeadline)} s: ${left} keys, ${Math.round(samples.at(-1)!.rate)} puts/s`);
  }
  const end = performance.now();
  for (const connection of load) connection.stop();
  const before = median(samples.filter(({ at }) => at > firstDeadline - 8000 && at < firstDeadline));
  const meanwhile = mean(samples.filter(({ at }) => at > firstDeadline + SAMPLE_MS));
  console.log(
    `gone ${seconds(end - lastDeadline)} s after the last deadline, ${seconds(end - firstDeadline)} s after the first`,
  );
  console.log(
    `puts: ${Math.round(before)}/s before, ${Math.round(meanwhile)}/s meanwhile, ${Math.round((meanwhile / before) * 100)} %`,
  );
}

/** Makes each call once, as fast as they are completed. */
function all(method: string, calls: number, messageOf: (n: number) => Buffer) {
  return new Promise<void>((resolve, reject) => {
    let [sent, done] = [0, 0];
    const connections = connect(
      method,
      () => (sent < calls ? framed(messageOf(sent++)) : undefined),
      (ok) => {
        if (!ok) reject(new Error(`a call of ${method} failed`));
        if (++done < calls) return;
        for (const connection of connections) connection.stop();
        resolve();
      },
    );
    for (const connection of connections) connection.start(STREAMS).catch(reject);
  });
}

function connect(method: string, next: () => Buffer | undefined, done: (ok: boolean) => void) {
  const path = `/etcdserverpb.${method}`;
  const lost = (reason: string) => console.log(`a connection was lost: ${reason}`);
  const make = () => new Connection(server.url, path, { next, done: (_latency, ok) => done(ok), lost });
  return Array.from({ length: CONNECTIONS }, make);
}

/** The number of keys. This read does not wait for entries that are not applied yet. */
async function count(low: string, high: string) {
  const { count } = await server.kv<{ count?: string }>("range", {
    key: btoa(low),
    range_end: btoa(high),
    serializable: true,
    count_only: true,
  });
  return Number(count ?? 0);
}

function median(samples: { rate: number }[]) {
  return samples.map(({ rate }) => rate).sort((a, b) => a - b)[samples.length >> 1] ?? 0;
}

function mean(samples: { rate: number }[]) {
  return samples.reduce((sum, { rate }) => sum + rate, 0) / Math.max(samples.length, 1);
}

function seconds(ms: number) {
  return (ms / 1000).toFixed(2);
}
