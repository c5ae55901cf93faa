/**
 * Writes the table of etcdctl's commands into docs/COVERAGE.md. Run it with
 * `scripts/run packages/etcdctl/src/coverage/generate-coverage.ts`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { withCommandCoverage } from "./command-coverage.ts";

const path = new URL("../../../../docs/COVERAGE.md", import.meta.url);
writeFileSync(path, withCommandCoverage(readFileSync(path, "utf8")));
