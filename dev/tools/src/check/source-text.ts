/**
 * The sources of the packages for the checks: paths, imports, and code without comments.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";

export interface Source {
  /** Relative to the checkout. */
  readonly path: string;
  readonly text: string;
}

/** Every file of the checkout that Git does not ignore. */
export function checkoutFiles(): Source[] {
  return execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: ROOT,
    encoding: "utf8",
  })
    .split("\0")
    .filter((path) => statSync(join(ROOT, path), { throwIfNoEntry: false })?.isFile())
    .map((path) => ({ path, text: readFileSync(join(ROOT, path), "utf8") }));
}

/**
 * Tests, benchmarks, fuzz targets and generators of code or pages. They run in the checkout and are
 * not published.
 */
export function isForDevelopment(path: string) {
  return /\.(test|bench|fuzz)\.ts$|\/codegen\/|\/generate(-[^/]+)?\.ts$|\/testing(\/|\.ts$)/.test(path);
}

/**
 * The imports and re-exports of a source as {specifier, line}, including those of generated code.
 */
export function importsOf(text: string) {
  const found = [];
  const pattern =
    /(?:^\s*(?:import|export)\b[^"'`;=]*?\bfrom\s*|\bimport\s*\(\s*|^\s*import\s*)(["'])([^"'\n]+)\1/gm;
  const code = blankComments(text);
  for (const match of code.matchAll(pattern)) {
    found.push({ specifier: match[2]!, line: lineOf(code, match.index + match[0].length) });
  }
  return found;
}

export function lineOf(text: string, index: number) {
  let line = 1;
  for (let at = text.indexOf("\n"); at !== -1 && at < index; at = text.indexOf("\n", at + 1)) line++;
  return line;
}

const TOKEN =
  /\/\/[^\n]*|\/\*[\s\S]*?\*\/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`(?:[^`\\]|\\[\s\S])*`|(?<=[=(,:;!&|?[{}]\s*|return\s+)\/(?![*/])(?:[^/\\\n[]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\/[a-z]*/g;

/** Replaces comments by blanks, so that positions do not change. */
export function blankComments(text: string) {
  return text.replace(TOKEN, (token) => (/^\/[/*]/.test(token) ? token.replace(/[^\n]/g, " ") : token));
}
