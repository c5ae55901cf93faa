import { lineOf } from "./source-text.ts";

/** The patterns for a checkout at `root`. */
export function patterns(root: string): [pattern: RegExp, description: string][] {
  return [
    [literal(root, "(?![\\w-])"), "the place of this checkout"],
    [/\.\.\/shared\b(?!\/raft-testdata|[.-])/g, "a directory outside of the checkout"],
    [/\/(home|Users)\/[a-z][\w-]*\//g, "a home directory"],
    [/(?<![\w.])\/root\//g, "a home directory"],
    [/https?:\/\/[\w.-]*(registry|artifactory|nexus)[\w.-]*\.[a-z]{2,}/gi, "a package registry"],
  ];
}

/** Returns one line for each violation. */
export function violations(path: string, text: string, rules: [pattern: RegExp, description: string][]) {
  if (path.endsWith("check/text.ts")) return [];
  const found = rules.flatMap(([pattern, what]) =>
    [...text.matchAll(pattern)].map((match) => `${path}:${lineOf(text, match.index)}: ${what}`),
  );
  if (/(^|\/)package-lock\.json$/.test(path) && /"resolved":\s*"https?:/.test(text))
    found.push(`${path}: download addresses`);
  return found;
}

function literal(text: string, end: string) {
  return new RegExp(text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&") + end, "g");
}
