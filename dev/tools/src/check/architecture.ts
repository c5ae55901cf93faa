import { dirname, join, normalize } from "node:path";
import { importsOf, isForDevelopment, type Source } from "./source-text.ts";

const STEP = /`((?:packages|dev|scripts|tests)\/[^`:]+\.(?:ts|mjs)):([A-Za-z]\w*)`/g;

/**
 * Returns the wrong steps of `text`. `read` returns a file's content, or undefined if it does not
 * exist.
 */
export function brokenSteps(text: string, read: (path: string) => string | undefined) {
  const lost = [];
  for (const [, path, name] of text.matchAll(STEP)) {
    const source = read(path!);
    if (source === undefined) lost.push(`${path}: no such file`);
    else if (!definition(name!).test(source)) lost.push(`${path}: defines no ${name}`);
  }
  return lost;
}

/**
 * Returns the imports that contradict the table of directories, and the directories that it lacks.
 */
export function upwardImports(text: string, sources: readonly Source[]) {
  const rows = text
    .split(/The directories of `server`/)[1]!
    .split("\n\n")[1]!
    .split("\n")
    .slice(2);
  const rowOf = new Map<string, number>();
  for (const [row, line] of rows.entries())
    for (const [, directory] of line.split("|")[1]!.matchAll(/`([^`]+)`/g)) rowOf.set(directory!, row);
  const home = join("packages", "server", "src");
  const directoryOf = (path: string) => path.slice(home.length + 1).split("/", 2);
  const wrong = new Set<string>();
  for (const { path, text } of sources) {
    const [from, isInDirectory] = directoryOf(path);
    if (!path.startsWith(`${home}/`) || isInDirectory === undefined || isForDevelopment(path)) continue;
    if (!rowOf.has(from!)) wrong.add(`the table of directories lacks ${from}`);
    for (const { specifier } of importsOf(text)) {
      const [to] = specifier.startsWith("..")
        ? directoryOf(normalize(join(dirname(path), specifier)))
        : [from];
      if (to !== from && rowOf.get(to!)! <= rowOf.get(from!)!)
        wrong.add(`${path}: ${to} is not below ${from}`);
    }
  }
  return [...wrong];
}

function definition(name: string) {
  return new RegExp(
    `(?:class|function|interface|const|type) ${name}\\b|^  (?:(?:private|static|async|readonly|override) )*#?${name}(?:<[^>]*>)?(?:\\(| = |: )`,
    "m",
  );
}
