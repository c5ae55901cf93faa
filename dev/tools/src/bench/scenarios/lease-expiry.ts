import { setTimeout as sleep } from "node:timers/promises";
import { Connection } from "../connection.ts";
import { generateInBackground } from "../load.ts";
import { bytes, framed, number } from "../requests.ts";
import type { Server } from "../server.ts";
import type { Setup } from "./scenario.ts";

const POLL_MS = 250;
const CONNECTIONS = 20;
const STREAMS = 20;

/** A tenth of `keys` leases with a key each expire in the same second, while a client writes. */
export async function leaseExpiry(server: Server, { keys, seconds }: Setup) {
  await server.start();
  const leases = Math.ceil(keys / 10);
  const deadline = performance.now() + 8 * seconds * 1000;
  const leftMs = () => deadline - performance.now();
  await callAll(server, "Lease/LeaseGrant", leases, (n) => [
    number(1, Math.max(1, Math.ceil(leftMs() / 1000))),
    number(2, n + 1),
  ]);
  await callAll(server, "KV/Put", leases, (n) => [bytes(1, Buffer.from(`leased/${n}`)), number(3, n + 1)]);
  if (leftMs() < 2 * seconds * 1000) throw new Error("granting the leases took too long; raise --seconds");
  const putsPerSecondDuring = async (wait: () => Promise<unknown>) => {
    const [before, begin] = [await server.metric("etcd_mvcc_put_total"), performance.now()];
    await wait();
    return (1000 * ((await server.metric("etcd_mvcc_put_total")) - before)) / (performance.now() - begin);
  };
  const stop = generateInBackground(server, { call: "put", connections: CONNECTIONS, streams: STREAMS });
  try {
    await sleep(leftMs() - seconds * 1000);
    const before = await putsPerSecondDuring(() => sleep(leftMs()));
    const during = await putsPerSecondDuring(async () => {
      // A serializable read does not wait for the revocations that are not applied yet.
      const request = {
        key: btoa("leased/"),
        range_end: btoa("leased0"),
        serializable: true,
        count_only: true,
      };
      while ((await server.kv<{ count?: string }>("range", request)).count !== undefined)
        await sleep(POLL_MS);
    });
    return {
      "until all have expired, s": -leftMs() / 1000,
      "puts/s before": before,
      "puts/s during": during,
    };
  } finally {
    stop();
  }
}

/** Makes each call once, as fast as they complete. */
function callAll(server: Server, method: string, calls: number, fieldsOf: (n: number) => Buffer[]) {
  const connections: Connection[] = [];
  return new Promise<void>((resolve, reject) => {
    let [sent, completed] = [0, 0];
    const lost = (reason: string) => reject(new Error(`${method}: ${reason}`));
    const next = () => (sent < calls ? framed(Buffer.concat(fieldsOf(sent++))) : undefined);
    const done = (_latencyMs: number, ok: boolean) =>
      ok ? ++completed === calls && resolve() : lost("a call failed");
    for (let i = 0; i < CONNECTIONS; i++)
      connections.push(new Connection(server.url, `/etcdserverpb.${method}`, { next, done, lost }));
    for (const connection of connections) connection.start(STREAMS).catch(reject);
  }).finally(() => {
    for (const connection of connections) connection.stop();
  });
}
