/**
 * How long a script waits for one `etcdctl get`: this project's, upstream's, and Node without
 * any work, in turns. Prints the milliseconds from start to end.
 *
 *     scripts/run dev/tools/src/bench/command-starts.ts [--turns 40]
 */

import { spawnSync } from "node:child_process";
import { ours, upstream } from "@etcd-ts/harness";
import { fail, readFlags } from "../command.ts";
import { Server } from "./server.ts";
import { median } from "./statistics.ts";
import { markdown } from "./table.ts";

const { values } = readFlags({ options: { turns: { type: "string", default: "40" } } });
const WARM_UP_TURNS = 3;

const server = await Server.create("ours", ours("etcd"));
try {
  await server.start();
  const get = [`--endpoints=${server.url}`, "get", "greeting"];
  const commands: [name: string, program: string, args: string[]][] = [
    ["node -e 0", process.execPath, ["-e", "0"]],
    ["etcdctl get, ours", ours("etcdctl"), get],
    ["etcdctl get, upstream", upstream("etcdctl"), get],
  ];
  const times = new Map<string, number[]>(commands.map(([name]) => [name, []]));
  for (let turn = -WARM_UP_TURNS; turn < Number(values.turns); turn++)
    for (const [name, program, args] of commands) {
      const took = wallMs(program, args);
      if (turn >= 0) times.get(name)!.push(took);
    }
  process.stdout.write(
    `${markdown(["command", "least ms", "median ms", "beyond node -e 0"], [...times].map(row))}\n`,
  );

  function row([name, taken]: [string, number[]]) {
    const beyond = median(taken) - median(times.get(commands[0]![0])!)!;
    return [name, ...[Math.min(...taken), median(taken), beyond].map((ms) => ms!.toFixed(1))];
  }
} finally {
  await server.member.dispose();
}

function wallMs(program: string, args: string[]) {
  const begun = performance.now();
  const { status, stderr } = spawnSync(program, args, { encoding: "utf8" });
  if (status !== 0) fail(`${program} failed: ${stderr}`);
  return performance.now() - begun;
}
