/**
 * A client that gets one key at a steady pace while other work is done. Its latency shows the
 * effect on others.
 */

import { Connection } from "./connection.ts";
import { framed, getMessage } from "./requests.ts";
import type { Server } from "./server.ts";

/**
 * Resolves to the sorted latencies in milliseconds when `work` is done. `inFlight` limits the
 * number of gets at a time. With one, a long wait counts once. With many, it counts for each get
 * during that time.
 */
export async function getsDuring(
  server: Server,
  work: () => Promise<unknown>,
  {
    everyMs = 1,
    inFlight = 1,
    tlsOptions,
  }: { everyMs?: number; inFlight?: number; tlsOptions?: object } = {},
) {
  const latencies: number[] = [];
  const body = framed(getMessage(0));
  let due = 0;
  const connection = new Connection(server.url, "/etcdserverpb.KV/Range", {
    next: () => {
      if (due === 0) return undefined;
      due--;
      return body;
    },
    done: (latency) => latencies.push(latency),
    lost: (reason) => {
      throw new Error(`the client beside was cut off: ${reason}`);
    },
    tlsOptions,
  });
  await connection.start(inFlight);
  const pace = setInterval(() => {
    due = Math.min(due + 1, inFlight);
    connection.resume();
  }, everyMs);
  try {
    await work();
  } finally {
    clearInterval(pace);
    connection.stop();
  }
  return latencies.sort((a, b) => a - b);
}
