/**
 * How long a put waits while the database is defragmented again and again, compared with normal
 * operation: `scripts/run dev/tools/src/bench/defragmentation.ts [keys] [contenders] [turns]`. The
 * store has the given number of keys, each written twice (about 0.7 GB for a million). There are
 * 1,000 puts a second on eight connections.
 */

import { spawn } from "node:child_process";
import { upstream } from "@etcd-ts/harness";
import { positiveNumber, readArguments } from "../command.ts";
import { type GeneratorResult, generate } from "./load.ts";
import { programOf, Server } from "./server.ts";
import { type Cell, markdown } from "./table.ts";

const [keysText = "1000000", contendersText = "upstream,ours", turnsText = "2"] = readArguments();
const turns = positiveNumber("turns", turnsText);
const keys = positiveNumber("keys", keysText);
const PUTS = {
  call: "put",
  keys,
  connections: 8,
  streams: 1,
  ratePerSecond: 1000,
  warmUpSeconds: 1,
  seconds: 6,
};

const lines: Cell[][] = [];
for (const contender of contendersText.split(",")) {
  const server = await Server.create(contender, programOf(contender));
  try {
    await server.start();
    for (let i = 0; i < 2; i++) await generate(server, { call: "fill", keys, connections: 8, streams: 4 });
    for (let turn = 0; turn < turns; turn++) {
      note(contender, "without", await generate(server, PUTS), []);
      const defragmentations = repeated(server);
      const puts = await generate(server, PUTS);
      note(contender, "during", puts, await defragmentations.end());
    }
  } finally {
    await server.member.dispose();
  }
}
process.stdout.write(
  `${markdown(["server", "defragmentation", "p50 ms", "p99 ms", "longest ms", "puts/s", "it took s"], lines)}\n`,
);

function note(
  contender: string,
  when: string,
  { p50Ms, p99Ms, maxMs, perSecond }: GeneratorResult,
  tookSeconds: number[],
) {
  const took = tookSeconds.map((seconds) => seconds.toFixed(1)).join(" ");
  lines.push([
    contender,
    when,
    p50Ms.toFixed(2),
    p99Ms.toFixed(1),
    maxMs.toFixed(0),
    Math.round(perSecond),
    took,
  ]);
}

/** Repeats the work until it is ended. */
function repeated(server: Server) {
  let isEnded = false;
  const took: number[] = [];
  const all = (async () => {
    while (!isEnded) {
      const begin = performance.now();
      await defragment(server);
      took.push((performance.now() - begin) / 1000);
    }
  })();
  return {
    async end() {
      isEnded = true;
      await all;
      return took;
    },
  };
}

function defragment(server: Server) {
  const ctl = spawn(upstream("etcdctl"), [`--endpoints=${server.url}`, "--command-timeout=60s", "defrag"], {
    stdio: "ignore",
  });
  return new Promise<void>((resolve, reject) =>
    ctl.once("exit", (code) => (code === 0 ? resolve() : reject(new Error(`defrag ended with ${code}`)))),
  );
}
