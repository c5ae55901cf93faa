/** Checks the `file:function` references in ARCHITECTURE.md. */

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

function definition(name: string) {
  return new RegExp(
    `(?:class|function|interface|const|type) ${name}\\b|^  (?:(?:private|static|async|readonly|override) )*#?${name}(?:<[^>]*>)?(?:\\(| = |: )`,
    "m",
  );
}
