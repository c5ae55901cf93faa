/**
 * `scripts/run dev/tools/src/client/benchmark.ts`
 * compares the published client with npm's etcd3. Each round starts a fresh
 * member without fsync, so that the disk does not hide the client. Values have 256 bytes, and 128
 * requests are in flight. Live events go to 50 watches, and include the cost of their puts.
 *
 *   --operations N    puts and gets in each measurement (20000)
 *   --rounds N        the median of this many rounds is printed (3)
 *   --upstream        use upstream's server
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Member, mustRun, ours, upstream } from "@etcd-ts/harness";
import { fail, log, readFlags } from "../command.ts";
import { buildPackage, PACKAGE_DIR } from "./package-builder.ts";

type Figures = Record<string, number>;

const { values } = readFlags({
  options: {
    operations: { type: "string", default: "20000" },
    rounds: { type: "string", default: "3" },
    upstream: { type: "boolean" },
  },
});
if (![values.operations, values.rounds].every((text) => /^[1-9]\d*$/.test(text)))
  fail("--operations and --rounds take positive integers");

async function runRound(specifier: string): Promise<Figures> {
  const member = await Member.create({
    program: (values.upstream ? upstream : ours)("etcd"),
    flags: ["--unsafe-no-fsync"],
  });
  try {
    await member.start();
    const script = join(import.meta.dirname, "benchmark-client.ts");
    return JSON.parse(
      await mustRun(process.execPath, [
        ...process.execArgv,
        script,
        specifier,
        member.clientUrl,
        values.operations,
      ]),
    );
  } finally {
    await member.dispose();
  }
}

function installedKib(specifier: string): number {
  const project = mkdtempSync(join(tmpdir(), "etcd-client-"));
  try {
    execFileSync("npm", [
      "install",
      `--prefix=${project}`,
      "--install-links",
      "--prefer-offline",
      "--ignore-scripts",
      "--no-audit",
      specifier,
    ]);
    const files = readdirSync(project, { recursive: true, encoding: "utf8" }).map((name) =>
      statSync(join(project, name)),
    );
    return files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0) / 1024;
  } finally {
    rmSync(project, { recursive: true });
  }
}

function printRow(name: string, own: number, other: number): void {
  const format = (value: number) => value.toLocaleString("en", { maximumSignificantDigits: 3 });
  const factor = name.endsWith("/s") ? own / other : other / own;
  console.log(`| ${name} | ${format(own)} | ${format(other)} | ${factor.toFixed(1)} |`);
}

await buildPackage();
const [own, other]: [Figures[], Figures[]] = [[], []];
for (let round = 1; round <= Number(values.rounds); round++) {
  log(`round ${round}`);
  own.push(await runRound(join(PACKAGE_DIR, "node.js")));
  other.push(await runRound("etcd3"));
}
const median = (rounds: Figures[], name: string) =>
  rounds.map((figures) => figures[name]!).sort((a, b) => a - b)[rounds.length >> 1]!;
console.log("| | this client | etcd3 | factor |\n|---|--:|--:|--:|");
for (const name of Object.keys(own[0]!)) printRow(name, median(own, name), median(other, name));
printRow("installed, KiB", installedKib(PACKAGE_DIR), installedKib("etcd3@1.1.2"));
