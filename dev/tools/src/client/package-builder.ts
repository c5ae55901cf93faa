/**
 * Builds the published form of the client, and its API reference. The workspace packages are
 * bundled in. Declarations are bundled too, not copied: dropping what the public API does not reach
 * is what lets a browser project use them without `@types/node`.
 */
import { execFileSync } from "node:child_process";
import { copyFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { build } from "esbuild";
import {
  declarationsOf,
  emitDeclarations,
  publicDeclarations,
  resolveSource,
} from "../build/declarations.ts";

/** These tools need TypeScript 5's compiler API, so they have a lockfile of their own. */
const TOOLS_SOURCE_DIR = join(ROOT, "dev/tools/client-tools");
const INTRODUCTION =
  "[connect](#connect) returns an [Etcd](#etcd). Most of its methods are those of [Store](#store).";
const TOOLS_DIR = join(ROOT, "dist/client-tools");
const SOURCE_DIR = join(ROOT, "packages/client");
export const PACKAGE_DIR = join(ROOT, "dist/client");

export async function buildPackage(): Promise<void> {
  installTools();
  emitDeclarations();
  rmSync(PACKAGE_DIR, { recursive: true, force: true });
  for (const name of ["node", "browser", "raw"]) {
    const types = await bundleDeclarations(declarationsOf(join(SOURCE_DIR, `src/${name}.ts`)));
    for (const [format, prefix] of [
      ["esm", ""],
      ["cjs", "c"],
    ] as const) {
      const entryPoints = [join(SOURCE_DIR, `src/${name}.ts`)];
      const outfile = join(PACKAGE_DIR, `${name}.${prefix}js`);
      await build({
        absWorkingDir: ROOT,
        entryPoints,
        outfile,
        platform: name === "node" ? "node" : "browser",
        format,
        bundle: true,
        target: "es2023",
        logLevel: "error",
      });
      writeFileSync(join(PACKAGE_DIR, `${name}.d.${prefix}ts`), types);
    }
  }
  for (const name of ["LICENSE", "NOTICE"]) copyFileSync(join(ROOT, name), join(PACKAGE_DIR, name));
  copyFileSync(join(SOURCE_DIR, "README.md"), join(PACKAGE_DIR, "README.md"));
  writeFileSync(join(PACKAGE_DIR, "package.json"), `${JSON.stringify(manifest(), undefined, 2)}\n`);
  writeFileSync(join(PACKAGE_DIR, "API.md"), reference());
}

function manifest(): object {
  const { name, version, license } = JSON.parse(readFileSync(join(SOURCE_DIR, "package.json"), "utf8"));
  const esm = (entry: string) => ({ types: `./${entry}.d.ts`, default: `./${entry}.js` });
  // With `module-sync`, import and require share one copy, and so one set of error classes.
  const dual = (entry: string) => ({
    import: esm(entry),
    require: { types: `./${entry}.d.cts`, "module-sync": `./${entry}.js`, default: `./${entry}.cjs` },
  });
  return {
    name,
    version,
    description: "A typed etcd client with resumable watches, leases, locks and elections",
    license,
    type: "module",
    sideEffects: false,
    engines: { node: ">=20.19" },
    main: "./node.cjs",
    types: "./node.d.cts",
    exports: {
      ".": { browser: { import: esm("browser") }, ...dual("node") },
      "./browser": dual("browser"),
      "./raw": dual("raw"),
      "./package.json": "./package.json",
    },
  };
}

function installTools(): void {
  const lockfile = readFileSync(join(TOOLS_SOURCE_DIR, "package-lock.json"), "utf8");
  const stamp = join(TOOLS_DIR, "installed");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === lockfile) return;
  rmSync(TOOLS_DIR, { recursive: true, force: true });
  cpSync(TOOLS_SOURCE_DIR, TOOLS_DIR, { recursive: true });
  execFileSync("npm", ["ci", `--prefix=${TOOLS_DIR}`, "--prefer-offline", "--ignore-scripts", "--no-audit"]);
  writeFileSync(stamp, lockfile);
}

async function bundleDeclarations(input: string): Promise<string> {
  const require = createRequire(`${TOOLS_DIR}/`);
  const workspace = {
    name: "workspace",
    resolveId(specifier: string, importer: string | undefined) {
      if (importer === undefined) return specifier;
      if (!/^(\.|@etcd-ts\/)/.test(specifier)) return false;
      return declarationsOf(resolveSource(specifier, importer));
    },
    load: (path: string) => publicDeclarations(path).replace(/^declare global \{.*?^\}/gms, ""),
  };
  const plugins = [workspace, require("rollup-plugin-dts").dts()];
  const bundle = await require("rollup").rollup({
    input,
    plugins,
    treeshake: { moduleSideEffects: false },
    logLevel: "silent",
  });
  const { output } = await bundle.generate({ format: "es" });
  return `/// <reference lib="es2022" />\n/// <reference lib="esnext.disposable" />\n${output[0].code}`;
}

function reference(): string {
  const entry = join(PACKAGE_DIR, "node.d.ts");
  const compilerOptions = { strict: true, module: "nodenext", types: [], skipLibCheck: true };
  writeFileSync(join(TOOLS_DIR, "tsconfig.json"), JSON.stringify({ compilerOptions, files: [entry] }));
  const options = {
    name: "API reference",
    entryPoints: [entry],
    out: "reference",
    plugin: ["typedoc-plugin-markdown"],
    router: "module",
    readme: "none",
    sort: ["source-order"],
    groupOrder: ["Functions", "Classes", "Interfaces", "Properties", "Accessors", "Methods", "*"],
    disableSources: true,
    excludeExternals: true,
    excludeNotDocumented: true,
    excludeNotDocumentedKinds: ["Constructor", "ConstructorSignature"],
    hidePageHeader: true,
    useCodeBlocks: true,
    expandObjects: true,
    expandParameters: true,
    parametersFormat: "table",
    interfacePropertiesFormat: "table",
    classPropertiesFormat: "table",
    typeDeclarationFormat: "table",
    tableColumnSettings: {
      hideDefaults: true,
      hideModifiers: true,
      hideInherited: true,
      hideOverrides: true,
    },
    logLevel: "Error",
  };
  writeFileSync(join(TOOLS_DIR, "typedoc.json"), JSON.stringify(options));
  execFileSync(join(TOOLS_DIR, "node_modules/.bin/typedoc"), { cwd: TOOLS_DIR });
  const text = readFileSync(join(TOOLS_DIR, "reference/README.md"), "utf8");
  // These sections only repeat the signature above them.
  const brief = text.replace(
    /^#+ (Type Parameters|Parameters|Returns|Inherited from)\n.*?(?=^#|^\*\*\*)/gms,
    "",
  );
  return `<!-- Generated from the docstrings by \`scripts/run dev/tools/src/client/pack.ts\`. -->\n\n${brief.replace("\n", `\n\n${INTRODUCTION}\n`)}`;
}
