/** The scenarios by the names that `--rows` takes, and their table. */
import { log } from "../../command.ts";
import { programOf, Server } from "../server.ts";
import { median } from "../statistics.ts";
import { fixed, markdown } from "../table.ts";
import { backupTo } from "./backup.ts";
import { commandStarts } from "./command-starts.ts";
import { failover } from "./failover.ts";
import type { Figures, Scenario, Setup } from "./scenario.ts";

export const SCENARIOS: Record<string, Scenario> = {
  failover: failover(3),
  "failover-five": failover(5),
  "failover-long-timeout": failover(3, 5000),
  "etcdctl-start": commandStarts,
  "backup-none": backupTo("none"),
  "backup-directory": backupTo("directory"),
  "backup-s3": backupTo("s3"),
  "backup-encrypted": backupTo("encrypted"),
};

/** The contenders alternate, each time with a new server. Returns a Markdown table of medians. */
export async function measureScenario(
  name: string,
  contenders: string[],
  rounds: number,
  sizes: Pick<Setup, "keys" | "seconds">,
) {
  const runs = contenders.map((): Figures[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [i, contender] of contenders.entries()) {
      log(`measuring ${name} on ${contender}`);
      const env = {};
      const server = await Server.create(contender, programOf(contender), { env });
      try {
        runs[i]!.push(await SCENARIOS[name]!(server, { ...sizes, env, isOurs: contender !== "upstream" }));
      } finally {
        await server.member.dispose();
      }
    }
  }
  const lines = [...new Set(runs.flat().flatMap(Object.keys))].map((title) => {
    const medians = runs.map((all) => median(all.flatMap((figures) => figures[title] ?? [])));
    return [title, ...[...medians, medians[1]! / medians[0]!].map(fixed)];
  });
  return markdown([name, ...contenders, "ratio"], lines);
}
