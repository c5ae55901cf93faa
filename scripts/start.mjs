/**
 * `npm start`: prepares the checkout, runs the server, and prints how to use it when it is ready.
 * The server runs in this process, so it gets all signals directly, and no other process can
 * remain.
 */
import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");

/** Such a wait has a reason, such as a database that another process uses. */
const LONG_START_MS = 5000;

const say = (line) => process.stderr.write(`etcd-ts: ${line}\n`);
const build = ["--no-build", join(ROOT, "dev/tools/src/build/main.ts")];
if (spawnSync(join(ROOT, "scripts/run"), build, { stdio: ["ignore", 2, 2] }).status !== 0) process.exit(1);

process.argv[1] = join(ROOT, "bin", "etcd");
// A flag that the user gives comes later, and counts. A subcommand must stay the first argument.
if (!process.env.ETCD_CONSOLE && (process.argv[2] ?? "-").startsWith("-"))
  process.argv.splice(2, 0, "--console");
process.once("exit", explainFailure);
const longStart = setTimeout(() => say("not ready yet; see the warnings above"), LONG_START_MS).unref();
const { hooks, summaryText } = createRequire(import.meta.url)("../bin/load.cjs").run("etcd");
hooks.onServing = (config) => {
  process.off("exit", explainFailure);
  clearTimeout(longStart);
  process.stderr.write(summaryText(config, "bin/etcdctl"));
};

/** The reason is in the log. The most frequent problem gets additional help. */
function explainFailure(code) {
  if (code !== 1) return;
  say(`if an address is in use, stop the other server or choose other ports:
  npm start -- --data-dir=second.etcd --listen-peer-urls=http://127.0.0.1:3380 \\
    --listen-client-urls=http://127.0.0.1:3379 \\
    --advertise-client-urls=http://127.0.0.1:3379`);
}
