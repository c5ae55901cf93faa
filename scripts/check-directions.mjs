/**
 * Checks the imports between packages: which package may import which, only through its index.ts,
 * and only if its package.json declares it. Within a package, folders must not import each other in
 * a circle. What is exported must be used. Prints each violation, and exits with 1 if there are
 * any.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "./setup.mjs";
import { blankComments, importsOf, isForDevelopment, lineOf, packageSources } from "./source-text.mjs";

const SCOPE = "@etcd-ts/";

/**
 * The packages that each package may import. No package imports `sim`, because it is not published.
 */
export const MAY_IMPORT = {
  base: [],
  "command-line": ["base"],
  proto: ["base"],
  raft: ["base", "proto"],
  storage: ["base", "proto"],
  mvcc: ["base", "proto", "storage"],
  grpc: ["base"],
  http1: ["base"],
  peer: ["base", "proto"],
  server: ["base", "proto", "raft", "storage", "mvcc", "grpc"],
  client: ["base", "proto", "grpc"],
  logging: ["base", "command-line", "storage"],
  gateway: ["base", "grpc", "http1", "proto"],
  embed: [
    "base",
    "command-line",
    "gateway",
    "grpc",
    "http1",
    "logging",
    "mvcc",
    "peer",
    "proto",
    "server",
    "storage",
    "client",
  ],
  etcd: ["base", "command-line", "embed", "gateway", "grpc", "http1", "logging", "peer", "server"],
  etcdctl: ["base", "command-line", "proto", "client"],
  // A restore creates the first state of a member. It runs no server.
  etcdutl: ["base", "command-line", "proto", "storage", "server"],
  benchmark: ["base", "proto", "client"],
  harness: [],
  sim: ["base", "proto", "raft", "storage", "mvcc", "grpc", "server"],
};

/**
 * Returns one line for each violation. `declared` contains the dependencies of the source's
 * package, and `forTests` the additional ones for its tests.
 */
export function breaches(source, declared, forTests) {
  return importsOf(source.text).flatMap(({ specifier, line }) => {
    const reason = objection(source, specifier, declared, forTests);
    return reason === undefined ? [] : [`${source.path}:${line}: ${reason}`];
  });
}

function objection(source, specifier, declared, forTests) {
  if (specifier.startsWith("node:")) return undefined;
  if (specifier.startsWith(".")) return relativeObjection(source, specifier);
  const name = specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
  if (name.startsWith(SCOPE)) {
    const target = name.slice(SCOPE.length);
    if (target === source.package) return `imports its own front door ${specifier}`;
    if (!(MAY_IMPORT[source.package] ?? []).includes(target))
      return `${source.package} may not import ${target}`;
    const isTesting =
      specifier === `${name}/testing` && (isForDevelopment(source.path) || source.package === "sim");
    if (specifier !== name && !isTesting) return `${specifier} is not a front door; import ${name}`;
  }
  if (declared.has(name) || (isForDevelopment(source.path) && forTests.has(name))) return undefined;
  return `${name} is not among the dependencies of packages/${source.package}`;
}

function relativeObjection(source, specifier) {
  const home = join("packages", source.package, "src");
  const target = normalize(join(dirname(source.path), specifier));
  if (!target.startsWith(`${home}/`)) return `${specifier} lies outside of packages/${source.package}/src`;
  return undefined;
}

/**
 * Returns one line for each folder that imports itself through others. Files outside of folders are
 * ignored.
 */
export function folderCircles(sources) {
  const targets = new Map();
  for (const source of sources) {
    const from = folderOf(source.package, source.path);
    if (from === undefined || isForDevelopment(source.path)) continue;
    if (!targets.has(from)) targets.set(from, new Set());
    for (const { specifier } of importsOf(source.text)) {
      if (!specifier.startsWith(".")) continue;
      const to = folderOf(source.package, normalize(join(dirname(source.path), specifier)));
      if (to !== undefined && to !== from) targets.get(from).add(to);
    }
  }
  return [...targets.keys()].flatMap((folder) => {
    const way = wayBack(targets, folder);
    return way === undefined ? [] : [`a circle of folders: ${way.join(" -> ")}`];
  });
}

/** The shortest way from a folder back to itself. */
function wayBack(targets, folder) {
  const seen = new Set();
  const ways = [[folder]];
  for (const way of ways) {
    for (const next of targets.get(way.at(-1)) ?? []) {
      if (next === folder) return [...way, next];
      if (seen.has(next)) continue;
      seen.add(next);
      ways.push([...way, next]);
    }
  }
  return undefined;
}

function folderOf(packageName, path) {
  const [folder, ...rest] = path.slice(join("packages", packageName, "src").length + 1).split("/");
  return rest.length === 0 ? undefined : `${packageName}/${folder}`;
}

/**
 * Returns one line for each export of `sources` whose name is nowhere else, neither there nor in
 * `others` (texts).
 */
export function unusedExports(sources, others = []) {
  const counts = new Map();
  for (const text of [...sources.map((source) => source.text), ...others])
    for (const [word] of blankComments(text).matchAll(/\w+/g)) counts.set(word, (counts.get(word) ?? 0) + 1);
  return sources.flatMap(({ path, text }) =>
    [...text.matchAll(/^export (?:const|function\*?|class|interface|type) (\w+)/gm)]
      .filter(([, name]) => counts.get(name) === 1)
      .map(({ 1: name, index }) => `${path}:${lineOf(text, index)}: nothing uses ${name}`),
  );
}

function otherTexts() {
  const list = execFileSync("git", ["ls-files", "e2e", "scripts", "bin"], { cwd: ROOT, encoding: "utf8" });
  return list
    .split("\n")
    .filter((path) => /\.(ts|mjs|cjs)$/.test(path) && existsSync(join(ROOT, path)))
    .map((path) => readFileSync(join(ROOT, path), "utf8"));
}

function dependenciesOf(path, ...fields) {
  const file = join(ROOT, path, "package.json");
  if (!existsSync(file)) return new Set();
  const json = JSON.parse(readFileSync(file, "utf8"));
  return new Set(fields.flatMap((field) => Object.keys(json[field] ?? {})));
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  const ofRoot = dependenciesOf(".", "devDependencies");
  const sources = packageSources();
  const lines = sources.flatMap((source) => {
    const home = join("packages", source.package);
    const forTests = new Set([...ofRoot, ...dependenciesOf(home, "devDependencies")]);
    return breaches(source, dependenciesOf(home, "dependencies"), forTests);
  });
  lines.push(...folderCircles(sources), ...unusedExports(sources, otherTexts()));
  for (const line of lines) process.stdout.write(`${line}\n`);
  process.exit(lines.length > 0 ? 1 : 0);
}
