/**
 * Attacks a server that it has started, with one attack after the other, and shows the effect on
 * others: how long a client waits that gets one key every two milliseconds, and how much memory the
 * server uses.
 *
 *     scripts/run dev/tools/src/attacks/main.ts [--seconds 5] [--only reset,TLS] [--program PATH]
 *
 * The first row is without an attack. It shows the effect of other work on this machine.
 */

import { spawn } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ours } from "@etcd-ts/harness";
import { pacedCallsDuring } from "../bench/paced-calls.ts";
import { Server } from "../bench/server.ts";
import { type Cell, markdown } from "../bench/table.ts";
import { readFlags } from "../command.ts";
import { ATTACKS, LARGE_KEY, type Scenario } from "./attacks.ts";

const { values } = readFlags({
  options: {
    seconds: { type: "string", default: "5" },
    only: { type: "string", default: "" },
    program: { type: "string", default: ours("etcd") },
  },
});
const ATTACKER = join(import.meta.dirname, "attacker.ts");
const LARGE_VALUE_BYTES = 1_000_000;
const GETS = { everyMs: 2, inFlight: 1000, tlsOptions: { rejectUnauthorized: false } };
const POLL_MS = 20;
/** Pause after each attack, so that its effects are over. */
const REST_MS = 2000;
const HEAD = [
  "attack",
  "a second",
  "MB before",
  "MB at most",
  "MB after",
  "gets beside",
  "p99 ms",
  "longest ms",
];

const words = values.only.split(",");
const chosen = ATTACKS.filter(({ title }) => words.some((word) => title.includes(word)));
const lines: Cell[][] = [];
for (const overTls of [false, true]) {
  const attacks = chosen.filter(({ tls = false }) => tls === overTls);
  if (attacks.length > 0) await attackAll(attacks, overTls);
}
process.stdout.write(`${markdown(HEAD, lines)}\n`);

async function attackAll(attacks: Scenario[], overTls: boolean) {
  const options = overTls ? { clientScheme: "https" as const, flags: ["--auto-tls"] } : {};
  const server = await Server.create("attacked", values.program, options);
  try {
    await server.start();
    if (!overTls) await putLargeValue(server);
    const nothing = { title: overTls ? "nothing, over TLS" : "nothing", unit: "" };
    for (const attack of [nothing, ...attacks]) {
      lines.push(await measure(server, attack));
      process.stderr.write(`${lines.at(-1)!.join(" | ")}\n`);
    }
  } finally {
    await server.member.dispose();
  }
}

async function measure(server: Server, attack: Scenario) {
  const before = server.memory().nowMb;
  let most = before;
  const look = setInterval(() => {
    most = Math.max(most, server.memory().nowMb);
  }, POLL_MS);
  let count = 0;
  const latencies = await pacedCallsDuring(
    server,
    async () => {
      count = await runAttacker(server, attack);
    },
    GETS,
  );
  clearInterval(look);
  await sleep(REST_MS);
  return [
    attack.title,
    attack.unit && `${Math.round(count / Number(values.seconds)).toLocaleString("en-US")} ${attack.unit}`,
    before,
    most,
    server.memory().nowMb,
    latencies.length,
    latencies[Math.floor(latencies.length * 0.99)]?.toFixed(1) ?? "-",
    latencies.at(-1)?.toFixed(1) ?? "-",
  ];
}

/** Runs in its own process, so that it does not delay the measured client. */
async function runAttacker(server: Server, { title, run }: Scenario) {
  if (run === undefined) {
    await sleep(Number(values.seconds) * 1000);
    return 0;
  }
  const child = spawn(process.execPath, [...process.execArgv, ATTACKER, server.url, values.seconds, title], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let output = "";
  for await (const text of child.stdout) output += text;
  return Number(output);
}

async function putLargeValue(server: Server) {
  const body = JSON.stringify({
    key: Buffer.from(LARGE_KEY).toString("base64"),
    value: Buffer.alloc(LARGE_VALUE_BYTES, "v").toString("base64"),
  });
  const { status } = await fetch(`${server.url}/v3/kv/put`, { method: "POST", body });
  if (status !== 200) throw new Error(`the large value was not stored: ${status}`);
}
