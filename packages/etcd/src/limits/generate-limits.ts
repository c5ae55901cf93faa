/**
 * Writes docs/reference/limits.md. Run it with `scripts/run
 * packages/etcd/src/limits/generate-limits.ts`.
 */
import { writeFileSync } from "node:fs";
import { limitsDocument } from "./limits-document.ts";

writeFileSync(new URL("../../../../docs/reference/limits.md", import.meta.url), limitsDocument());
