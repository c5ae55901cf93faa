/**
 * Collects the type declarations of a published entry point. The workspace's packages are not
 * published, so the declarations that it reaches are copied, with relative paths between them.
 */

import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail } from "../command.ts";

const TYPES_DIR = join(ROOT, "dist", "types");
const OWN_IMPORT = /(?<=from "|import\("|import ")(?:\.\.?|@etcd-ts)\/[^"]+/g;
/** A docstring, if any, and a declaration whose further lines are indented more or close it. */
const CLASS_MEMBER = /^(?: {4}\/\*\*(?:[^*]|\*(?!\/))*\*\/\n)? {4}[\w[].*\n(?: {4}[ }\])].*\n)*/gm;

/**
 * Checks the types, and writes the declarations of all modules to dist/types. Exits on an error.
 */
export function emitDeclarations(): void {
  const { status } = spawnSync(join(ROOT, "node_modules", ".bin", "tsc"), {
    cwd: ROOT,
    stdio: ["ignore", 2, 2],
  });
  if (status !== 0) fail("tsc failed");
}

/** The file that {@link emitDeclarations} writes for a source file. */
export function declarationsOf(source: string): string {
  return join(TYPES_DIR, relative(ROOT, source).replace(/ts$/, "d.ts"));
}

/**
 * Removes what applications cannot use from the classes in a file of declarations. A private member
 * would make a class incompatible with the same class in another copy of the client.
 */
export function publicDeclarations(path: string): string {
  return readFileSync(path, "utf8").replace(CLASS_MEMBER, (member) =>
    /@internal|^ {4}(private|protected) /m.test(member) ? "" : member,
  );
}

/** The source file of a module that a file of declarations imports. */
export function resolveSource(specifier: string, declarations: string): string {
  return createRequire(join(ROOT, relative(TYPES_DIR, declarations))).resolve(specifier);
}

/** `packages/NAME/src/FILE.ts` becomes `outDir/NAME/FILE.d.ts`. */
export function copyDeclarations(entries: readonly string[], outDir: string): void {
  const targetOf = (path: string) =>
    join(outDir, relative(join(ROOT, "packages"), path).replace("/src/", "/"));
  rmSync(outDir, { recursive: true, force: true });
  const modules = new Set(entries);
  for (const path of modules) {
    const directory = dirname(targetOf(path));
    const text = publicDeclarations(declarationsOf(path)).replace(OWN_IMPORT, (specifier) => {
      const imported = createRequire(path).resolve(specifier);
      modules.add(imported);
      return relative(directory, targetOf(imported))
        .replace(/^(?!\.)/, "./")
        .replace(/ts$/, "js");
    });
    mkdirSync(directory, { recursive: true });
    writeFileSync(targetOf(path).replace(/ts$/, "d.ts"), text);
  }
}
