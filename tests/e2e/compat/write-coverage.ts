/**
 * Writes the tables of `surface.ts` into docs/reference/compatibility.md. Run it with
 * `scripts/run tests/e2e/compat/write-coverage.ts`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { withSurface } from "./surface.ts";

const path = join(ROOT, "docs/reference/compatibility.md");
writeFileSync(path, withSurface(readFileSync(path, "utf8")));
