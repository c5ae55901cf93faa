/**
 * `scripts/run dev/tools/src/third-party-clients/main.ts [SUITE...]`: installs test suites that
 * others wrote for upstream, and runs them against upstream and this server, each with an empty
 * directory. Prints a table and updates docs/reference/compatibility.md. Exits with 1 if a test
 * passes only with upstream.
 */

import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { ours, ROOT, upstream } from "@etcd-ts/harness";
import { Server } from "../bench/server.ts";
import { fail, log } from "../command.ts";
import { compareResults, outcomesIn, tableOf, withRows } from "./results.ts";
import { type Command, SUITES, type Suite } from "./suites.ts";

const DOCUMENT = join(ROOT, "docs/reference/compatibility.md");
const INSTALLED = join(ROOT, "dist", "clients");
const INSTALL_MS_MAX = 900_000;
/** Only a suite that hangs takes this long. Its output up to then counts. */
const SUITE_MS_MAX = 900_000;

const programs = [
  { whose: "upstream", program: upstream("etcd") },
  { whose: "this server", program: ours("etcd") },
];

const words = process.argv.slice(2);
const chosen = SUITES.filter(({ name }) => words.length === 0 || words.includes(name));
if (chosen.length === 0 || chosen.length < words.length)
  fail(
    `usage: scripts/run dev/tools/src/third-party-clients/main.ts [SUITE...]\nsuites: ${SUITES.map(({ name }) => name).join(" ")}`,
  );
if (!existsSync(programs[0]!.program)) fail("upstream's etcd is not installed (npm run upstream)");

const rows = [];
for (const suite of chosen) rows.push(await rowOf(suite));
console.log(`\n${tableOf(rows)}`);
writeFileSync(DOCUMENT, withRows(readFileSync(DOCUMENT, "utf8"), rows));
process.exit(rows.some(({ onlyTheirs }) => onlyTheirs.length > 0) ? 1 : 0);

async function rowOf(suite: Suite) {
  const missing = suite.needs.filter((name) => !isInPath(name));
  if (missing.length > 0) return compareResults(suite, missing, new Map(), new Map());
  const dir = await install(suite);
  const outcomes = [];
  for (const { whose, program } of programs) {
    log(`${suite.name} on ${whose}`);
    outcomes.push(await runOn(suite, dir, whose, program));
  }
  return compareResults(suite, missing, outcomes[0]!, outcomes[1]!);
}

/** Installs a suite once. A marker file shows that its directory is complete. */
async function install(suite: Suite) {
  const dir = join(INSTALLED, `${suite.name.replaceAll("/", "-")}-${suite.version}`);
  const mark = join(dir, ".installed");
  if (existsSync(mark)) return dir;
  log(`installing ${suite.name} ${suite.version}`);
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { recursive: true });
  await suite.prepare(dir, async (file, args) => {
    const { code, text } = await run({ file, args, cwd: dir }, INSTALL_MS_MAX);
    if (code !== 0) fail(`${file} ${args.join(" ")} failed:\n${text}`);
  });
  writeFileSync(mark, "");
  return dir;
}

async function runOn(suite: Suite, dir: string, whose: string, program: string) {
  const server = await Server.create(whose, program, { env: suite.serverEnv ?? {} });
  try {
    await server.start();
    const { hostname: host, port } = new URL(server.url);
    const command = suite.command(dir, { host, port, toolsDir: dirname(program) });
    const { text } = await run({ cwd: dir, ...command }, SUITE_MS_MAX);
    const outcomes = outcomesIn(suite.part?.(text, whose) ?? text, suite.line);
    if (outcomes.size === 0) fail(`${suite.name} reported no test:\n${text}`);
    const failed = [...outcomes].filter(([, outcome]) => outcome === "failed").map(([name]) => name);
    if (failed.length > 0) writeFileSync(join(dir, `${whose.replace(" ", "-")}.log`), text);
    log(
      `  ${outcomes.size - failed.length} of ${outcomes.size}${failed.length > 0 ? `; failed: ${failed.join(", ")}` : ""}`,
    );
    return outcomes;
  } finally {
    await server.member.dispose();
  }
}

/**
 * Resolves to the exit code and the output. If it takes too long, the process and its children are
 * killed.
 */
function run(
  { file, args, cwd, env = {} }: Command,
  msMax: number,
): Promise<{ code: number | null; text: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, {
      cwd,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
    });
    const limit = setTimeout(() => process.kill(-child.pid!, "SIGKILL"), msMax);
    let text = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (chunk) => {
        text += chunk;
      });
    child.once("error", reject);
    child.once("close", (code) => {
      clearTimeout(limit);
      resolve({ code, text });
    });
  });
}

function isInPath(name: string) {
  return (process.env.PATH ?? "").split(delimiter).some((dir) => existsSync(join(dir, name)));
}
