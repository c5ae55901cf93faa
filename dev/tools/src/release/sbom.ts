/**
 * A CycloneDX software bill of materials. The tarballs declare no dependencies, because those are
 * bundled, so `npm sbom` would find none. The output has no timestamp, to be reproducible.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import type { RuntimeFile } from "./runtime.ts";

const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), "utf8"));

/** `installed` is the directory of a package that was packed from the current build. */
export function sbomOf(installed: string, runtime: readonly RuntimeFile[] = []): object {
  const { packages } = readJson(ROOT, "package-lock.json");
  const files = readdirSync(installed, { recursive: true, encoding: "utf8" });
  const libraries = files
    .flatMap((file) => librariesIn(installed, file))
    .sort()
    .map((path) => {
      const locked = packages[path];
      const content = Buffer.from(locked.integrity.replace("sha512-", ""), "base64").toString("hex");
      return {
        ...component({ name: path.split("node_modules/").at(-1), ...locked }),
        hashes: [{ alg: "SHA-512", content }],
      };
    });
  const components = new Map(
    [...libraries, ...runtimePackages(runtime)].map((library) => [library.purl, library]),
  );
  const own = component(readJson(installed, "package.json"));
  return {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: { component: own },
    components: [...components.values()],
    dependencies: [{ ref: own.purl, dependsOn: [...components.keys()] }],
  };
}

/** The lockfile's keys of the packages whose code a file or an asset directory contains. */
function librariesIn(installed: string, file: string): string[] {
  const system = /^dist\/native\/([^/]+)\/.*\.node$/.exec(file)?.[1];
  if (system !== undefined) return ["node_modules/koffi", `node_modules/@koromix/koffi-${system}`];
  const hasMap = existsSync(join(ROOT, `${file}.map`));
  if (!hasMap && !/\.c?js$/.test(file)) return [];
  // A minified bundle has a source map in the build. Any other names its sources in comments.
  const sources: string[] = hasMap
    ? readJson(ROOT, `${file}.map`).sources
    : (readFileSync(join(installed, file), "utf8").match(/(?<=^\/\/ )\S+$/gm) ?? []);
  return sources.flatMap((source) => /^[./]*(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(source)?.[1] ?? []);
}

function runtimePackages(files: readonly RuntimeFile[]) {
  const origins = new Map(files.map(({ origin }) => [origin.purl, origin]));
  return [...origins.values()].map(({ name, version, purl, license, source }) => ({
    type: "library",
    "bom-ref": purl,
    name,
    version,
    purl,
    licenses: [license ? { expression: license } : { license: { name: `See licenses/${name}/copyright` } }],
    externalReferences: [{ type: "distribution", url: source }],
    components: files
      .filter(({ origin }) => origin.purl === purl)
      .map(({ name, path }) => ({
        type: "file",
        name,
        hashes: [{ alg: "SHA-256", content: createHash("sha256").update(readFileSync(path)).digest("hex") }],
      })),
  }));
}

function component({ name, version, license }: { name: string; version: string; license: string }) {
  const purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
  return { type: "library", "bom-ref": purl, name, version, purl, licenses: [{ expression: license }] };
}
