/** `defrag`: one endpoint after the other, so that only one member at a time is busy. */

import { formatDuration } from "@etcd-ts/base";
import { errorText } from "@etcd-ts/client";
import { type Command, CommandError, command, EXIT_ERROR, Progress } from "@etcd-ts/command-line";
import { MaintenanceService } from "@etcd-ts/proto";
import { type Session, timedAction } from "../session/session.ts";
import { CLUSTER_FLAGS, endpointsOf } from "./endpoint.ts";
import { runEtcdutl } from "./moved-to-etcdutl.ts";

export const defragCommand: Command = command({
  name: "defrag",
  text: "Defragments the storage of the etcd members with given endpoints",
  group: "Cluster maintenance commands",
  flags: {
    ...CLUSTER_FLAGS,
    "data-dir": ["string", "", "Moved to `etcdutl defrag --data-dir`", { isHidden: true }],
  },
  run: timedAction(async (session) => {
    const dataDir = session.flags["data-dir"];
    if (dataDir !== "") return runEtcdutl(["defrag"], ["--data-dir", dataDir]);
    let failures = 0;
    for (const endpoint of await endpointsOf(session)) {
      const succeeded = await defragment(session, endpoint);
      if (!succeeded) failures++;
    }
    if (failures > 0) throw new CommandError(EXIT_ERROR, "");
  }),
});

async function defragment(session: Session, endpoint: string): Promise<boolean> {
  const begunMs = performance.now();
  const took = () => formatDuration(Math.round((performance.now() - begunMs) * 1e6));
  const member = `etcd member[${endpoint}]`;
  const client = await session.connect([endpoint], await session.credentials());
  const progress = new Progress(`defrag ${endpoint}`);
  try {
    const timeoutMs = session.timeoutMs;
    progress.beginWait();
    await client.unary(MaintenanceService.methods.defragment, {}, { timeoutMs }).finally(() => {
      progress.end();
      client.close();
    });
    process.stdout.write(`Finished defragmenting ${member}. took ${took()}\n`);
    return true;
  } catch (error) {
    process.stderr.write(`Failed to defragment ${member}. took ${took()}. (${errorText(error)})\n`);
    return false;
  }
}
