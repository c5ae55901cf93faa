/** The members of `npm run cluster`, and the checks that run before they start. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { canBind, Member, ours } from "@etcd-ts/harness";

const PORT_STEP = 10_000;

/** `spare` is one more member, which the user can add to the cluster. */
export async function createMembers(count: number, firstPort: number, directory: string) {
  const members: Member[] = [];
  for (let i = 0; i <= count; i++) {
    // 2379, 12379, ... 62379. Further members get ports directly above the first one.
    const port = firstPort + i * (firstPort + PORT_STEP * i > 65_000 ? 10 : PORT_STEP);
    const name = `m${i + 1}`;
    const dataDir = join(directory, name);
    const flags = ["--console", `--initial-cluster-state=${i < count ? "new" : "existing"}`];
    const options = { program: ours("etcd"), name, dataDir, flags, logFile: `${dataDir}.log` };
    members.push(await Member.create({ ...options, ports: [port, port + 1], detached: true }));
  }
  const entries = members.map(({ initialCluster }) => initialCluster);
  const spare = members.pop()!;
  spare.initialCluster = entries.join();
  for (const member of members) member.initialCluster = entries.slice(0, count).join();
  return { members, spare };
}

/** A shell script that starts the member in the background. */
export function startScript({ args, dataDir }: Member): string {
  const quote = (word: string) => `'${word.replaceAll("'", "'\\''")}'`;
  return `${[ours("etcd"), ...args].map(quote).join(" ")} >>${quote(`${dataDir}.log`)} 2>&1 &
echo "started process $!"
`;
}

/** Returns an error message if a port is in use. The table would show another cluster. */
export async function checkPorts(members: readonly Member[]): Promise<string | undefined> {
  for (const url of members.flatMap(({ clientUrl, peerUrl }) => [clientUrl, peerUrl])) {
    const { host, port } = new URL(url);
    if (await canBind(Number(port))) continue;
    return `${host} is in use. Stop that process (\`lsof -i :${port}\` names it), or run:
  npm run cluster -- --port 3379 --data-dir second.etcd`;
  }
  return undefined;
}

/** Returns an error message if existing data has other addresses. The members would never meet. */
export function checkExistingData({ dataDir, initialCluster }: Member): string | undefined {
  const script = `${dataDir}.sh`;
  if (!existsSync(script) || readFileSync(script, "utf8").includes(`=${initialCluster}'`)) return undefined;
  return `${dirname(dataDir)} has a cluster with other ports, or another number of members.
Use the same --port and --members as before, or another --data-dir.`;
}
