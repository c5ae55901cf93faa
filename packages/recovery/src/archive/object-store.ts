/** Storage for files. A path is `NAME` or `DIRECTORY/NAME`. */

export type Chunks = AsyncIterable<Uint8Array>;

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

export interface ObjectStore {
  /** Prepares a new location. Without this, a store may reject writes where there is no `head`. */
  create(): Promise<void>;
  directories(): Promise<string[]>;
  /** The files of a directory whose names sort after `after`, in any order. */
  list(directory: string, after: string): Promise<StoredObject[]>;
  /** Resolves with undefined only if the storage states that there is no such file. */
  get(path: string): Promise<Chunks | undefined>;
  /** The file appears or is replaced completely and durably, or not at all. */
  put(path: string, content: Chunks): Promise<void>;
  /** Removes files in about this order. Missing ones are ignored. */
  remove(paths: readonly string[]): Promise<void>;
}
