/** A real S3 server for tests: SeaweedFS, with one bucket and one user. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runCommand } from "./command.ts";
import { freePort } from "./member.ts";
import { upstream } from "./programs.ts";
import { ServerProcess } from "./server-process.ts";

const WEED = join(dirname(upstream("etcd", "seaweedfs")), "bin", "weed");

export const S3_ENV = { AWS_ACCESS_KEY_ID: "tester", AWS_SECRET_ACCESS_KEY: "not-a-secret" };

/** For a test's option `skip`. */
export function withoutS3(): string | false {
  return !existsSync(WEED) && `${WEED} is not installed (see .ci/run)`;
}

/** Resolves when the bucket `backup` exists. The data is in a new directory below `parent`. */
export async function startS3(host = "127.0.0.1", parent = tmpdir()) {
  const directory = mkdtempSync(join(parent, "etcd-s3-"));
  const credentials = [{ accessKey: S3_ENV.AWS_ACCESS_KEY_ID, secretKey: S3_ENV.AWS_SECRET_ACCESS_KEY }];
  writeFileSync(
    join(directory, "s3.json"),
    JSON.stringify({ identities: [{ name: "tester", credentials, actions: ["Admin"] }] }),
  );
  const ports: Record<string, number> = {};
  for (const part of ["master", "volume", "filer", "s3"])
    for (const flag of [`${part}.port`, `${part}.port.grpc`]) ports[flag] = await freePort();
  const flags = `-logtostderr server -dir=. -ip=${host} -master.peers=none -master.volumeSizeLimitMB=64 -volume.max=100 -volume.minFreeSpace=0 -s3 -s3.config=s3.json -s3.port.iceberg=0`;
  const args = [...flags.split(" "), ...Object.entries(ports).map(([flag, port]) => `-${flag}=${port}`)];
  const server = new ServerProcess(WEED, args, { cwd: directory });
  await server.logged("Start Seaweed S3 API Server");
  const master = `-master=${host}:${ports["master.port"]}.${ports["master.port.grpc"]}`;
  const filer = `-filer=${host}:${ports["filer.port"]}.${ports["filer.port.grpc"]}`;
  await runCommand(WEED, ["shell", master, filer], { input: "s3.bucket.create -name backup\n" });
  return {
    url: `http://${host}:${ports["s3.port"]}`,
    async dispose() {
      await server.stop("SIGKILL");
      rmSync(directory, { recursive: true });
    },
  };
}
