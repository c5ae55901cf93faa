/**
 * Finds the fuzz targets and prepares them. A target is bundled with all its imports into one file
 * that counts its branches (`count-branches.ts`).
 */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "@etcd-ts/harness";
import type { Plugin } from "esbuild";
import { countBranches } from "./count-branches.ts";

const ENDING = ".fuzz.ts";
/** These packages only create seeds, so their branches are not counted. */
const DEVELOPMENT_TOOLS = ["fast-check", "protobufjs"];
const OUT_DIR = join(ROOT, "dist", "fuzz");

/** The paths of the targets' sources by name, sorted. */
export function findTargets() {
  const sources = readdirSync(join(ROOT, "packages")).flatMap((name) => {
    const directory = join(ROOT, "packages", name, "src");
    return readdirSync(directory, { recursive: true }).map((file) => join(directory, String(file)));
  });
  const targets = sources
    .filter((path) => path.endsWith(ENDING))
    .map((path) => [basename(path, ENDING), path] as const);
  return new Map(targets.sort(([a], [b]) => (a < b ? -1 : 1)));
}

export interface PreparedTarget {
  /** The file to import. */
  readonly path: string;
  readonly branches: number;
  /** The constants with which its code compares. */
  readonly constants: (string | number)[];
}

export async function prepareTarget(name: string, source: string): Promise<PreparedTarget> {
  const esbuild = await import("esbuild");
  const path = join(OUT_DIR, `${name}.mjs`);
  const { outputFiles } = await esbuild.build({
    entryPoints: [source],
    outfile: path,
    bundle: true,
    write: false,
    sourcemap: "inline",
    sourcesContent: false,
    platform: "node",
    target: "node20",
    format: "esm",
    // Constants are inserted where they are used, so that their values can be collected.
    minifySyntax: true,
    external: [...DEVELOPMENT_TOOLS, "koffi"],
    banner: {
      js: 'import nodeModule from "node:module"; const require = nodeModule.createRequire(import.meta.url);',
    },
    plugins: [sourceUrls],
  });
  const { code, branches, constants } = countBranches(outputFiles[0]!.text);
  mkdirSync(OUT_DIR, { recursive: true });
  writeFileSync(path, code);
  return { path, branches, constants };
}

/** A bundled module still finds the files beside its source. */
const sourceUrls: Plugin = {
  name: "source-urls",
  setup(build) {
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replaceAll(
        "import.meta.url",
        JSON.stringify(pathToFileURL(path).href),
      ),
      loader: "ts",
    }));
  },
};
