/**
 * `npm run check -- [NAME...]`: runs all static checks, or the named ones.
 *
 *     types         TypeScript
 *     lint          Biome: format, lint rules, import cycles; no clock, promise or I/O in the core
 *     unused        knip: unused files, exports and dependencies; undeclared imports
 *     dependencies  the direction of dependencies between packages
 *     text          no machine paths or registry addresses
 *     documents     links, anchors and paths in Markdown; every page is in docs/README.md;
 *                   Chinese pages have the commands of the English ones
 *     architecture  the files and functions that ARCHITECTURE.md names
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail, readFlags } from "../command.ts";
import { brokenSteps } from "./architecture.ts";
import * as dependencies from "./dependencies.ts";
import * as documents from "./documents.ts";
import { checkoutFiles } from "./source-text.ts";
import * as texts from "./text.ts";

const { positionals } = readFlags({ allowPositionals: true });
const files = checkoutFiles();
const matching = (pattern: RegExp) => files.filter(({ path }) => pattern.test(path));
const read = (path: string) => files.find((file) => file.path === path)?.text;

/** Each check returns its violations. */
const CHECKS: Record<string, () => string[]> = {
  types: () => [".", "packages/console-page"].flatMap((project) => runTool("tsc", "-p", project)),
  lint: () => runTool("biome", "check", "--error-on-warnings", "."),
  unused: () => runTool("knip", "--no-config-hints"),
  dependencies() {
    const graph = matching(/^(packages|dev)\/[^/]+\/package\.json$/).map(({ path, text }) => {
      const names = Object.keys(JSON.parse(text).dependencies ?? {});
      return [path.split("/")[1]!, names.flatMap((name) => /^@etcd-ts\/(.*)/.exec(name)?.[1] ?? [])] as const;
    });
    return dependencies.violations(new Map(graph));
  },
  text: () => files.flatMap(({ path, text }) => texts.violations(path, text, texts.patterns(ROOT))),
  documents: () => documents.violations(files),
  architecture: () => brokenSteps(read("ARCHITECTURE.md")!, read),
};

for (const name of positionals.length > 0 ? positionals : Object.keys(CHECKS)) {
  const violations = CHECKS[name]?.() ?? fail(`unknown check ${name}; see --help`);
  console.log([`${violations.length > 0 ? "FAILED" : "ok"} ${name}`, ...violations].join("\n  "));
  if (violations.length > 0) process.exitCode = 1;
}

function runTool(name: string, ...args: string[]): string[] {
  const { status, stdout, stderr, error } = spawnSync(join(ROOT, "node_modules", ".bin", name), args, {
    cwd: ROOT,
    encoding: "utf8",
  });
  return status === 0 ? [] : [error?.message ?? stdout + stderr];
}
