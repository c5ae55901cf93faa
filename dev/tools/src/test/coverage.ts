/** Line coverage per package. V8 counts, and c8 writes the report (`.c8rc.json`). */

import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { mergeCounts } from "./executed-lines.ts";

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
  mergeCounts(join(DIRECTORY, "tmp"));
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
