/**
 * An archive in a file system. Each method has one operation in flight, so that a hung mount cannot
 * occupy the whole thread pool, which the member needs too.
 *
 * Others may write to the directory, so no link in it is followed. A link can still be swapped in
 * after its check, so only names that an archive uses are ever created or removed.
 */

import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { lchown, lstat, mkdir, open, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { HEAD } from "./catalog.ts";
import type { Chunks, ObjectStore, StoredObject } from "./object-store.ts";

const PARTIAL = ".partial";
const PARTIAL_NAME = /^[0-9a-f-]{36}\.partial$/;
/** A partial file that is unchanged for this long was left by a crash. */
const ABANDONED_MS = 3_600_000;
/** Without `O_NONBLOCK`, opening a named pipe would block. */
const READ_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

export class DirectoryStore implements ObjectStore {
  private isNew = false;

  /** `root` is absolute. */
  constructor(private readonly root: string) {}

  async create(): Promise<void> {
    // A missing parent may be a share that is not mounted.
    await mkdir(this.root, { mode: 0o700 }).catch((error) => {
      if (error.code !== "EEXIST") throw error;
    });
    await syncPath(dirname(this.root));
    this.isNew = true;
  }

  async directories(): Promise<string[]> {
    const entries = await readdir(this.root, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  }

  async list(directory: string, after: string): Promise<StoredObject[]> {
    if (!(await this.hasDirectory(directory))) return [];
    const objects = [];
    for (const name of await readdir(join(this.root, directory))) {
      if (name <= after) continue;
      const stats = await lstat(join(this.root, directory, name)).catch(ignoreMissing);
      if (stats?.isFile()) objects.push({ name, bytes: stats.size });
    }
    return objects;
  }

  async get(path: string): Promise<Chunks | undefined> {
    if (!(await this.hasDirectory(dirname(path)))) return undefined;
    return (await open(join(this.root, path), READ_FLAGS).catch(ignoreMissing))?.createReadStream();
  }

  async put(path: string, content: Chunks): Promise<void> {
    // After an unmount, the file would go into the mount point, where no restore finds it.
    if (!this.isNew) await lstat(join(this.root, HEAD));
    for (const directory of [PARTIAL, dirname(path)]) await this.makeDirectory(directory);
    await this.removeAbandoned();
    const partial = join(this.root, PARTIAL, `${randomUUID()}.partial`);
    try {
      await writeFile(partial, content, { mode: 0o600, flag: "wx" });
      await this.leaveToOwner(partial);
      await renameDurably(partial, join(this.root, path));
    } finally {
      await rm(partial, { force: true });
    }
  }

  async remove(paths: readonly string[]): Promise<void> {
    for (const path of paths)
      if (await this.hasDirectory(dirname(path))) await rm(join(this.root, path), { force: true });
  }

  /**
   * Returns whether a directory exists. Throws if the name is that of a file or a link; only the
   * root itself may be a link.
   */
  private async hasDirectory(name: string): Promise<boolean> {
    if (name === ".") return true;
    const path = join(this.root, name);
    const stats = await lstat(path).catch(ignoreMissing);
    if (stats?.isDirectory() === false) throw new Error(`${path} is a link or a file, and not a directory`);
    return stats !== undefined;
  }

  private async makeDirectory(name: string): Promise<void> {
    if (await this.hasDirectory(name)) return;
    await mkdir(join(this.root, name), { recursive: true, mode: 0o700 });
    await this.leaveToOwner(join(this.root, name));
    await syncPath(this.root);
  }

  /** When run as root, gives a path to the archive's owner. Otherwise members could not read it. */
  private async leaveToOwner(path: string): Promise<void> {
    if (process.geteuid?.() !== 0) return;
    const { uid, gid } = await stat(this.root);
    if (uid !== (await lstat(path)).uid) await lchown(path, uid, gid);
  }

  private async removeAbandoned(): Promise<void> {
    const directory = join(this.root, PARTIAL);
    for (const name of await readdir(directory)) {
      if (!PARTIAL_NAME.test(name)) continue;
      const stats = await lstat(join(directory, name)).catch(ignoreMissing);
      if (stats && stats.mtimeMs < Date.now() - ABANDONED_MS)
        await rm(join(directory, name), { force: true });
    }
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

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}
