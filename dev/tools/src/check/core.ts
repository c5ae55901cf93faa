import { blankCommentsAndStrings, importsOf, isForDevelopment, lineOf, type Source } from "./source-text.ts";

const CORE_PACKAGES = ["base", "proto", "raft", "storage", "server"];

/** Files of the core packages that may use the operating system. */
const EDGE_FILES = [
  /-thread\.ts$/, // The event loop's side of a worker.
  /-worker\.ts$/, // The entry point of a worker.
  /\/real-[^/]+\.ts$/, // The real disk, clock or lock behind an interface.
  /-edge\.ts$/, // Listeners, hosts and services of the server package.
  /\/edge\//,
  /\.d\.ts$/,
];

const MODULES = /^node:(buffer|crypto|util|assert(\/strict)?)$/;

const NAMES: [pattern: RegExp, name?: string][] = [
  [/(?<![.\w$])Date\b/g, "Date"],
  [/(?<![.\w$])performance\s*\./g, "performance"],
  [
    /(?<![.\w$])(setTimeout|setInterval|setImmediate|queueMicrotask|structuredClone|clearTimeout|clearInterval)\s*\(/g,
  ],
  [/(?<![.\w$])Promise\b/g, "Promise"],
  [/(?<![.\w$])async\b(?=\s*(function|\(|\*|[A-Za-z_$#[]))/g, "async"],
  [/(?<![.\w$])await\b/g, "await"],
  [/\bMath\s*\.\s*random\b/g, "Math.random"],
  [/(?<![.\w$])(randomBytes|randomUUID|randomInt|getRandomValues|randomFillSync)\b/g],
  [/(?<![.\w$])process\s*\./g, "process"],
  [/(?<![.\w$])(globalThis|console)\s*\./g],
  [/(?<![.\w$])new\s+(Worker|MessageChannel|SharedWorker)\b/g],
  [/\bAtomics\s*\.\s*wait/g, "Atomics.wait"],
];

export function isCore(path: string) {
  return (
    CORE_PACKAGES.some((name) => path.startsWith(`packages/${name}/src/`)) &&
    path.endsWith(".ts") &&
    !isForDevelopment(path) &&
    !EDGE_FILES.some((pattern) => pattern.test(path))
  );
}

/** Returns one line for each violation. */
export function violations({ path, text }: Source) {
  const code = blankCommentsAndStrings(text);
  const named = NAMES.flatMap(([pattern, name]) =>
    [...code.matchAll(pattern)].map((match) => ({
      line: lineOf(code, match.index),
      what: name ?? match[0].trim(),
    })),
  );
  const imported = importsOf(text).filter(
    ({ specifier }) => specifier.startsWith("node:") && !MODULES.test(specifier),
  );
  return [...named, ...imported.map(({ specifier, line }) => ({ line, what: specifier }))]
    .sort((a, b) => a.line - b.line)
    .map(({ line, what }) => `${path}:${line}: ${what} below the edge`);
}
