/**
 * `npm start`: prepares the checkout, runs the server, and prints how to use it when it is ready.
 * The server runs in this process, so it gets all signals directly, and no other process can
 * remain.
 */
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { ROOT, setUp } from "./setup.mjs";

/** Such a wait has a reason, such as a database that another process uses. */
const LONG_START_MS = 5000;

const say = (line) => process.stderr.write(`etcd-ts: ${line}\n`);
await setUp(say);

const hasFile =
  Boolean(process.env.ETCD_CONFIG_FILE) || process.argv.some((word) => /^--?config-file/.test(word));
if (process.stderr.isTTY && !process.env.ETCD_LOG_LEVEL && !hasFile) {
  say("starting one member; --log-level=info shows its whole log");
  // A level that the user gives comes later, and counts.
  process.argv.splice(2, 0, "--log-level=warn");
} else say("starting one member");
process.argv[1] = join(ROOT, "bin", "etcd");
process.once("exit", sayWhyNot);
const longStart = setTimeout(() => {
  say("serves no clients yet; a warning above may say why");
}, LONG_START_MS).unref();
const { firstCommand, served } = createRequire(import.meta.url)("../bin/load.cjs").run("etcd");
served.then((config) => {
  process.off("exit", sayWhyNot);
  clearTimeout(longStart);
  say(`serves clients at ${config.listenClientUrls.map(({ text }) => text).join(" and ")}`);
  say(`keeps its data in ${resolve(config.dataDir)}`);
  say(`try: bin/${firstCommand(config)}`);
  say("Ctrl-C stops it");
  process.once("SIGINT", () => say("stopping; errors about closed listeners are normal now"));
});

/** The reason is in the log. The most frequent problem gets additional help. */
function sayWhyNot(code) {
  if (code !== 1) return;
  say("the member did not start; the last line above says why");
  say("if an address is in use, a member may run already: stop it, or give this one its own");
  if (hasFile)
    return say("  {listen,advertise}-client-urls, listen-peer-urls and data-dir in the configuration file");
  const [client, peer] = ["http://127.0.0.1:12379", "http://127.0.0.1:12380"];
  const urls = `--listen-client-urls=${client} --advertise-client-urls=${client} --listen-peer-urls=${peer}`;
  say(`  npm start -- --data-dir=second.etcd ${urls}`);
}
