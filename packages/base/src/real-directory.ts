/**
 * Creates a directory and its missing parents. Node's own function never returns if a parent exists
 * and the directory cannot be created, for example below `/proc`.
 */

import { existsSync, mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";

/** Throws the system's error if the directory cannot be created. */
export function ensureDirectory(path: string, mode: number): void {
  if (isDirectory(path)) return;
  const parent = dirname(path);
  if (!existsSync(parent)) ensureDirectory(parent, mode);
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    if (!isDirectory(path)) throw error; // otherwise another process has just created it
  }
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}
