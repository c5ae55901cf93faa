/** Storage for immutable files in one level of directories. Paths are `DIRECTORY/NAME`. */

export type Chunks = AsyncIterable<Uint8Array>;

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

export interface ObjectStore {
  directories(): Promise<string[]>;
  /** The files of a directory whose names sort after `after`, in any order. */
  list(directory: string, after: string): Promise<StoredObject[]>;
  get(path: string): Promise<Chunks>;
  /** The file appears completely and durably, or not at all. */
  put(path: string, content: Chunks): Promise<void>;
  /** Missing files are ignored. */
  remove(paths: readonly string[]): Promise<void>;
}
