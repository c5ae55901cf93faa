/**
 * A client that repeats a call at a steady pace while other work is done. Its latency shows the
 * effect on others.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { Connection } from "./connection.ts";
import { framed, getMessage } from "./requests.ts";
import type { Server } from "./server.ts";

/**
 * Resolves to the sorted latencies in milliseconds when `work` is done. `inFlight` limits the
 * number of calls at a time. With one, a long wait counts once. With many, it counts for each call
 * during that time. With `onFailure` every outcome counts, so the last calls are awaited.
 */
export async function pacedCallsDuring(
  server: Server,
  work: () => Promise<unknown>,
  {
    everyMs = 1,
    inFlight = 1,
    method = "Range",
    message = getMessage(0),
    onFailure,
  }: {
    method?: string;
    message?: Buffer;
    onFailure?: () => void;
    everyMs?: number;
    inFlight?: number;
  } = {},
) {
  const latencies: number[] = [];
  const body = framed(message);
  let due = 0;
  let open = 0;
  const connection = new Connection(server.url, `/etcdserverpb.KV/${method}`, {
    next: () => {
      if (due === 0) return undefined;
      due--;
      open++;
      return body;
    },
    done: (latency, ok) => {
      open--;
      latencies.push(latency);
      if (!ok) onFailure?.();
    },
    lost: (reason) => {
      throw new Error(`the client beside was cut off: ${reason}`);
    },
  });
  await connection.start(inFlight);
  const pace = setInterval(() => {
    due = Math.min(due + 1, inFlight);
    connection.resume();
  }, everyMs);
  try {
    await work();
    clearInterval(pace);
    while (onFailure !== undefined && open > 0) await sleep(everyMs);
  } finally {
    clearInterval(pace);
    connection.stop();
  }
  return latencies.sort((a, b) => a - b);
}
