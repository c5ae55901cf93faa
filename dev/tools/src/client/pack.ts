/**
 * `scripts/run dev/tools/src/client/pack.ts`: builds the client's tarball in dist/, prints its
 * path, and updates packages/client/API.md from the docstrings.
 *
 *   --check    fail if API.md is out of date, instead of updating it
 */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail, readFlags } from "../command.ts";
import { buildPackage, PACKAGE_DIR } from "./package-builder.ts";

const { values } = readFlags({ options: { check: { type: "boolean" } } });
await buildPackage();
const reference = readFileSync(join(PACKAGE_DIR, "API.md"), "utf8");
const tracked = join(ROOT, "packages/client/API.md");
if (!values.check) writeFileSync(tracked, reference);
else if (readFileSync(tracked, "utf8") !== reference)
  fail("packages/client/API.md is out of date: run `scripts/run dev/tools/src/client/pack.ts`");
const name = execFileSync("npm", ["pack", "--silent", "--pack-destination=.."], {
  cwd: PACKAGE_DIR,
  encoding: "utf8",
});
console.log(join(ROOT, "dist", name.trim()));
