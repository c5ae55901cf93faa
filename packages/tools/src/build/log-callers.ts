/**
 * Inserts the places of log calls: each `HERE` in a compiled module becomes
 * `"directory/file.ts:line"` of its source.
 */

import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Plugin } from "esbuild";
import { blankComments, lineOf } from "../check/source-text.ts";

const HERE = /(?<=\(\s*|: )HERE\b/g;

/**
 * `compiled` is the compiler's output for `source`. Both contain `HERE` equally often and in the
 * same order.
 */
export function withCallers(compiled: string, source: string, path: string) {
  const file = join(basename(dirname(path)), basename(path));
  const code = blankComments(source);
  const lines = [...code.matchAll(HERE)].map(({ index }) => lineOf(code, index));
  let count = 0;
  const placed = compiled.replace(HERE, () => `"${file}:${lines[count++]}"`);
  if (count !== lines.length)
    throw new Error(`${path}: ${count} places in what was compiled, ${lines.length} in the source`);
  return placed;
}

/** esbuild lets only one plugin load a module, so this one also applies `transform`. */
export function logCallers(transform: (code: string) => string): Plugin {
  return {
    name: "log-places",
    setup(build) {
      build.onLoad({ filter: /\/packages\/[^/]+\/dist\/.*\.js$/ }, ({ path }) => {
        const compiled = transform(readFileSync(path, "utf8"));
        if (!compiled.includes("HERE")) return { contents: compiled };
        const source = path.replace("/dist/", "/src/").replace(/\.js$/, ".ts");
        return { contents: withCallers(compiled, readFileSync(source, "utf8"), source) };
      });
    },
  };
}
