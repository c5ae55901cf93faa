/**
 * Inputs that once showed a bug. They are in the repository as `corpus/TARGET/NAME`, and `npm test`
 * runs them. The name is computed from the bytes.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const CORPUS_DIR = join(import.meta.dirname, "..", "..", "corpus");

export function readCorpus(target: string) {
  const directory = join(CORPUS_DIR, target);
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .sort()
    .map((name) => readFileSync(join(directory, name)));
}

/** Returns the path. */
export function keepInput(target: string, input: Buffer) {
  const name = createHash("sha256").update(input).digest("hex").slice(0, 12);
  mkdirSync(join(CORPUS_DIR, target), { recursive: true });
  const path = join(CORPUS_DIR, target, name);
  writeFileSync(path, input);
  return path;
}
