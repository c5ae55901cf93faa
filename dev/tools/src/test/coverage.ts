/** Line coverage per package. V8 counts, and c8 maps the counts to the sources (`.c8rc.json`). */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { ROOT } from "@etcd-ts/harness";

const DIRECTORY = join(ROOT, "coverage");

interface Lines {
  total: number;
  covered: number;
}

/** Child processes record their coverage from now on. */
export function startCoverage(): void {
  rmSync(DIRECTORY, { recursive: true, force: true });
  process.env.NODE_V8_COVERAGE = join(DIRECTORY, "tmp");
}

/** Writes the HTML report and prints a Markdown table. */
export function reportCoverage(): void {
  delete process.env.NODE_V8_COVERAGE;
  discardBundles();
  execFileSync(join(ROOT, "node_modules", ".bin", "c8"), ["report"], { cwd: ROOT, stdio: "inherit" });
  rmSync(join(DIRECTORY, "tmp"), { recursive: true });
  const summary: Record<string, { lines: Lines }> = JSON.parse(
    readFileSync(join(DIRECTORY, "coverage-summary.json"), "utf8"),
  );
  const packages = new Map<string, Lines>();
  for (const [path, { lines }] of Object.entries(summary)) {
    const name = path === "total" ? "(all)" : relative(ROOT, path).split("/")[1]!;
    const { total = 0, covered = 0 } = packages.get(name) ?? {};
    packages.set(name, { total: total + lines.total, covered: covered + lines.covered });
  }
  console.log("| package | lines | covered |\n|---|---|---|");
  for (const [name, { total, covered }] of packages)
    console.log(`| ${name} | ${total} | ${((100 * covered) / total).toFixed(1)} % |`);
}

/** A bundle's source map makes code count as covered that was dropped from it, or never loaded. */
function discardBundles(): void {
  const isModule = (url: string) => /\/packages\/[^/]+\/dist\//.test(url);
  for (const name of readdirSync(join(DIRECTORY, "tmp"))) {
    const path = join(DIRECTORY, "tmp", name);
    const text = readFileSync(path, "utf8");
    // A killed process can leave an incomplete file.
    if (!text.trimEnd().endsWith("}")) continue;
    const counts: { result: { url: string }[] } = JSON.parse(text);
    writeFileSync(
      path,
      JSON.stringify({ ...counts, result: counts.result.filter(({ url }) => isModule(url)) }),
    );
  }
}
