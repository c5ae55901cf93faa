/** The DATA that a paused stream keeps. */

/** A buffer takes about 200 bytes besides its contents, and a frame can have one byte. */
const JOINED_BYTES_MAX = 2048;

/** Adds a copy of `bytes`, so that the pieces take little more memory than their length. */
export function appendCopy(pieces: Buffer[], bytes: Uint8Array): void {
  const last = pieces.at(-1);
  const joined = last !== undefined && last.length + bytes.length <= JOINED_BYTES_MAX ? last : undefined;
  const offset = joined?.length ?? 0;
  // A part of Node's pool would retain all of it.
  const copy = Buffer.allocUnsafeSlow(offset + bytes.length);
  joined?.copy(copy);
  copy.set(bytes, offset);
  pieces[joined === undefined ? pieces.length : pieces.length - 1] = copy;
}
