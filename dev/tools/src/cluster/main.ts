/**
 * `npm run cluster`: starts three members on this machine, and shows their
 * status in a table, with commands to try below it.
 *
 *     npm run cluster -- [--members 3] [--data-dir cluster.etcd] [--port 2379]
 *
 * Each member is a separate process, so you can kill one. The next run
 * continues with the existing data.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ours } from "@etcd-ts/harness";
import { fail, readFlags } from "../command.ts";
import { checkExistingData, checkPorts, createMembers, startScript } from "./layout.ts";
import { type MemberStatus, statusOf } from "./status.ts";

const POLL_INTERVAL_MS = 500;
/** The cluster accepts new members when all have been connected for five seconds. */
const CONNECTED_MS = 6_000;

const { values } = readFlags({
  options: {
    members: { type: "string", default: "3" },
    "data-dir": { type: "string", default: "cluster.etcd" },
    port: { type: "string", default: "2379" },
  },
});
const [count, port] = [Number(values.members), Number(values.port)];
if (!Number.isInteger(count) || count < 1 || count > 9) fail("--members takes a number from 1 to 9");
if (!Number.isInteger(port) || port < 1 || port > 65_000) fail("--port takes a number from 1 to 65000");

const directory = values["data-dir"];
const { members, spare } = await createMembers(count, port, resolve(directory));
const problem = (await checkPorts(members)) ?? checkExistingData(members[0]!);
if (problem !== undefined) fail(problem);
mkdirSync(directory, { recursive: true });
for (const member of [...members, spare]) writeFileSync(`${member.dataDir}.sh`, startScript(member));

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stop.abort());
process.stdout.on("error", () => stop.abort());
for (const member of members) member.launch();
try {
  console.log(`${count} members are starting; their data and logs are in ${directory}\n`);
  for (const { name, clientUrl } of members) console.log(`console of ${name}: ${clientUrl}/console/#cluster`);
  console.log();
  await showStatus(stop.signal);
  console.log("\nstopping");
} finally {
  await Promise.all(members.map((member) => member.stop()));
}

/** Prints the table whenever it changes. In a terminal, it replaces the previous one. */
async function showStatus(signal: AbortSignal): Promise<void> {
  let incompleteAtMs = performance.now();
  let shown: string[] = [];
  for (; !signal.aborted; await sleep(POLL_INTERVAL_MS)) {
    const rows = await statusOf(members);
    if (rows.some(({ lag }) => lag === undefined)) incompleteAtMs = performance.now();
    const lines = [...table(rows), "", ...hints(rows, performance.now() - incompleteAtMs > CONNECTED_MS), ""];
    if (lines.join() === shown.join()) continue;
    const { isTTY, columns } = process.stdout;
    const height = shown.reduce((sum, line) => sum + (Math.ceil(line.length / (columns || 80)) || 1), 0);
    if (isTTY && height > 0) process.stdout.write(`\x1b[${height}A\x1b[0J`);
    console.log(lines.join("\n"));
    shown = lines;
  }
}

function table(rows: readonly MemberStatus[]): string[] {
  const cells = [
    ["member", "clients", "state", "term", "applied", "behind", "process"],
    ...rows.map(({ name, clientUrl, role, term, applied, lag, pid }) =>
      [name, clientUrl, role, term, applied, lag, pid].map((cell) => String(cell ?? "")),
    ),
  ];
  const width = (column: number) => Math.max(...cells.map((row) => row[column]!.length));
  return cells.map((row) => `  ${row.map((cell, i) => cell.padEnd(width(i))).join("  ")}`.trimEnd());
}

/** Commands that make sense in the current state. */
function hints(rows: readonly MemberStatus[], canGrow: boolean): string[] {
  const leader = rows.find(({ role }) => role === "leader");
  const follower = rows.find(({ role }) => role === "follower");
  const down = rows.filter(({ name, role }) => role === "down" && members.some((own) => own.name === name));
  const added = rows.find(({ peerUrl }) => peerUrl === spare.peerUrl);
  const ctl = relative(process.cwd(), ours("etcdctl"));
  const commands = [
    ["first", `export ETCDCTL_ENDPOINTS=${members.map(({ clientUrl }) => clientUrl)}`],
    ["write, and read", `${ctl} put k v; ${ctl} get k`],
    leader && ["back up", `ETCDCTL_ENDPOINTS=${leader.clientUrl} ${ctl} snapshot save backup.db`],
    leader?.pid && ["kill the leader", `kill -9 ${leader.pid}`],
    ...down.map(({ name }) => [`start ${name} again`, `sh ${directory}/${name}.sh`]),
    follower && ["move the leader", `${ctl} move-leader ${follower.id}`],
    canGrow &&
      !added && ["add a member", `${ctl} member add ${spare.name} --learner --peer-urls=${spare.peerUrl}`],
    added?.role === "down" && [`start ${spare.name}`, `sh ${directory}/${spare.name}.sh`],
    added?.role === "learner" && [`make ${spare.name} a voter`, `${ctl} member promote ${added.id}`],
  ];
  return [
    "Try these in a second terminal:",
    ...commands.flatMap((command) => (command ? [`  ${command[0]!.padEnd(18)}${command[1]}`] : [])),
    "Ctrl-C stops the cluster, except for members that you started yourself.",
  ];
}
