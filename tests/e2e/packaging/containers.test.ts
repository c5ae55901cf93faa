/**
 * Runs the commands of the Dockerfile and the Compose file without a container
 * engine. Each member is PID 1, has the image's user and its own volume, and listens on its own
 * loopback address in place of 0.0.0.0.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import {
  LONG_TIMEOUTS,
  NEWEST_LTS_NODE,
  ROOT,
  runInSandbox,
  scratch,
  withoutFiles,
  withoutSandbox,
} from "@etcd-ts/harness";
import { parse } from "yaml";

const read = (name: string) => readFileSync(join(ROOT, "packaging", name), "utf8");
/** The sandbox does not cover the root directory. */
const DOCKERFILE = read("Dockerfile").replaceAll("\\\n", "").replaceAll("/etcd-data", "/var/lib/etcd-data");
const instructions = (name: string) =>
  [...DOCKERFILE.matchAll(new RegExp(`^${name} (.*)`, "gm"))].map(([, rest]) => rest!);
const quote = (word: string) => `'${word.replaceAll("'", "'\\''")}'`;

/** Builds the image, and defines `run NAME COMMAND...`, `retry COMMAND...` and `stop_all`. */
function image(): string {
  const [assemble, install] = instructions("RUN");
  const [archive, target] = [join(scratch(), "archive"), instructions("COPY").at(-1)!.split(" ").at(-1)!];
  // The first stage needs the database of packages, which the sandbox hides.
  const env = { ...process.env, PATH: `${dirname(NEWEST_LTS_NODE)}:${process.env.PATH}` };
  execFileSync("sh", ["-c", assemble!.replace(target, archive)], { cwd: ROOT, env, stdio: "pipe" });
  const [uid, gid] = instructions("USER")[0]!.split(":").map(Number);
  const directory = instructions("WORKDIR").at(-1);
  const entryPoint = [...instructions("ENV"), ...JSON.parse(instructions("ENTRYPOINT")[0]!)].join(" ");
  return `export PATH=/usr/local/bin:$PATH
    cp -a ${archive} ${target}; sh -c ${quote(install!)}; cd ${directory}
    run() {
      cp -a ${directory} /var/lib/volume-$1
      unshare --pid --fork --mount-proc sh -c 'mount --bind /var/lib/volume-$0 ${directory} && cd ${directory} &&
        exec setpriv --reuid=${uid} --regid=${gid} --clear-groups env ${entryPoint} "$@"' "$@" 2> "$SCRATCH/$1.log" &
    }
    retry() {
      local deadline=$((SECONDS + 120))
      until "$@"; do ((SECONDS < deadline)) || { tail "$SCRATCH"/*.log; exit 1; }; sleep 0.2; done
    }
    put() { retry etcdctl ${LONG_TIMEOUTS.join(" ")} "$@" put key value; }
    stop_all() { for pid in $(jobs -p); do kill $(pgrep -P $pid); wait $pid; done; }`;
}

function compose(): string {
  const { services } = parse(read("compose.yaml"), { merge: true });
  const members = Object.keys(services).map((name, i) => {
    const { environment, command, healthcheck } = services[name];
    const address = `127.0.1.${i + 1}`;
    const variables = Object.entries(environment).map((pair) => pair.join("="));
    return [
      `echo ${address} ${name} >> /etc/hosts`,
      `run ${name} ${variables.join(" ").replaceAll("0.0.0.0", address)} ${command}`,
      `retry ${healthcheck.test.slice(1).map(quote).join(" ").replace("127.0.0.1", address)}`,
    ];
  });
  return `${[0, 1, 2].flatMap((phase) => members.map((lines) => lines[phase])).join("\n")}
    put --endpoints=m3:2379`;
}

test("the image runs its default command, upstream's and the Compose file", {
  skip: withoutSandbox() || withoutFiles(NEWEST_LTS_NODE),
}, async () => {
  const { code, stdout, stderr } = await runInSandbox(`${image()}
    run default ${JSON.parse(instructions("CMD")[0]!).join(" ")}; put; stop_all
    run flags /usr/local/bin/etcd --name s1 --data-dir /var/lib/etcd-data; put; stop_all
    run file etcd --config-file /usr/local/lib/etcd-ts/packaging/etcd.yml; put; stop_all
    ${compose()}`);
  assert.equal(code, 0, stdout + stderr.slice(-5000));
  assert.equal(stdout.match(/^OK$/gm)?.length, 4);
});
