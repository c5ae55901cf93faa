const NUMBER = String.raw`[A-E]?\d+(?:\.\d+)*`;
/** A page and the sections after its name: "2", "2.1, 2.3", "3 to 7". */
const REFERENCE = new RegExp(`\`([a-z-]+\\.md)\`((?:(?: |, | and | to )${NUMBER}\\b)*)`, "g");

/** The numbers at the beginning of a page's headings. */
export function sectionsOf(page: string) {
  return new Set([...page.matchAll(new RegExp(`^#+ (${NUMBER})\\b`, "gm"))].map(([, number]) => number!));
}

/** `sections`: by page. Returns one line for each wrong reference. */
export function violations(path: string, text: string, sections: ReadonlyMap<string, Set<string>>) {
  const unwrapped = text.replace(/\s*\n\s*(?:\*|\/\/)?\s*/g, " ");
  return [...unwrapped.matchAll(REFERENCE)].flatMap(([reference, page, list]) => {
    const known = sections.get(page!);
    if (known === undefined) return [`${path}: ${reference}: docs/internals/spec has no such page`];
    const numbers = list!.match(new RegExp(NUMBER, "g")) ?? [];
    const missing = numbers.filter((number) => !known.has(number));
    return missing.map((number) => `${path}: ${reference}: the page has no section ${number}`);
  });
}
