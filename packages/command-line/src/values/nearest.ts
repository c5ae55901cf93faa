/** Finds the name that is closest to an unknown one. */

const DISTANCE_MAX = 2;

/**
 * The name with the fewest changed letters, at most two, or the only one that begins with the word.
 */
export function nearestName(word: string, names: readonly string[]): string | undefined {
  const lower = word.toLowerCase();
  const distances = names.map((name) => (sorted(name) === sorted(lower) ? 1 : letterDistance(name, lower)));
  const least = Math.min(...distances);
  if (least <= DISTANCE_MAX && least < word.length / 2) return names[distances.indexOf(least)];
  const [longer, ...others] = names.filter((name) => name.startsWith(`${lower}-`));
  return others.length === 0 ? longer : undefined;
}

/** Two swapped letters count as one mistake. */
function sorted(name: string): string {
  return [...name].sort().join("");
}

/** The Levenshtein distance: letters added, removed or changed. */
export function letterDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) {
      next.push(Math.min(row[j]! + (a[i] === b[j] ? 0 : 1), row[j + 1]! + 1, next[j]! + 1));
    }
    row = next;
  }
  return row[b.length]!;
}
