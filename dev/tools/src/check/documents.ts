/**
 * Checks that the links and paths in the Markdown pages lead somewhere, that the index is
 * complete, and that each Chinese page has the commands of its English page, which tests run.
 */
import { dirname, join } from "node:path/posix";
import { lineOf, type Source } from "./source-text.ts";

const INDEX = "docs/README.md";
const CODE_BLOCK = /^ *```[\s\S]*?^ *```/gm;
const CODE_SPAN = /`[^`]+`/g;
const RELATIVE_LINK = /\]\((?![a-z]+:)([^)#\s]*)(?:#([^)\s]*))?\)/g;
/** A path from the root of the repository. It may be one word of a command. */
const PATH =
  /(?<=[`\s])(?:packages|dev|tests|scripts|docs|packaging|examples|bin|\.ci|\.github)\/[^\s`:#,]*/g;
/** `tests/e2e/SUBJECT` and `packages/*` name no single file, but `golden/README.md` does. */
const PLACEHOLDER = /[*{<…]|\b[A-Z]{2,}\b(?!\.md)/;
/** What a translation keeps: code blocks, test comments, and code in a table's first column. */
const LITERAL = /^ *```[\s\S]*?^ *```|<!-- test[\s\S]*?-->|(?<=^\| [^|\n]*)`[^`|\n]+`/gm;
const TRAILING_COMMENT = /(?<=\S) +(?:#|\/\/) .*/g;

/** `files` is the whole checkout. Returns one line for each violation. */
export function violations(files: readonly Source[]): string[] {
  const existing = new Set(files.flatMap(({ path }) => withParents(path)));
  const pages = files
    .filter(({ path }) => path.endsWith(".md"))
    .map(({ path, text }) => ({ path, text: text.replace(CODE_BLOCK, blank) }));
  const anchors = new Map(pages.map(({ path, text }) => [path, anchorsOf(text)]));
  const indexed = new Set([INDEX]);
  const found: string[] = [];
  for (const { path, text } of pages) {
    const report = (index: number, what: string) => found.push(`${path}:${lineOf(text, index)}: ${what}`);
    for (const { 1: link, 2: anchor, index } of text.replace(CODE_SPAN, blank).matchAll(RELATIVE_LINK)) {
      const target = link ? withoutSlash(join(dirname(path), link)) : path;
      if (!existing.has(target)) report(index, `broken link to ${link}`);
      else if (anchor && anchors.get(target)?.has(anchor) === false)
        report(index, `${target} has no anchor #${anchor}`);
      if (path === INDEX) indexed.add(target);
    }
    for (const { 0: span, index } of text.matchAll(CODE_SPAN))
      for (const [named] of span.matchAll(PATH))
        if (!PLACEHOLDER.test(named) && !existing.has(withoutSlash(named)))
          report(index, `${named} does not exist`);
  }
  const unlisted = pages.filter(({ path }) => path.startsWith("docs/") && !indexed.has(path));
  const translations = files.filter(({ path }) => path.endsWith(".zh.md"));
  return [
    ...found,
    ...unlisted.map(({ path }) => `${path}: not listed in ${INDEX}`),
    ...translations.flatMap((page) => firstDifference(page, files) ?? []),
  ];
}

/** Only the first, because everything after a missing block would differ too. */
function firstDifference(translation: Source, files: readonly Source[]): string | undefined {
  const path = translation.path.replace(/\.zh\.md$/, ".md");
  const original = files.find((file) => file.path === path);
  if (original === undefined) return `${translation.path}: ${path} does not exist`;
  const [actual, expected] = [literalsOf(translation), literalsOf(original)];
  for (let i = 0; i < Math.max(actual.length, expected.length); i++)
    if (actual[i]?.code !== expected[i]?.code)
      return `${actual[i]?.place ?? translation.path}: code differs from ${expected[i]?.place ?? path}`;
  return undefined;
}

function literalsOf({ path, text }: Source): { code: string; place: string }[] {
  return [...text.matchAll(LITERAL)].map(({ 0: code, index }) => ({
    code: code.replace(TRAILING_COMMENT, ""),
    place: `${path}:${lineOf(text, index)}`,
  }));
}

/** The anchors that GitHub gives to the headings, and the explicit ones. */
function anchorsOf(page: string): Set<string> {
  const anchors = new Set([...page.matchAll(/<a id="([^"]+)"/g)].map(([, id]) => id!));
  const repeats = new Map<string, number>();
  for (const [, heading] of page.matchAll(/^#+ (.*)/gm)) {
    const slug = heading!
      .toLowerCase()
      .replace(/\]\([^)]*\)|[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    const count = repeats.get(slug) ?? 0;
    repeats.set(slug, count + 1);
    anchors.add(count === 0 ? slug : `${slug}-${count}`);
  }
  return anchors;
}

function withParents(path: string): string[] {
  return path === "." ? [path] : [path, ...withParents(dirname(path))];
}

function withoutSlash(path: string): string {
  return path.replace(/\/$/, "");
}

/** Keeps the positions of what follows. */
function blank(text: string): string {
  return text.replace(/[^\n]/g, " ");
}
