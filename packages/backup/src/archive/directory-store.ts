/**
 * An archive in a file system. Each method has one operation in flight, so that a hung mount cannot
 * occupy the whole thread pool, which the member needs too.
 */

import { mkdir, open, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Chunks, ObjectStore, StoredObject } from "./object-store.ts";

const PARTIAL = ".partial";
/** A partial file that is unchanged for this long was left by a crash. */
const ABANDONED_MS = 3_600_000;

export class DirectoryStore implements ObjectStore {
  private readonly root: string;

  /** `root` is absolute. The first write creates it. */
  constructor(root: string) {
    this.root = root;
  }

  directories(): Promise<string[]> {
    return namesIn(this.root);
  }

  async list(directory: string, after: string): Promise<StoredObject[]> {
    const objects = [];
    for (const name of await namesIn(join(this.root, directory))) {
      const stats = name > after && (await stat(join(this.root, directory, name)).catch(ignoreMissing));
      if (stats) objects.push({ name, bytes: stats.size });
    }
    return objects;
  }

  async get(path: string): Promise<Chunks> {
    return (await open(join(this.root, path))).createReadStream();
  }

  async put(path: string, content: Chunks): Promise<void> {
    const target = join(this.root, path);
    const partials = join(dirname(target), PARTIAL);
    const created = await mkdir(partials, { recursive: true, mode: 0o700 });
    for (let child = partials; created && child.startsWith(created); child = dirname(child))
      await syncPath(dirname(child));
    await removeAbandoned(partials);
    const partial = join(partials, basename(path));
    try {
      await writeFile(partial, content, { mode: 0o600 });
      await renameDurably(partial, target);
    } finally {
      await rm(partial, { force: true });
    }
  }

  async remove(paths: readonly string[]): Promise<void> {
    for (const path of paths) await rm(join(this.root, path), { force: true });
  }
}

/** After a power failure, `to` is either complete or missing. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await syncPath(from);
  await rename(from, to);
  await syncPath(dirname(to));
}

async function syncPath(path: string): Promise<void> {
  const file = await open(path);
  await file.sync().finally(() => file.close());
}

async function removeAbandoned(directory: string): Promise<void> {
  for (const name of await namesIn(directory)) {
    const stats = await stat(join(directory, name)).catch(ignoreMissing);
    if (stats && stats.mtimeMs < Date.now() - ABANDONED_MS) await rm(join(directory, name), { force: true });
  }
}

async function namesIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissing)) ?? [];
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}
