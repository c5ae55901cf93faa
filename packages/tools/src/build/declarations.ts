/**
 * Collects the type declarations of a published entry point. The workspace's packages are not
 * published, so the declarations that it reaches are copied, with relative paths between them.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { ROOT } from "@etcd-ts/harness";

const OWN_IMPORT = /(?<=from "|import\("|import ")(?:\.\.?|@etcd-ts)\/[^"]+/g;

/** `entry` is a compiled module. `packages/NAME/dist/FILE.d.ts` becomes `outDir/NAME/FILE.d.ts`. */
export function copyDeclarations(entry: string, outDir: string): void {
  const targetOf = (path: string) =>
    join(outDir, relative(join(ROOT, "packages"), path).replace("/dist/", "/"));
  const declarationOf = (path: string) => path.replace(/\.js$/, ".d.ts");
  rmSync(outDir, { recursive: true, force: true });
  const modules = new Set([entry]);
  for (const path of modules) {
    const directory = dirname(targetOf(path));
    const text = readFileSync(declarationOf(path), "utf8").replace(OWN_IMPORT, (specifier) => {
      const imported = createRequire(path).resolve(specifier.replace(/\.ts$/, ".js"));
      modules.add(imported);
      return relative(directory, targetOf(imported)).replace(/^(?!\.)/, "./");
    });
    mkdirSync(directory, { recursive: true });
    writeFileSync(declarationOf(targetOf(path)), text);
  }
}
