/** Bundles the web console for browsers. Its files are stored as they are served: with gzip. */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { ROOT } from "@etcd-ts/harness";

export const PAGE_SOURCES = join(ROOT, "packages", "console-page", "src");

/** Writes the directory `console` beside the bundles. Returns the paths of all inputs. */
export async function bundleConsolePage(bundleDirectory: string): Promise<string[]> {
  const outdir = join(bundleDirectory, "console");
  const { outputFiles, metafile } = await (await import("esbuild")).build({
    entryPoints: ["main.tsx", "style.css", "icon.svg"].map((name) => join(PAGE_SOURCES, name)),
    entryNames: "[name]-[hash]",
    loader: { ".svg": "copy" },
    outdir,
    bundle: true,
    splitting: true,
    format: "esm",
    target: "es2023",
    charset: "utf8",
    minify: true,
    metafile: true,
    write: false,
    logLevel: "warning",
  });
  rmSync(outdir, { recursive: true, force: true });
  mkdirSync(outdir);
  let html = readFileSync(join(PAGE_SOURCES, "index.html"), "utf8");
  for (const { path, contents } of outputFiles) {
    writeFileSync(`${path}.gz`, gzipSync(contents));
    html = html.replace(`"${basename(path).replace(/-\w+\./, ".")}"`, `"${basename(path)}"`);
  }
  writeFileSync(join(outdir, "index.html.gz"), gzipSync(html));
  const sources = Object.keys(metafile.inputs);
  // For the bill of materials.
  writeFileSync(`${outdir}.map`, JSON.stringify({ sources }));
  return sources;
}
