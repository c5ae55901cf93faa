/**
 * What must be true of the records in bucket `key`, for anyone who reads all of them in order:
 * revisions ascend, none is missing above the last compaction, and the key-value of a put names
 * that revision. Only page checksums protect the contents of a key-value (key, value, lease).
 */

import { DatabaseError, describePage, type RecordChunk, type VisitRecord } from "@etcd-ts/storage";
import { parsed, parseKeyValue } from "./key-value.ts";

const REVISION_OF_EMPTY = 1;

/** The database holds something that no release of etcd writes. */
export class DamagedRecordError extends Error {
  override readonly name = "DamagedRecordError";
  readonly main: number;
  readonly sub: number;

  constructor(main: number, sub: number, fault: string) {
    super(`the record of revision ${main}.${sub} in bucket "key" is damaged: ${fault}`);
    this.main = main;
    this.sub = sub;
  }
}

export class RecordCheck {
  /** The last record that was checked. */
  lastMain = 0;
  private lastSub = -1;

  /** Records up to this revision were already checked elsewhere. */
  continueAfter(main: number): void {
    this.lastMain = main;
  }

  /**
   * Checks the next record, and leaves its key-value in `parsed`. Returns false if it is empty and
   * only raises the revision.
   */
  next(
    generationsFrom: number,
    main: number,
    sub: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    this.mustFollow(generationsFrom, main, sub);
    this.lastMain = main;
    this.lastSub = sub;
    if (end === start) {
      mustBeRaised(generationsFrom, main, sub, tombstone);
      return false;
    }
    if (!parseKeyValue(bytes, start, end)) throw damaged(main, sub, "it is no key-value pair");
    if (!tombstone) mustBeKvOf(main, sub);
    return true;
  }

  /**
   * Revisions must ascend. Above the last compaction none may be missing, since each of them
   * changed something.
   */
  private mustFollow(generationsFrom: number, main: number, sub: number): void {
    const { lastMain, lastSub } = this;
    const isNext = main === lastMain ? sub > lastSub : main > lastMain;
    if (!isNext) throw damaged(main, sub, `it follows revision ${lastMain}.${lastSub}`);
    if (main < generationsFrom) return;
    const isWhole =
      main === lastMain
        ? sub === lastSub + 1
        : sub === 0 && main === Math.max(lastMain, generationsFrom - 1, REVISION_OF_EMPTY) + 1;
    if (!isWhole) throw damaged(main, sub, "the one before it is missing");
  }
}

/** A record without a value raises the revision. Everything up to it must count as compacted. */
function mustBeRaised(generationsFrom: number, main: number, sub: number, tombstone: boolean): void {
  const isRaised = sub === 0 && !tombstone && main < generationsFrom;
  if (!isRaised) throw damaged(main, sub, "it is empty");
}

/** The key-value that was just parsed must name this revision. */
function mustBeKvOf(main: number, sub: number): void {
  const { create, mod, version } = parsed;
  if (mod !== main) throw damaged(main, sub, `its pair is of revision ${mod}`);
  if (create < 1 || create > main || version < 1) {
    throw damaged(main, sub, `its pair was made at revision ${create} and has version ${version}`);
  }
}

/** Checks a single record. */
export function mustBeRecordOf(kv: Uint8Array, main: number, sub: number): void {
  if (!parseKeyValue(kv, 0, kv.length)) throw damaged(main, sub, "it is no key-value pair");
  mustBeKvOf(main, sub);
}

export function damaged(main: number, sub: number, fault: string): DamagedRecordError {
  return new DamagedRecordError(main, sub, fault);
}

// Passes records of the database to a function that checks them. An error for a damaged record
// names its place in the file.

/** Where the records come from. */
export interface RecordSource {
  readonly path: string;
  readonly pageBytes: number;
}

/** Visits the records of the chunk, or a part of them. Throws a DatabaseError at a damaged one. */
export function visitChecked(
  chunk: RecordChunk,
  visit: VisitRecord,
  { path, pageBytes }: RecordSource,
  lo = 0,
  hi = chunk.count,
): void {
  try {
    chunk.visit(visit, lo, hi);
  } catch (error) {
    if (!(error instanceof DamagedRecordError)) throw error;
    const page = chunk.pageOf(error.main, error.sub, pageBytes);
    throw new DatabaseError(`${path}: ${describePage(page, pageBytes)}: ${error.message}`);
  }
}
