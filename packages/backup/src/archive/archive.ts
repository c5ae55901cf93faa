/**
 * Reads and writes the files of an archive. They are compressed with gzip, which also provides
 * their checksum, and then optionally encrypted with age, so standard tools can open them.
 */

import { resolve } from "node:path";
import { pipeline, Readable } from "node:stream";
import { ReadableStream } from "node:stream/web";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createGunzip, deflateRawSync, gzip } from "node:zlib";
import { errorMessage } from "@etcd-ts/base";
import type { Decrypter, Encrypter } from "age-encryption";
import {
  type ArchiveFile,
  type Catalog,
  catalogOf,
  type FileInfo,
  fileName,
  isEncrypted,
  namePrefix,
  originName,
  TIMELINE,
  type TimelineOrigin,
} from "./catalog.ts";
import { DirectoryStore } from "./directory-store.ts";
import type { Chunks, ObjectStore } from "./object-store.ts";

const chunkSize = 256 * 1024;
const SAMPLE_BYTES = 16 * 1024;
const RETRY_DELAYS_MS = [100, 400, 1500];

/** The storage did not deliver a file. That says nothing about the file's content. */
export class StorageError extends Error {}

/** Keys in the text form of age. */
export interface Keys {
  /** Public keys for writing. Without any, files are not encrypted. */
  readonly recipients?: readonly string[];
  /** Private keys for reading. */
  readonly identities?: readonly string[];
}

export class Archive {
  readonly store: ObjectStore;
  private encrypter: Encrypter | undefined;
  private decrypter: Decrypter | undefined;

  private constructor(store: ObjectStore) {
    this.store = store;
  }

  /** Throws if the location or a key is invalid. Does not access the storage. */
  static async open(location: string, { recipients = [], identities = [] }: Keys = {}): Promise<Archive> {
    const archive = new Archive(await openStore(location));
    if (recipients.length + identities.length === 0) return archive;
    const age = await import("age-encryption");
    try {
      if (recipients.length > 0) archive.encrypter = new age.Encrypter();
      if (identities.length > 0) archive.decrypter = new age.Decrypter();
      for (const key of recipients) archive.encrypter!.addRecipient(key);
      for (const key of identities) archive.decrypter!.addIdentity(key);
    } catch {
      // The library's message may quote the key.
      const expected = recipients.length > 0 ? "public key (age1...)" : "private key (AGE-SECRET-KEY-1...)";
      throw new Error(`expected an age ${expected}`);
    }
    return archive;
  }

  get hasIdentities(): boolean {
    return this.decrypter !== undefined;
  }

  /** Oldest first. */
  async timelines(): Promise<string[]> {
    return (await this.store.directories()).filter((name) => TIMELINE.test(name)).sort();
  }

  /** Omits the files that end before `fromIndex`. */
  async catalog(timeline: string, fromIndex = 0): Promise<Catalog> {
    return catalogOf(timeline, await this.store.list(timeline, fromIndex ? namePrefix(fromIndex) : ""));
  }

  /** The timelines that have files, oldest first. Throws if there is none. */
  async catalogs(): Promise<Catalog[]> {
    const catalogs = await this.nonemptyCatalogs();
    if (catalogs.length === 0) throw new Error("there is no backup at this location");
    return catalogs;
  }

  /** Like `catalogs`, but the result may be empty. */
  async nonemptyCatalogs(): Promise<Catalog[]> {
    const all = [];
    // A directory store must have only one operation in flight.
    for (const timeline of await this.timelines()) all.push(await this.catalog(timeline));
    return all.filter(({ snapshots, segments }) => snapshots.length + segments.length > 0);
  }

  async recordOrigin(timeline: string, origin: TimelineOrigin): Promise<void> {
    await this.store.put(`${timeline}/${originName(origin)}`, Readable.from([]));
  }

  /** Each chunk is compressed by itself, so chunks should be large. Returns the stored size. */
  async write(timeline: string, info: FileInfo, content: Chunks | readonly Uint8Array[]): Promise<number> {
    const compressed = Readable.from(gzipped(content), { highWaterMark: 1 });
    let bytes = 0;
    try {
      const stored: Chunks = (await this.encrypter?.encrypt(ReadableStream.from(compressed))) ?? compressed;
      const path = `${timeline}/${fileName(info)}${this.encrypter ? ".age" : ""}`;
      await this.store.put(
        path,
        observed(stored, ({ length }) => (bytes += length)),
      );
      return bytes;
    } finally {
      compressed.destroy();
    }
  }

  /** The content is valid only if the iteration ends without an error. */
  async *read(file: ArchiveFile, onStoredBytes: (bytes: number) => void): Chunks {
    const decrypter = isEncrypted(file) && this.decrypter;
    if (decrypter === undefined)
      throw new Error("the file is encrypted; pass --identity-file, or --backup-identity-file to a member");
    const stored = observed(this.download(file.path), ({ length }) => onStoredBytes(length));
    const compressed = decrypter ? await decrypter.decrypt(ReadableStream.from(stored)) : stored;
    // An error of either stream is thrown to the reader.
    yield* pipeline(Readable.from(compressed, { highWaterMark: 1 }), createGunzip({ chunkSize }), () => {});
  }

  /** Files never change, so a download that is repeated skips what has been delivered. */
  private async *download(path: string): Chunks {
    for (let attempt = 0, delivered = 0; ; await pause(RETRY_DELAYS_MS[attempt++])) {
      try {
        let position = 0;
        for await (const chunk of await this.store.get(path)) {
          position += chunk.length;
          if (position <= delivered) continue;
          yield chunk.subarray(chunk.length - (position - delivered));
          delivered = position;
        }
        return;
      } catch (error) {
        const { code, name } = error as NodeJS.ErrnoException;
        const isRemoved = code === "ENOENT" || name === "NoSuchKey";
        if (!isRemoved && attempt < RETRY_DELAYS_MS.length) continue;
        const reason = isRemoved ? "it was removed just now, probably by retention" : errorMessage(error);
        throw new StorageError(`cannot download ${path}: ${reason}; this is no sign of damage, so try again`);
      }
    }
  }

  async recordVerification(timeline: string, hasPassed: boolean): Promise<void> {
    // The last record counts, even if an earlier one came from a clock that was ahead.
    const { verifications } = await this.catalog(timeline);
    const timeMs = Math.max(Date.now(), (verifications.at(-1)?.timeMs ?? 0) + 1);
    await this.store.put(`${timeline}/${hasPassed ? "verified" : "failed"}-${timeMs}`, Readable.from([]));
  }
}

/** The private keys in the text of an age identity file. */
export function identitiesIn(text: string): string[] {
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => /^[^#]/.test(line));
}

async function openStore(location: string): Promise<ObjectStore> {
  if (location.startsWith("s3://"))
    return new (await import("./s3-store-on-demand.ts")).S3Store(new URL(location));
  if (location.startsWith("file://")) return new DirectoryStore(fileURLToPath(location));
  if (/^\w\w+:|^$/.test(location))
    throw new Error("expected a directory, file:///PATH or s3://BUCKET/PREFIX");
  return new DirectoryStore(resolve(location));
}

/**
 * Makes a gzip member of each chunk. Encrypted or compressed values take the most time and gain the
 * least, so a chunk is only stored unless a sample shrinks by a third.
 */
async function* gzipped(chunks: Chunks | readonly Uint8Array[]): Chunks {
  for await (const chunk of chunks) {
    const sample = chunk.subarray(Math.max(0, chunk.length - SAMPLE_BYTES) >> 1).subarray(0, SAMPLE_BYTES);
    const shrinks = deflateRawSync(sample, { level: 1 }).length < (2 / 3) * sample.length;
    yield await promisify(gzip)(chunk, { level: shrinks ? 1 : 0, chunkSize });
  }
}

async function* observed(chunks: Chunks, observe: (chunk: Uint8Array) => unknown): Chunks {
  for await (const chunk of chunks) {
    observe(chunk);
    yield chunk;
  }
}
