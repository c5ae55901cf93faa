/**
 * Delays the loading of parts of a bundle until they are first used, because most starts and
 * threads do not need them: some of Node's own modules (half of the time for loading all of them)
 * and some packages. If a module is used at once, as a base class or by destructuring, it is loaded
 * at once.
 */

import { readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import type { Plugin } from "esbuild";
import { blankComments, lineOf } from "../check/source-text.ts";

const LAZY = [
  "child_process",
  "crypto",
  "dns/promises",
  "fs/promises",
  "http",
  "http2",
  "https",
  "inspector",
  "perf_hooks",
  "readline",
  "stream/promises",
  "timers/promises",
  "tls",
  "zlib",
];
const LAZY_PACKAGES = ["ws", "yaml"];

const NAMESPACE = "lazy";

export async function bundlePlugins(transform = (code: string) => code) {
  const names = new Map<string, string[]>();
  for (const name of LAZY) names.set(name, Object.keys(await import(`node:${name}`)));
  for (const name of LAZY_PACKAGES) names.set(name, Object.keys(await import(name)));
  return [lazyModules(names), ON_DEMAND, KOFFI, ownModules(transform)];
}

function lazyModules(names: Map<string, string[]>): Plugin {
  return {
    name: "lazy-modules",
    setup(build) {
      const pattern = new RegExp(`^(node:)?(${[...names.keys()].join("|")})$`);
      build.onResolve({ filter: pattern }, ({ path, importer, namespace }) => {
        if (namespace === NAMESPACE) return path.startsWith("node:") ? { path, external: true } : undefined;
        const name = path.replace(/^node:/, "");
        // A package's own files import it normally.
        if (importer.includes(`/node_modules/${name}/`)) return undefined;
        return { path: name, namespace: NAMESPACE };
      });
      build.onLoad({ filter: /.*/, namespace: NAMESPACE }, ({ path }) => {
        const target = LAZY.includes(path) ? `node:${path}` : path;
        const getters = names
          .get(path)!
          .filter((name) => name !== "default" && name !== "module.exports")
          .map(
            (name) =>
              `get ${JSON.stringify(name)}() { return require("${target}")[${JSON.stringify(name)}]; }`,
          );
        return { contents: `module.exports = { ${getters.join(",\n")} };`, resolveDir: process.cwd() };
      });
    },
  };
}

/** Refers to the bundle of a `NAME-on-demand.ts`, so that other bundles do not grow by its code. */
const ON_DEMAND: Plugin = {
  name: "on-demand",
  setup(build) {
    build.onLoad({ filter: /-on-demand\.ts$/ }, ({ path }) =>
      basename(path, ".ts") === basename(build.initialOptions.outfile!, ".js")
        ? undefined
        : {
            contents: `import { createRequire } from "node:module"; export const { ${exportsOf(path)} } = createRequire(__filename)("./${basename(path, ".ts")}.js");`,
          },
    );
  },
};

function exportsOf(path: string): string[] {
  return readFileSync(path, "utf8").match(/(?<=^export (?:class|const|(?:async )?function) )\w+/gm) ?? [];
}

/**
 * In a bundle, koffi is only its binary in `dist/native`. There are two for Linux, and the C
 * library loads only the right one.
 */
const KOFFI: Plugin = {
  name: "koffi",
  setup(build) {
    build.onLoad({ filter: /\/real-koffi\.ts$/ }, () => ({
      contents: `
        import { join } from "node:path";
        export function loadKoffi() {
          const { platform, arch } = process;
          const directory = join(__dirname, "..", "native", platform + "-" + arch);
          let reason;
          for (const library of platform === "linux" ? ["linux", "musl"] : [platform]) {
            try {
              return require(join(directory, library + "_" + arch, "koffi.node"));
            } catch (error) {
              reason ??= error;
            }
          }
          const needs = "etcd-ts needs Linux (glibc 2.28 or newer, or musl) or macOS, on x64 or arm64: ";
          throw new Error(needs + reason.message.split("\\n")[0]);
        }`,
    }));
  },
};

/** esbuild lets only one plugin load a module, so this one makes all changes to the sources. */
function ownModules(transform: (code: string) => string): Plugin {
  const modules = new Map<string, string>();
  const load = (path: string) =>
    transform(withLogCallers(readFileSync(path, "utf8"), path)).replace(
      /-worker\.ts(?=", import\.meta\.url)/g,
      "-worker.js",
    );
  return {
    name: "own-modules",
    setup(build) {
      build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        if (!modules.has(path)) modules.set(path, load(path));
        return { contents: modules.get(path)!, loader: "ts" };
      });
    },
  };
}

/** Replaces each argument `HERE` of a log call by `"directory/file.ts:line"`. */
export function withLogCallers(source: string, path: string): string {
  if (!source.includes("HERE")) return source;
  const code = blankComments(source);
  const file = `${basename(dirname(path))}/${basename(path)}`;
  return source.replace(/(?<=\(\s*|: )HERE\b/g, (text, index: number) =>
    code.startsWith(text, index) ? `"${file}:${lineOf(code, index)}"` : text,
  );
}
