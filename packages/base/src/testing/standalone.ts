import { basename } from "node:path";
import { fileURLToPath } from "node:url";

/**
 * Bundles a module into dist/, and returns the path of the result. It runs without the TypeScript
 * loader, whose own thread and native code would disturb tests of how threads start and end.
 */
export async function standalone(url: string): Promise<string> {
  const { buildSync } = await import("esbuild");
  const outfile = fileURLToPath(
    new URL(`../../../../dist/standalone/${basename(url, ".ts")}.mjs`, import.meta.url),
  );
  buildSync({
    entryPoints: [fileURLToPath(url)],
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
  });
  return outfile;
}
