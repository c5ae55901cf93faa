/**
 * `scripts/run dev/tools/src/client/pack.ts`: builds the client's package in dist/client, including
 * its reference API.md. It then packs the tarball in dist/, and prints its path.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { readFlags } from "../command.ts";
import { buildPackage, PACKAGE_DIR } from "./package-builder.ts";

readFlags({});
await buildPackage();
const name = execFileSync("npm", ["pack", "--silent", "--pack-destination=.."], {
  cwd: PACKAGE_DIR,
  encoding: "utf8",
});
console.log(join(ROOT, "dist", name.trim()));
