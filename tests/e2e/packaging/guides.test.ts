/**
 * Runs the commands of every guide. `GUIDE=PATTERN` selects pages by their path. Chinese pages are
 * left out, because `npm run check -- documents` shows that they have the same commands.
 */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  mustRun,
  NEWEST_LTS_NODE,
  preparePackage,
  ROOT,
  scratch,
  upstream,
  withoutFiles,
  withoutSandbox,
  withoutUpstream,
} from "@etcd-ts/harness";
import { followGuide, stepsOf } from "./guide-runner.ts";

const GUIDES = readdirSync(join(ROOT, "docs/guides")).filter((name) => !name.endsWith(".zh.md"));
const PAGES = ["README.md", ...GUIDES.map((name) => `docs/guides/${name}`)];
const skip = withoutSandbox();
const isSelected = (path: string) => new RegExp(process.env.GUIDE ?? "").test(path);
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");
const withoutKubernetes =
  !existsSync(join(upstream("etcd"), "../../kubernetes/bin/kube-apiserver")) &&
  "Kubernetes is not installed; see .ci/run";

for (const path of PAGES.filter(isSelected)) {
  const page = read(path);
  if (stepsOf(page).length === 0) continue;
  const missing =
    skip ||
    (path.endsWith("kubernetes.md") && withoutKubernetes) ||
    (page.includes("$UPSTREAM") && withoutUpstream("etcd", "etcdctl", "etcdutl")) ||
    (page.includes("$ARCHIVE") && withoutFiles(NEWEST_LTS_NODE));
  test(`${path} works as written`, { skip: missing }, async () => {
    if (stepsOf(page).some(({ script }) => script.includes("npm pack"))) preparePackage();
    await followGuide(page.includes("$ARCHIVE") ? page.replace("$ARCHIVE", await assembleArchive()) : page);
  });
}

if (isSelected("docs/guides/migration.md"))
  test("the migration guide also works for a cluster of 3.6", {
    skip: skip || withoutUpstream("etcd", "etcdctl"),
  }, () => {
    const page = read("docs/guides/migration.md");
    assert.ok(page.includes("/../3.5."));
    return followGuide(page.replace("/../3.5.", "/../3.6."));
  });

/** This needs the database of packages, which the sandbox hides. */
async function assembleArchive(): Promise<string> {
  const directory = join(scratch(), "archive");
  const script = join(ROOT, "dev/tools/src/release/assemble.ts");
  await mustRun(join(ROOT, "scripts/run"), ["--no-build", script, NEWEST_LTS_NODE, directory]);
  return directory;
}

/** Forwards the peer port of each member to port 2381, with 100 ms of delay in each direction. */
const DELAY_PROXY = `net.createServer({ noDelay: true }, (client) => {
  const server = net.connect({ host: client.localAddress, port: 2381, noDelay: true });
  for (const [from, to] of [[client, server], [server, client]])
    from.on("error", () => {})
      .on("data", (chunk) => setTimeout(() => to.write(chunk), 100))
      .on("close", () => setTimeout(() => to.end(), 100));
}).listen(2380, "0.0.0.0")`;

if (isSelected("docs/guides/cluster.md")) {
  const followEdited = (text: string, edited: string) => {
    const page = read("docs/guides/cluster.md");
    assert.ok(page.includes(text));
    return followGuide(page.replace(text, () => edited));
  };
  const members = (length: number) => Array.from({ length }, (_, i) => `m${i + 1}=10.0.0.${i + 1}`).join(" ");

  for (const size of [5, 7])
    test(`${size} members from the guide survive the loss of a minority`, { skip }, () =>
      followEdited(members(3), members(size)),
    );

  test("three members that are 100 ms apart work with the timeouts from the guide", { skip }, () => {
    const timeouts = stepsOf(read("docs/guides/tuning.md")).find(({ script }) =>
      script.includes("HEARTBEAT"),
    );
    const delay = `sed -i /LISTEN_PEER/s/2380/2381/ */etcd.env; spawn proxy node -e '${DELAY_PROXY}'`;
    return followEdited("## Start the members", `<!-- test\n${timeouts!.script}${delay}\n-->`);
  });
}

test("the runner rejects failures and wrong output, and accepts variable text", { skip }, async () => {
  const follow = (language: string, body: string) => followGuide(`\`\`\`${language}\n${body}\n\`\`\``);
  await follow(
    "console",
    "$ stty size\n24 80\n$ echo 8e9e05c52164 took 1.5s; seq 3\n91bc3c39 took 2ms\n...\n3",
  );
  await assert.rejects(follow("sh", "false\ntrue"), /exit status 1/);
  await assert.rejects(follow("sh", "touch /etc/file"), /Permission denied/);
  await assert.rejects(follow("sh", "exit"), /did not complete/);
  await assert.rejects(follow("console", "$ echo revision 12\nrevision 13"), /The page shows/);
  await assert.rejects(follow("console", "$ echo Error\nError"), /exit status 0/);
});
