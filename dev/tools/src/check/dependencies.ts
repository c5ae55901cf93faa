/**
 * Checks the direction of the dependencies that the packages declare. Other tools make the
 * declarations binding: knip rejects an undeclared import, `exports` hides a package's inner files,
 * and Biome rejects a relative path into another package.
 */

const DEVELOPMENT = ["sim", "chaos", "harness", "tools"];

/** Libraries that must stay usable alone, with everything that they may depend on. */
const ALLOWED: Record<string, string[]> = {
  base: [],
  proto: ["base"],
  raft: ["base", "proto"],
  storage: ["base", "proto"],
  mvcc: ["base", "proto", "storage"],
  logging: ["base"],
  transport: ["base"],
  grpc: ["base", "transport"],
  http: ["base", "proto", "transport", "grpc"],
  server: ["base", "proto", "raft", "storage", "mvcc", "grpc", "transport"],
};

/** `graph` has the direct dependencies of each package. Returns one line for each violation. */
export function violations(graph: ReadonlyMap<string, readonly string[]>): string[] {
  return [...graph].flatMap(([name, direct]) => {
    const transitive = new Set(direct);
    for (const target of transitive) for (const next of graph.get(target) ?? []) transitive.add(next);
    if (transitive.has(name)) return [`${name} depends on itself`];
    return [...transitive]
      .filter((target) => !mayDepend(name, target))
      .map((target) => `${name} may not depend on ${target}`);
  });
}

function mayDepend(name: string, target: string): boolean {
  if (DEVELOPMENT.includes(target)) return DEVELOPMENT.includes(name);
  if (["client", "etcdctl", "proxy"].includes(name))
    return !["server", "raft", "storage", "mvcc"].includes(target);
  return ALLOWED[name]?.includes(target) ?? true;
}
