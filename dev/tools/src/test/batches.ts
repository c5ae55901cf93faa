/**
 * Decides which test files share a process. Starting Node, loading the product's modules and
 * optimizing them costs more than the tests of most files.
 */
import { readFileSync } from "node:fs";
import { COSTLY_TESTS } from "./tiers.ts";

/** Larger batches would leave cores idle at the end of a run. */
const BATCH_FILES_MAX = 30;
const COSTLY_BATCH_FILES_MAX = 5;

/** A file whose text matches would affect the other files of its process. */
const NEEDS_OWN_PROCESS = [
  // These hooks would run for the tests of all files.
  /^(before|beforeEach|afterEach)\(/m,
  // The `after` hooks of all files could run while this one is still loading.
  /^\S.*\bawait\b/m,
  /\bprocess\.(env|chdir|umask|exit|exitCode|on|once|argv|stdout|stderr|memoryUsage)\b/,
  /(?<!\.)\bmock\.|\bglobalThis\b/,
  // The file may be its own worker.
  /node:worker_threads/,
];

/** Groups the unit tests of each package. Batches are in the order of their first files. */
export function batchesOf(files: readonly string[]): string[][] {
  const groups = new Map<string, string[]>();
  for (const file of files) {
    const text = readFileSync(file, "utf8");
    const directory = /^.*\/(packages|dev)\/[^/]+\/src\//.exec(file)?.[0];
    const isAlone = directory === undefined || NEEDS_OWN_PROCESS.some((pattern) => pattern.test(text));
    const key = isAlone ? file : `${directory} ${isCostly(file)}`;
    groups.set(key, [...(groups.get(key) ?? []), file]);
  }
  return [...groups.values()].flatMap((group) => {
    const count = Math.ceil(group.length / (isCostly(group[0]!) ? COSTLY_BATCH_FILES_MAX : BATCH_FILES_MAX));
    return Array.from({ length: count }, (_, batch) => group.filter((_, i) => i % count === batch));
  });
}

function isCostly(file: string): boolean {
  return COSTLY_TESTS.some((part) => file.includes(part));
}
