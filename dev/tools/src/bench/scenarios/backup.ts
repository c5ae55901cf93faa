import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { mustRun, ours, S3_ENV, startS3 } from "@etcd-ts/harness";
import { loadFigures, type Scenario, titled } from "./scenario.ts";

/**
 * Saturates a member with puts of 256 random bytes, which do not compress. The S3 server runs on
 * the same machine. Upstream has no backup to configure.
 */
export function backupTo(target: "none" | "directory" | "s3" | "encrypted"): Scenario {
  return async (server, { keys, seconds, env, isOurs }) => {
    const isOn = isOurs && target !== "none";
    const s3 = isOn && target !== "directory" ? await startS3() : undefined;
    try {
      const url = s3 ? `s3://backup/bench?endpoint=${s3.url}` : join(server.dir, "backup");
      if (isOn) {
        const secret = join(server.dir, "secret");
        writeFileSync(secret, "s".repeat(32));
        await mustRun(ours("etcdutl"), ["backup", "init", url, `--secret-file=${secret}`], { env: S3_ENV });
        Object.assign(env, S3_ENV, { ETCD_BACKUP_URL: url, ETCD_BACKUP_SECRET_FILE: secret });
      }
      if (isOn && target === "encrypted")
        env.ETCD_BACKUP_RECIPIENTS = /age1\w+/.exec(await mustRun("age-keygen", []))![0];
      await server.start();
      if (isOn) await server.member.logged("archived a snapshot");
      const puts = await loadFigures(server, { call: "random-put", keys: keys / 10, seconds });
      const lagSeconds = isOn ? await server.metric("etcd_backup_lag_seconds") : 0;
      return { ...titled("puts", puts), "lag s": lagSeconds };
    } finally {
      await s3?.dispose();
    }
  };
}
