/** Runs the commands of every guide. `GUIDE=WORD` selects pages by their path. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ROOT, withoutUpstream } from "@etcd-ts/harness";
import { followGuide, stepsOf } from "./guide-runner.ts";
import { preparePackage, withoutSandbox } from "./sandbox.ts";

const PAGES = readdirSync(join(ROOT, "docs/guides")).map((name) => `docs/guides/${name}`);
const skip = withoutSandbox();

for (const path of PAGES.filter((name) => name.includes(process.env.GUIDE ?? ""))) {
  const page = readFileSync(join(ROOT, path), "utf8");
  if (stepsOf(page).length === 0) continue;
  const missing = skip || (page.includes("$UPSTREAM") && withoutUpstream("etcd", "etcdctl", "etcdutl"));
  test(`${path} works as written`, { skip: missing }, async () => {
    if (stepsOf(page).some(({ script }) => script.includes("npm pack"))) preparePackage();
    await followGuide(page);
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
