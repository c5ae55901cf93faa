/**
 * The cost of backups: `scripts/run dev/tools/src/bench/backup.ts [turns] [seconds] [setups]`.
 * Each run saturates a new member with puts of 256 random bytes, which do not compress. The S3
 * server runs on the same machine. `age` is S3 with encryption.
 */

import { join } from "node:path";
import { mustRun, ours, S3_ENV, startS3 } from "@etcd-ts/harness";
import { positiveNumber, readArguments } from "../command.ts";
import { generate } from "./load.ts";
import { Server } from "./server.ts";
import { median, spread } from "./statistics.ts";
import { markdown } from "./table.ts";

const [turnsText = "5", secondsText = "8", setupsText = "none,directory,s3,age"] = readArguments();
const turns = positiveNumber("turns", turnsText);
const PUTS = {
  call: "random-put",
  keys: 100_000,
  warmUpSeconds: 0,
  seconds: positiveNumber("seconds", secondsText),
};

const runs = new Map(setupsText.split(",").map((setup) => [setup, [] as Awaited<ReturnType<typeof run>>[]]));
const [recipient] = /age1\w+/.exec(await mustRun("age-keygen", []))!;
const s3 = await startS3();
try {
  for (let turn = 0; turn < turns; turn++)
    for (const [setup, results] of runs) results.push(await run(setup, turn));
} finally {
  await s3.dispose();
}
const lines = [...runs].map(([setup, results]) => {
  const rates = results.map(({ perSecond }) => perSecond);
  return [
    setup,
    Math.round(median(rates)),
    `±${Math.round(100 * spread(rates))}%`,
    median(results.map(({ cpuUs }) => cpuUs)).toFixed(1),
    Math.max(...results.map(({ lagSeconds }) => lagSeconds)).toFixed(1),
  ];
});
process.stdout.write(`${markdown(["backup", "puts/s", "spread", "CPU µs per put", "lag s"], lines)}\n`);

async function run(setup: string, turn: number) {
  const server = await Server.create(setup, ours("etcd"), { env: S3_ENV });
  const bucket = `--backup-url=s3://backup/${setup}${turn}?endpoint=${s3.url}`;
  const flags = {
    none: [],
    directory: [`--backup-url=${join(server.dir, "backup")}`],
    s3: [bucket],
    age: [bucket, `--backup-recipients=${recipient}`],
  }[setup];
  try {
    if (flags === undefined) throw new Error(`unknown setup ${setup}`);
    server.member.flags.push(...flags);
    await server.start();
    if (setup !== "none") await server.member.logged("archived a snapshot");
    const before = server.cpuSeconds();
    const { requests, perSecond } = await generate(server, PUTS);
    const cpuUs = (1e6 * (server.cpuSeconds() - before)) / requests;
    return { perSecond, cpuUs, lagSeconds: await server.metric("etcd_backup_lag_seconds") };
  } finally {
    await server.member.dispose();
  }
}
