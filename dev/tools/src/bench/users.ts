/**
 * The cost of users: puts and gets with auth off, with auth on, and with the audit log; logins; and
 * the rate of puts during many logins. Upstream and this server take turns.
 *
 *     scripts/run dev/tools/src/bench/users.ts [--seconds 5] [--alternations 5]
 */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ours } from "@etcd-ts/harness";
import { readFlags } from "../command.ts";
import { generate, generateInBackground, type LoadOptions } from "./load.ts";
import { programOf, Server } from "./server.ts";
import { median } from "./statistics.ts";
import { type Cell, markdown } from "./table.ts";

const { values } = readFlags({
  options: { seconds: { type: "string", default: "5" }, alternations: { type: "string", default: "5" } },
});
const [seconds, alternations] = [Number(values.seconds), Number(values.alternations)];
const KEYS = 100_000;
const ROOT_USER = { user: "root", password: "root" };
/**
 * Rate of logins during the puts. It is more than ten times what upstream can do on one core.
 */
const LOGINS_PER_SECOND = 400;
/** On a busy machine, upstream's first responses take seconds. */
const LOGIN_SECONDS = 10;
const STORM = { call: "login", ...ROOT_USER, connections: 20, streams: 1 };

const servers: { server: Server; hasUsers: boolean }[] = [];
try {
  await add("upstream", programOf("upstream"), { hasUsers: false });
  await add("upstream, auth on", programOf("upstream"), { hasUsers: true });
  await add("ours", programOf("ours"), { hasUsers: false });
  await add("ours, auth on", programOf("ours"), { hasUsers: true });
  await add("ours, auth and audit log on", programOf("ours"), { hasUsers: true, isAudited: true });
  process.stdout.write(`${await costOfCalls()}\n\n`);
  process.stdout.write(`${await storms()}\n`);
} finally {
  for (const { server } of servers) await server.member.dispose();
}

async function add(
  label: string,
  program: string,
  { hasUsers, isAudited = false }: { hasUsers: boolean; isAudited?: boolean },
) {
  const env: Record<string, string> = {};
  const server = await Server.create(label, program, { env });
  if (isAudited) env.ETCD_AUDIT_LOG_FILE = join(server.dir, "audit.log");
  servers.push({ server, hasUsers });
  await server.start();
  await generate(server, { call: "fill", keys: KEYS, valueBytes: 256, connections: 8, streams: 4 });
  if (hasUsers) enableAuth(server);
}

function enableAuth(server: Server) {
  const run = (...words: string[]) =>
    execFileSync(ours("etcdctl"), ["--endpoints", server.url, "--command-timeout", "60s", ...words]);
  run("user", "add", "root:root");
  run("user", "grant-role", "root", "root");
  run("auth", "enable");
}

async function logIn(server: Server) {
  const body = JSON.stringify({ name: ROOT_USER.user, password: ROOT_USER.password });
  const response = await fetch(`${server.url}/v3/auth/authenticate`, { method: "POST", body });
  return ((await response.json()) as { token: string }).token;
}

async function costOfCalls() {
  const calls = ["put", "get"];
  const runs = new Map<string, { perSecond: number; cpu: number }[]>(
    servers.flatMap(({ server }) => calls.map((call) => [`${call} ${server.label}`, []])),
  );
  for (let turn = 0; turn < alternations; turn++) {
    for (const call of calls) {
      for (const { server, hasUsers } of servers) {
        // An earlier token may have expired.
        const token = hasUsers ? await logIn(server) : "";
        runs
          .get(`${call} ${server.label}`)!
          .push(await measure(server, { call, keys: KEYS, valueBytes: 256, token }));
      }
    }
  }
  const lines = servers.map(({ server }) => [
    server.label,
    ...calls.flatMap((call) => {
      const all = runs.get(`${call} ${server.label}`)!;
      return [
        Math.round(median(all.map(({ perSecond }) => perSecond))!).toLocaleString("en"),
        median(all.map(({ cpu }) => cpu))!.toFixed(2),
      ];
    }),
  ]);
  return markdown(["server", "puts/s", "CPU s per 100 k", "gets/s", "CPU s per 100 k"], lines);
}

async function measure(server: Server, options: LoadOptions) {
  const warmUpSeconds = 1;
  const cpuBefore = server.cpuSeconds();
  const all = { seconds, warmUpSeconds, ...options };
  const { perSecond, p99Ms } = await generate(server, all);
  const requests = perSecond * (all.seconds + warmUpSeconds);
  return { perSecond, p99Ms, cpu: (server.cpuSeconds() - cpuBefore) / (requests / 100_000) };
}

/** The rate of puts leaves CPU for their generator, so that any loss is caused by the server. */
async function storms() {
  const lines: Cell[][] = [];
  for (const { server } of servers.filter(({ hasUsers }) => hasUsers)) {
    const puts = { call: "put", keys: KEYS, valueBytes: 256, token: "" };
    const logins = await measure(server, { ...STORM, seconds: LOGIN_SECONDS });
    const [alone, beside]: [number[], number[]] = [[], []];
    for (let turn = 0; turn < alternations; turn++) {
      puts.token = await logIn(server);
      alone.push((await measure(server, puts)).perSecond);
      const end = generateInBackground(server, { ...STORM, ratePerSecond: LOGINS_PER_SECOND });
      beside.push((await measure(server, puts)).perSecond);
      end();
    }
    const [before, after] = [median(alone), median(beside)];
    lines.push([
      server.label,
      logins.perSecond.toFixed(1),
      Math.round(before!).toLocaleString("en"),
      Math.round(after!).toLocaleString("en"),
      `${Math.round((100 * after!) / before!)} %`,
    ]);
  }
  const beside = `puts/s while up to ${LOGINS_PER_SECOND}/s log in`;
  return markdown(["server", "logins/s, nothing else", "puts/s", beside, "left"], lines);
}
