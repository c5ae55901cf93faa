/**
 * More values than the memory limit allows: memory after the load, gets of random keys, and both
 * again after a restart. This is done for each limit of `--values-in-memory-megabytes`; `upstream`
 * in the list means upstream.
 *
 *     scripts/run dev/tools/src/bench/value-memory.ts [--keys 250000] [--value-bytes 8000]
 *         [--bounds 4096,512]
 *                                         [--seconds 5]
 */

import { ours } from "@etcd-ts/harness";
import { readFlags } from "../command.ts";
import { generate } from "./load.ts";
import { programOf, Server } from "./server.ts";
import { type Cell, markdown } from "./table.ts";

const { values } = readFlags({
  options: {
    keys: { type: "string", default: "250000" },
    "value-bytes": { type: "string", default: "8000" },
    bounds: { type: "string", default: "4096,512" },
    seconds: { type: "string", default: "5" },
  },
});
const [keys, valueBytes, seconds] = [
  Number(values.keys),
  Number(values["value-bytes"]),
  Number(values.seconds),
];
/** After this time the values are in memory again, as far as there is space. */
const WARM_MS = 10_000;

const lines: Cell[][] = [];
for (const bound of values.bounds.split(",")) await measure(bound);
const head = ["bound MB", "when", "MB now", "MB peak", "gets/s", "p50 ms", "p99 ms", "CPU s per 100 k"];
process.stdout.write(`${markdown(head, lines)}\n`);

async function measure(bound: string) {
  const server =
    bound === "upstream"
      ? await Server.create(bound, programOf(bound))
      : await Server.create(`${bound} MB`, ours("etcd"), {
          env: { ETCD_VALUES_IN_MEMORY_MEGABYTES: bound },
        });
  try {
    await server.start();
    await generate(server, { call: "fill", keys, valueBytes, connections: 8, streams: 4 });
    await look(server, bound, "after the load");
    await server.member.stop();
    await server.start();
    await new Promise((resolve) => setTimeout(resolve, WARM_MS));
    await look(server, bound, "after a restart");
  } finally {
    await server.member.dispose();
  }
}

async function look(server: Server, bound: string, when: string) {
  const before = server.memory();
  const cpuBefore = server.cpuSeconds();
  const warmUpSeconds = 1;
  const { perSecond, p50Ms, p99Ms } = await generate(server, { call: "get", keys, warmUpSeconds, seconds });
  const cpu = (server.cpuSeconds() - cpuBefore) / ((perSecond * (seconds + warmUpSeconds)) / 100_000);
  const after = server.memory();
  lines.push([
    bound,
    when,
    `${before.nowMb}, then ${after.nowMb}`,
    after.peakMb,
    Math.round(perSecond),
    p50Ms.toFixed(2),
    p99Ms.toFixed(2),
    cpu.toFixed(2),
  ]);
}
