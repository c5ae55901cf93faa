/**
 * `scripts/run dev/sim/src/recorded-log/main.ts`: records a log for the present release. Run it
 * once a release, and commit the file: the tests of all later releases replay it.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { record } from "./recorded-log.ts";

const SEED = 2;

const root = new URL("../../", import.meta.url);
const { version } = JSON.parse(readFileSync(new URL("package.json", root), "utf8")) as { version: string };
const recorded = record(version, SEED);
const file = new URL(`testdata/log-${version}.json`, root);
writeFileSync(file, `${JSON.stringify(recorded, undefined, 2)}\n`);
process.stdout.write(`${recorded.entries} entries, revision ${recorded.expected.revision}\n`);
