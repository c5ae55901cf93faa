/** The storage of a backup, in memory. It can be absent, full, read-only, or partly listed. */

import { buffer } from "node:stream/consumers";
import type { Chunks, ObjectStore, StoredObject } from "@etcd-ts/recovery";

export type StoreFault =
  /** An empty mount point. */
  | "absent"
  | "unreachable"
  | "full"
  | "read-only"
  /** Listings omit the newest segments, or the newest timeline. */
  | "lists-old-files"
  | "lists-old-timelines"
  /** Listings omit every third file. */
  | "lists-some-files";

export class SimulatedStore implements ObjectStore {
  files = new Map<string, Buffer>();
  readonly faults = new Set<StoreFault>();
  /** Runs before a file appears, and can throw. Another writer can act in it. */
  beforePut: (path: string) => Promise<void> = async () => {};
  onRemoved: (removed: ReadonlyMap<string, Buffer>) => void = () => {};

  async create(): Promise<void> {}

  async directories(): Promise<string[]> {
    const names = [...new Set(this.paths().flatMap((path) => path.split("/").slice(0, -1)))];
    return this.faults.has("lists-old-timelines") ? names.slice(0, -1) : names;
  }

  async list(directory: string, after: string): Promise<StoredObject[]> {
    let paths = this.paths().filter((path) => path.startsWith(`${directory}/`));
    const newest = paths.filter((path) => path.includes(".log.")).slice(-3);
    if (this.faults.has("lists-old-files")) paths = paths.filter((path) => !newest.includes(path));
    if (this.faults.has("lists-some-files")) paths = paths.filter((_, i) => i % 3 !== 1);
    return paths
      .map((path) => ({ name: path.slice(directory.length + 1), bytes: this.files.get(path)!.length }))
      .filter(({ name }) => name > after);
  }

  async get(path: string): Promise<Chunks | undefined> {
    if (!this.paths().includes(path)) return undefined;
    const content = this.files.get(path)!;
    return (async function* () {
      yield content;
    })();
  }

  async put(path: string, content: Chunks): Promise<void> {
    const bytes = await buffer(content);
    await this.beforePut(path);
    this.rejectIf("absent", "unreachable", "full", "read-only");
    this.files.set(path, bytes);
  }

  async remove(paths: readonly string[]): Promise<void> {
    this.rejectIf("absent", "unreachable", "read-only");
    const removed = new Map([...this.files].filter(([path]) => paths.includes(path)));
    for (const path of paths) this.files.delete(path);
    this.onRemoved(removed);
  }

  private paths(): string[] {
    this.rejectIf("unreachable");
    return this.faults.has("absent") ? [] : [...this.files.keys()].sort();
  }

  private rejectIf(...faults: StoreFault[]): void {
    const fault = faults.find((each) => this.faults.has(each));
    if (fault !== undefined) throw new Error(`the storage is ${fault}`);
  }
}
