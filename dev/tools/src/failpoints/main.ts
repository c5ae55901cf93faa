/**
 * `npm run build:failpoints`: builds dist/failpoints/etcd (`docs/guides/failpoints.md`). Failpoints
 * are comments in the product's code, and only this build expands them:
 *
 *     failpoint: NAME                   evaluates the failpoint
 *     failpoint: NAME if CONDITION      ... only if the condition holds
 *     failpoint: NAME via FUNCTION      ... in a callback that is passed to the function
 *     failpoint: NAME then STATEMENT    ... and runs the statement with the `value` of a `return`
 *     failpoint: NAME sleeps STATEMENT  ... and runs the statement with `ms` instead of a `sleep`
 */

import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ours, ROOT } from "@etcd-ts/harness";
import { bundle, entryPoints, sources } from "../build/bundle.ts";
import { log } from "../command.ts";

const OUT_DIR = join(ROOT, "dist", "failpoints");
const COMMENT = /^ *\/\/ failpoint: (\w+)(?: (\w+) (.+))?$/gm;

const sibling = (name: string) => fileURLToPath(new URL(name, import.meta.url));

function expand(code: string): string {
  const expanded = code.replace(
    COMMENT,
    (_, name, keyword, operand) =>
      `if (failpoints.isEnabled("${name}")) { ${statementOf(name, keyword, operand)} }`,
  );
  return expanded === code
    ? code
    : `import * as failpoints from ${JSON.stringify(sibling("runtime.ts"))}; ${expanded}`;
}

function statementOf(name: string, keyword: string | undefined, operand: string | undefined): string {
  const call = `failpoints.evaluate("${name}")`;
  if (keyword === undefined) return call;
  if (keyword === "if") return `if (${operand}) ${call}`;
  if (keyword === "via") return `${operand}(() => ${call})`;
  if (keyword === "then") return `const value = ${call}; if (value !== undefined) ${operand}`;
  if (keyword === "sleeps") return `failpoints.evaluate("${name}", (ms) => { ${operand} })`;
  throw new Error(`failpoint ${name}: unknown keyword "${keyword}"`);
}

const names = sources(join(ROOT, "packages"), /(?<!\.d)\.ts$/).flatMap((path) =>
  [...readFileSync(path, "utf8").matchAll(COMMENT)].map(([, name]) => name),
);
const entries = [...entryPoints(), { path: sibling("gofail-worker.ts"), out: "gofail-worker.js" }]
  .filter(({ out }) => /(\/etcd|-worker)\.js$/.test(out))
  .map(({ path, out }) => ({ path, out: join(OUT_DIR, basename(out)) }));
await bundle(entries, { transform: expand, define: { FAILPOINT_NAMES: JSON.stringify(names.sort()) } });
// The shell part of the release's launcher, which has the options for Node.
const [shell] = readFileSync(ours("etcd"), "utf8").split("\n*/\n");
const script = 'require("../../bin/load.cjs").run("etcd", "failpoints");';
writeFileSync(join(OUT_DIR, "etcd"), `${shell}\n*/\n${script}\n`, { mode: 0o755 });
log(`built dist/failpoints/etcd with ${names.length} failpoints`);
