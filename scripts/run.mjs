/**
 * `node scripts/run.mjs [PACKAGE/MODULE [ARGUMENT...]]`: installs and builds what is missing, and
 * then runs `packages/PACKAGE/src/MODULE.ts` in this process. The npm scripts start here, so each
 * of them works in a fresh clone.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT, setUp } from "./setup.mjs";

await setUp((line) => process.stderr.write(`${line}\n`));
if (process.argv.length > 2) {
  const path = join(ROOT, "packages", `${process.argv[2].replace("/", "/dist/")}.js`);
  process.argv.splice(1, 2, path);
  await import(pathToFileURL(path).href);
}
