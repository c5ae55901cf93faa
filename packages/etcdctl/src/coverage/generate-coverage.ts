/**
 * Writes the table of etcdctl's commands into docs/reference/compatibility.md. Run it with
 * `scripts/run packages/etcdctl/src/coverage/generate-coverage.ts`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { withCommandCoverage } from "./command-coverage.ts";

const path = new URL("../../../../docs/reference/compatibility.md", import.meta.url);
writeFileSync(path, withCommandCoverage(readFileSync(path, "utf8")));
