/**
 * Reads and writes the files of an archive. Snapshots and segments are compressed with gzip, then
 * optionally encrypted with age, and then authenticated.
 *
 * The storage is untrusted input. Every reader goes through this class, which returns only names,
 * records and contents whose tags are right.
 */

import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { pipeline, Readable } from "node:stream";
import { ReadableStream } from "node:stream/web";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createGunzip, deflateRawSync, gzip } from "node:zlib";
import { errorMessage } from "@etcd-ts/base";
import type { Decrypter, Encrypter } from "age-encryption";
import { Authenticator } from "./authenticator.ts";
import {
  type ArchiveFile,
  type Catalog,
  type CheckRecord,
  catalogOf,
  type FileInfo,
  filePath,
  HEAD,
  isEncrypted,
  namePrefix,
  parseFileName,
  TIMELINE,
  type TimelineOrigin,
  UNENCRYPTED,
} from "./catalog.ts";
import { DirectoryStore } from "./directory-store.ts";
import { DamageError, ignoreDamage, StorageError } from "./errors.ts";
import type { Chunks, ObjectStore } from "./object-store.ts";

const FORMAT = 2;
const chunkSize = 256 * 1024;
const SAMPLE_BYTES = 16 * 1024;
const RECORD_BYTES_MAX = 1024 * 1024;
const EARLIER_FAILURES_MAX = 8;
const SECRET_CHARACTERS_MIN = 32;
const RETRY_DELAYS_MS = [100, 400, 1500];

export interface Keys {
  /** Authenticates all files. Encryption requires it. */
  readonly secret?: string | undefined;
  /** Public keys of age, for writing. Without any, files are not encrypted. */
  readonly recipients?: readonly string[];
  /** Private keys of age, for reading. */
  readonly identities?: readonly string[];
  /** An operator's override: accepts every tag, and a location without a `head`. */
  readonly isUnverified?: boolean;
}

/** The record `head`. */
interface Head {
  readonly format: number;
  /** The newest segment, or undefined until the first upload. */
  readonly segment?: { readonly timeline: string; readonly file: ArchiveFile };
}

/** Without an authentic `head`, nobody can tell an empty backup from a missing mount. */
export class UnmarkedError extends StorageError {
  constructor(readonly isMissing: boolean) {
    super(
      isMissing
        ? `the location has no file "${HEAD}": it is not mounted, or not initialized`
        : `the file "${HEAD}" is not authentic: the secret (--secret-file, or --backup-secret-file of a member) is missing or wrong, or the file is damaged`,
    );
  }
}

export class Archive {
  readonly store: ObjectStore;
  /** The value of `keys` in the files that this instance writes. */
  readonly keys: string;
  private readonly authenticator: Authenticator;
  private readonly isUnverified: boolean;
  private encrypter: Encrypter | undefined;
  private decrypter: Decrypter | undefined;
  /** The pauses before a download is repeated. */
  retryDelaysMs = RETRY_DELAYS_MS;

  private constructor(store: ObjectStore, { secret = "", recipients = [], isUnverified = false }: Keys) {
    this.store = store;
    this.authenticator = new Authenticator(secret, isUnverified);
    this.isUnverified = isUnverified;
    const hash = createHash("sha256").update(recipients.toSorted().join()).digest("hex");
    this.keys = recipients.length === 0 ? UNENCRYPTED : hash.slice(0, 8);
  }

  /** Throws if the location or a key is invalid. Does not access the storage. */
  static async open(location: string | ObjectStore, keys: Keys = {}): Promise<Archive> {
    const { secret, recipients = [], identities = [], isUnverified } = keys;
    if (secret !== undefined && secret.length < SECRET_CHARACTERS_MIN)
      throw new Error(`the secret must have at least ${SECRET_CHARACTERS_MIN} characters`);
    const archive = new Archive(typeof location === "string" ? await openStore(location) : location, keys);
    if (recipients.length + identities.length === 0) return archive;
    const age = await import("age-encryption");
    try {
      if (recipients.length > 0) archive.encrypter = new age.Encrypter();
      if (identities.length > 0) archive.decrypter = new age.Decrypter();
      for (const key of recipients) archive.encrypter!.addRecipient(key);
      for (const key of identities) archive.decrypter!.addIdentity(key);
    } catch {
      // The library's message is not passed on, because it may quote the key.
      const expected = recipients.length > 0 ? "public key (age1...)" : "private key (AGE-SECRET-KEY-1...)";
      throw new Error(`expected an age ${expected}`);
    }
    // Anybody can encrypt to a public key, and could add a user that reads everything after a
    // restore.
    if (secret === undefined && !isUnverified)
      throw new Error(
        "an encrypted backup needs a secret: pass --secret-file, or --backup-secret-file to a member",
      );
    return archive;
  }

  /** Opens an archive with the keys in the files that flags name. An empty path stands for none. */
  static async openWithKeyFiles(url: string, secretFile: string, identityFile = ""): Promise<Archive> {
    return await Archive.open(url, await readKeys(secretFile, identityFile));
  }

  // ---- names ------------------------------------------------------------------------------------

  /** All timelines that have an authentic file, oldest first. Throws unless `head` is authentic. */
  async catalogs(): Promise<Catalog[]> {
    // The head is read first, so that the listing is at least as new.
    return await this.listCatalogs(await this.readHead());
  }

  /** Works like `catalogs`, but the listing is the only evidence, unless `head` is given. */
  async listCatalogs(head?: Head): Promise<Catalog[]> {
    const names = new Set((await this.store.directories()).filter((name) => TIMELINE.test(name)));
    if (head?.segment !== undefined) names.add(head.segment.timeline);
    const catalogs = [];
    // A directory store must have only one operation in flight.
    for (const timeline of [...names].sort()) {
      const origin = await this.readRecord<TimelineOrigin>(`${timeline}/origin`).catch(ignoreDamage);
      catalogs.push(await this.list(timeline, origin, head, ""));
    }
    return catalogs.filter((catalog) => catalog.origin !== undefined || catalog.head !== undefined);
  }

  /**
   * The files of a timeline that end at `fromIndex` or later, without its origin. Undefined if the
   * last upload went to another timeline.
   */
  async tail(timeline: string, fromIndex: number): Promise<Catalog | undefined> {
    const head = await this.readHead();
    if (head.segment?.timeline !== timeline) return undefined;
    return await this.list(timeline, undefined, head, namePrefix(fromIndex));
  }

  private async list(timeline: string, origin: Catalog["origin"], head: Head | undefined, after: string) {
    const files: ArchiveFile[] = [];
    const ignored = [];
    for (const { name, bytes } of await this.store.list(timeline, after)) {
      const [path, parsed] = [`${timeline}/${name}`, parseFileName(timeline, name)];
      if (parsed && this.authenticator.isNameAuthentic(parsed.untaggedPath, parsed.tag))
        files.push({ ...parsed.info, path, bytes });
      else if (name.includes(".gz")) ignored.push(path);
    }
    const recorded = head?.segment?.timeline === timeline ? head.segment.file : undefined;
    return catalogOf(timeline, origin, files, recorded, ignored);
  }

  // ---- records ----------------------------------------------------------------------------------

  private async readHead(): Promise<Head> {
    if (this.isUnverified) return { format: FORMAT };
    const head = await this.readRecord<Head>(HEAD).catch((error) => {
      throw error instanceof DamageError ? new UnmarkedError(false) : error;
    });
    if (head === undefined) throw new UnmarkedError(true);
    if (head.format !== FORMAT) throw new Error(`the backup has format ${head.format}, and not ${FORMAT}`);
    return head;
  }

  /** Writes the record `head`. Only after this call does a reader notice the loss of `segment`. */
  async writeHead(segment?: Head["segment"]): Promise<void> {
    await this.writeRecord(HEAD, { format: FORMAT, segment });
  }

  /**
   * Returns a record, or undefined if it is missing. Throws a `DamageError` if it is not authentic.
   */
  async readRecord<T>(path: string): Promise<T | undefined> {
    const content = await this.store.get(path);
    if (content === undefined) return undefined;
    const bytes = await concatenated(this.authenticator.checked(path, content), RECORD_BYTES_MAX);
    try {
      return JSON.parse(bytes.toString());
    } catch {
      // Damage gets this far only if tags are not verified.
      throw new DamageError(`${path} is damaged: it is not JSON`);
    }
  }

  async writeRecord(path: string, record: object): Promise<void> {
    await this.store.put(path, this.authenticator.tagged(path, [Buffer.from(`${JSON.stringify(record)}\n`)]));
  }

  /** A record that is not authentic counts as the worst failure, because it may have been that. */
  async lastCheck(timeline: string): Promise<CheckRecord> {
    const record = await this.readRecord<CheckRecord>(`${timeline}/check`).catch((error) => {
      if (!(error instanceof DamageError)) throw error;
      return { passedAtMs: 0, failure: error.message, differsFromCluster: true } as const;
    });
    return record ?? { passedAtMs: 0 };
  }

  async recordDamage(timeline: string, failure: string, differsFromCluster = false): Promise<void> {
    const previous = await this.lastCheck(timeline);
    const earlier = new Set(previous.earlierFailures);
    if (previous.failure !== undefined && earlier.size < EARLIER_FAILURES_MAX) earlier.add(previous.failure);
    const record: CheckRecord = {
      ...previous,
      earlierFailures: [...earlier],
      ...(differsFromCluster && { differsFromCluster }),
      failure,
      failedAtMs: Date.now(),
    };
    await this.writeRecord(`${timeline}/check`, record);
  }

  // ---- snapshots and segments -------------------------------------------------------------------

  /** Each chunk is compressed by itself, so chunks should be large. */
  async write(
    timeline: string,
    fields: Omit<FileInfo, "keys">,
    content: Chunks | readonly Uint8Array[],
  ): Promise<ArchiveFile> {
    const info = { ...fields, keys: this.keys };
    const path = filePath(timeline, info, (untagged) => this.authenticator.nameTag(untagged));
    const compressed = Readable.from(gzipped(content), { highWaterMark: 1 });
    let bytes = 0;
    try {
      const stored: Chunks = (await this.encrypter?.encrypt(ReadableStream.from(compressed))) ?? compressed;
      await this.store.put(
        path,
        observed(this.authenticator.tagged(path, stored), ({ length }) => (bytes += length)),
      );
      return { ...info, path, bytes };
    } finally {
      compressed.destroy();
    }
  }

  /** The content is authentic only if the iteration ends without an error. */
  async *read(file: ArchiveFile, onStoredBytes: (bytes: number) => void): Chunks {
    const { authenticator } = this;
    const decrypter = isEncrypted(file) && this.decrypter;
    if (decrypter === undefined)
      throw new Error("the backup is encrypted; pass --identity-file, or --backup-identity-file to a member");
    const downloaded = observed(this.download(file.path), ({ length }) => onStoredBytes(length));
    let isAuthentic = false;
    async function* stored(): Chunks {
      yield* authenticator.checked(file.path, downloaded);
      isAuthentic = true;
    }
    try {
      const compressed = decrypter ? await decrypter.decrypt(ReadableStream.from(stored())) : stored();
      // An error of either stream is thrown to the reader.
      yield* pipeline(Readable.from(compressed, { highWaterMark: 1 }), createGunzip({ chunkSize }), () => {});
      // zlib ends at trailing garbage, without reading on to the tag.
      if (!isAuthentic) throw new Error("it continues after its end");
    } catch (error) {
      if (error instanceof StorageError) throw error;
      // A second download tells a bad file from a bad key and from a bad transfer.
      await this.authenticate(file);
      throw new Error(`cannot read ${file.path}, although it is intact: ${errorMessage(error)}`);
    } finally {
      // age does not cancel its input when it rejects a header. An open download would hold a
      // connection to S3, or a file handle, whose garbage collection throws on Node 26. A download
      // that stalls or fails to close must not delay or replace the reader's own result.
      downloaded.return().catch(() => {});
    }
  }

  /** Downloads a file, and throws a `DamageError` if its tag is wrong. Needs no private key. */
  async authenticate({ path }: ArchiveFile): Promise<void> {
    for await (const _ of this.authenticator.checked(path, this.download(path)));
  }

  /** Files never change, so a download that is repeated skips what has been delivered. */
  private async *download(path: string): Chunks {
    const failure = (reason: string) =>
      new StorageError(`cannot download ${path}: ${reason}; this is no sign of damage, so try again`);
    for (let attempt = 0, delivered = 0; ; await pause(this.retryDelaysMs[attempt++])) {
      try {
        const content = await this.store.get(path);
        if (content === undefined) break;
        let position = 0;
        for await (const chunk of content) {
          position += chunk.length;
          if (position <= delivered) continue;
          yield chunk.subarray(chunk.length - (position - delivered));
          delivered = position;
        }
        return;
      } catch (error) {
        if (attempt === this.retryDelaysMs.length) throw failure(errorMessage(error));
      }
    }
    throw failure("it was removed just now, probably by retention");
  }
}

/** Reads the files that flags name. An empty path stands for none. */
export async function readKeys(secretFile: string, identityFile = ""): Promise<Keys> {
  const secret = secretFile === "" ? undefined : (await readFile(secretFile, "utf8")).trim();
  const lines = identityFile === "" ? [] : (await readFile(identityFile, "utf8")).split("\n");
  return { secret, identities: lines.map((line) => line.trim()).filter((line) => /^[^#]/.test(line)) };
}

/** Throws a `DamageError` beyond `bytesMax`: a small file can decompress to any size. */
export async function concatenated(content: Chunks, bytesMax: number): Promise<Buffer> {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new DamageError(`a file has more than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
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

async function* observed(chunks: Chunks, observe: (chunk: Uint8Array) => unknown) {
  for await (const chunk of chunks) {
    observe(chunk);
    yield chunk;
  }
}
