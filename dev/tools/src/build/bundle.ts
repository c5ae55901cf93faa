/**
 * Bundles each program with all its imports into one file in
 * dist/bin, so that it starts quickly. Worker threads have their own bundles: `NAME-worker.ts`
 * becomes dist/bin/NAME-worker.js, where `new URL("./NAME-worker.ts", import.meta.url)` finds it
 * from within a bundle. So does `NAME-on-demand.ts`, for `import()`. Types are not checked.
 *
 * Bundles are CommonJS, because Node can cache their compiled code (`bin/load.cjs`). The modules of
 * a program therefore have no top-level `await`. Code that a start does not need is loaded when it
 * is first used (`plugins.ts`).
 */

import { existsSync, mkdirSync, readdirSync, renameSync, statSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { basename, dirname, join, relative } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import type { BuildOptions } from "esbuild";
import { fail } from "../command.ts";
import { recordCommit } from "./commit.ts";
import { bundleConsolePage } from "./console-page.ts";
import { licensesText, packagesOf } from "./licenses.ts";
import { placeForThisSystem } from "./native-library.ts";

/** A change to these files needs no new bundles. */
const NEVER_BUNDLED = /\.(test|fuzz)\.ts$|\/src\/testing\//;
const EXECUTABLES = ["etcd", "etcdctl", "etcdutl", "proxy"];
export const OUT_DIR = join(ROOT, "dist", "bin");
/** What `import "etcd-ts"` loads. One CommonJS bundle serves both `import` and `require`. */
export const LIBRARY = join(ROOT, "packages", "embed", "src", "library", "index.ts");
/** What `import "etcd-ts/raw"` loads. */
export const LIBRARY_RAW = join(ROOT, "packages", "client", "src", "raw.ts");
const LICENSES = join(ROOT, "dist", "LICENSES.txt");

/** The package has ES modules, but its bundles are CommonJS. */
const PACKAGE = '{ "type": "commonjs" }\n';
const HEAD = '"use strict"; const bundleUrl = require("node:url").pathToFileURL(__filename).href;';
/** The variables of `ws` keep it from looking for its optional packages. */
const CONSTANTS = {
  "import.meta.url": "bundleUrl",
  "process.env.WS_NO_BUFFER_UTIL": "true",
  "process.env.WS_NO_UTF_8_VALIDATE": "true",
};

/** The library binds these when it loads, so that an application's fake timers cannot stop it. */
const TIMERS = [
  "setTimeout",
  "clearTimeout",
  "setInterval",
  "clearInterval",
  "setImmediate",
  "clearImmediate",
];
/** An application's bundle in the ES module format has neither `require` nor `__filename`. */
const LIBRARY_HEAD = `"use strict"; let bundleUrl; try { bundleUrl = require("node:url").pathToFileURL(__filename).href; } catch (cause) { throw new Error("etcd-ts cannot be bundled; mark it as external, or use @etcd-ts/client", { cause }); }`;
const LIBRARY_OPTIONS = {
  banner: { js: `${LIBRARY_HEAD} const nodeTimers = { ...require("node:timers"), performance };` },
  define: {
    ...CONSTANTS,
    ...Object.fromEntries([...TIMERS, "performance"].map((name) => [name, `nodeTimers.${name}`])),
  },
} satisfies BuildOptions;

/** Only updates the record of the commit if the bundles are newer than their sources. */
export async function build(log: (line: string) => void) {
  placeForThisSystem();
  const entries = entryPoints();
  const outputs = entries.map(({ out }) => out);
  const inputs = [
    ...productFiles(/\.(tsx?|css|html|svg)$/),
    ...sources(import.meta.dirname, /\.ts$/),
    join(ROOT, "package-lock.json"),
  ];
  if (![LICENSES, ...outputs].every(existsSync) || newest(inputs) > oldest(outputs)) {
    log("building the executables");
    return await bundle(entries);
  }
  try {
    recordCommit(ROOT, OUT_DIR);
  } catch (error) {
    // A read-only checkout still runs, and its record is true of these bundles.
    if (!["EACCES", "EROFS"].includes((error as NodeJS.ErrnoException).code!)) throw error;
  }
}

/** The programs, the library, and the workers of all packages. */
export function entryPoints() {
  const entry = (path: string, name = basename(path, ".ts")) => ({ path, out: join(OUT_DIR, `${name}.js`) });
  const entries = [
    ...EXECUTABLES.map((name) => entry(join(ROOT, "packages", name, "src", "main.ts"), name)),
    entry(LIBRARY, "library"),
    entry(LIBRARY_RAW, "library-raw"),
    ...productFiles(/-(worker|on-demand)\.ts$/).map((path) => entry(path)),
  ];
  for (const [i, { out }] of entries.entries()) {
    if (entries.findIndex((other) => other.out === out) !== i)
      fail(`two entry points would both become ${relative(ROOT, out)}`);
  }
  return entries;
}

function productFiles(pattern: RegExp): string[] {
  return sources(join(ROOT, "packages"), pattern).filter((path) => !NEVER_BUNDLED.test(path));
}

/** How a test build differs from the release. */
interface Variant {
  /** Rewrites the source of each module of this repository. */
  readonly transform: (code: string) => string;
  readonly define: Readonly<Record<string, string>>;
}

/** All outputs must be in one directory directly below dist/. */
export async function bundle(entries: readonly { path: string; out: string }[], variant?: Variant) {
  const esbuild = await import("esbuild");
  const { bundlePlugins } = await import("./plugins.ts");
  const options = {
    bundle: true,
    platform: "node",
    target: "node20",
    format: "cjs",
    // Names are kept for readable stack traces. Less text makes the start faster.
    minifyWhitespace: true,
    minifySyntax: true,
    // Node prints the whole line of an uncaught exception.
    lineLimit: 200,
    sourcemap: "linked",
    sourcesContent: false,
    metafile: true,
    write: false,
    banner: { js: HEAD },
    define: { ...CONSTANTS, ...variant?.define },
    plugins: await bundlePlugins(variant?.transform),
    logLevel: "warning",
  } satisfies BuildOptions;
  const outDir = dirname(entries[0]!.out);
  mkdirSync(outDir, { recursive: true });
  writeFileSync(join(outDir, "package.json"), PACKAGE);
  const results = await Promise.all(
    entries.map(({ path, out }) =>
      esbuild.build({
        ...options,
        ...(path === LIBRARY && LIBRARY_OPTIONS),
        entryPoints: [path],
        outfile: out,
      }),
    ),
  );
  // Node would look for a package in every directory above the installation, such as /tmp.
  const outputs = results.flatMap(({ metafile }) => Object.values(metafile.outputs));
  for (const { path } of outputs.flatMap(({ imports }) => imports))
    if (!isBuiltin(path)) fail(`a bundle would load ${path} at run time`);
  const files = results.flatMap(({ metafile }) => Object.keys(metafile.inputs));
  files.push(...(await bundleConsolePage(outDir)));
  if (variant === undefined) writeFileSync(LICENSES, licensesText([...packagesOf(files), "koffi"]));
  for (const { path, text } of results.flatMap(({ outputFiles }) => outputFiles)) replaceFile(path, text);
  recordCommit(ROOT, outDir);
  // Otherwise esbuild's process would run as long as this one.
  await esbuild.stop();
}

/** A program that starts during a build finds the old file or the new one. */
function replaceFile(path: string, text: string) {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

export function sources(dir: string, pattern: RegExp): string[] {
  return readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    if (entry.name === "node_modules") return [];
    const path = join(dir, entry.name);
    return entry.isDirectory() ? sources(path, pattern) : pattern.test(entry.name) ? [path] : [];
  });
}

function newest(paths: readonly string[]) {
  return Math.max(...paths.map((path) => statSync(path).mtimeMs));
}

function oldest(paths: readonly string[]) {
  return Math.min(...paths.map((path) => statSync(path).mtimeMs));
}
