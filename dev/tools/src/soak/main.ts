/**
 * `npm run soak`: many revisions of the Kubernetes load, with compactions, kills, defragmentations,
 * backups and restores, across the 31- and 32-bit limits of all counters. It needs Linux and
 * `npm run upstream`. The exit code is 1 after a fault, or if a resource of one of our members grows.
 * It is 2 if the run was too short to tell.
 *
 *     --revisions N        (10000000)
 *     --members A,…        ours, upstream, or the path of an etcd, for each member (ours)
 *     --restores N         below each of the two limits (3)
 *     --directory PATH     the parent of the data directories (the temporary directory)
 */
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { withoutUpstream } from "@etcd-ts/harness";
import { Members } from "../bench/large-cluster/members.ts";
import { programOf } from "../bench/server.ts";
import { fail, positiveNumber, readFlags } from "../command.ts";
import { soak } from "./soak.ts";

const { values } = readFlags({
  options: {
    revisions: { type: "string", default: "10000000" },
    members: { type: "string", default: "ours" },
    restores: { type: "string", default: "3" },
    directory: { type: "string", default: tmpdir() },
  },
});
const revisions = positiveNumber("--revisions", values.revisions);
const restores = Math.ceil(positiveNumber("--restores", values.restores));
const contenders = values.members.split(",");
const missingTool = withoutUpstream("etcdutl");
if (missingTool) fail(missingTool);
for (const path of [...contenders.map(programOf), values.directory])
  if (!existsSync(path)) fail(`${path} is missing`);
// The default action of a signal would skip the exit handlers, which remove the members.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(1));

const options = { tls: false, directory: values.directory, serverFlags: [], memoryMegabytes: 0 };
const members = await Members.create(contenders, options);
const upstreamNames = members.all.filter((_, i) => contenders[i] === "upstream").map(({ name }) => name);
try {
  await members.start();
  const { totals, trends } = await soak(members, revisions, restores);
  for (const [what, times] of totals) console.log(`${String(times).padStart(10)} ${what}`);
  for (const [name, { quarters, verdict }] of trends) {
    const isUpstream = upstreamNames.includes(name.split(" ")[0]!);
    const figures = quarters.map((value) => value.toFixed(0)).join(", ") || "too few samples";
    console.log(`${name}${isUpstream ? " (upstream)" : ""}: ${verdict} (${figures})`);
    if (verdict === "grows" && !isUpstream) process.exitCode = 1;
    else if (verdict === "unknown") process.exitCode ??= 2;
  }
} finally {
  await members.dispose();
}
