/**
 * Writes the table of flags into docs/reference/compatibility.md. Run it with
 * `scripts/run packages/etcd/src/flags/generate-coverage.ts`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { withFlagCoverage } from "./coverage.ts";

const path = new URL("../../../../docs/reference/compatibility.md", import.meta.url);
writeFileSync(path, withFlagCoverage(readFileSync(path, "utf8")));
