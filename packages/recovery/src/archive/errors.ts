/**
 * Only a `DamageError` says that a backup is bad. Every other error, such as a full scratch
 * directory or a missing key, says nothing about it.
 */

/** A file was read completely, and is wrong; or a restore needs a file that does not exist. */
export class DamageError extends Error {
  /**
   * @param finding What is wrong with the files.
   * @param advice What can still be restored. The next snapshot changes that, so it is not recorded.
   */
  constructor(
    readonly finding: string,
    advice?: string,
  ) {
    super(advice === undefined ? finding : `${finding}; ${advice}`);
  }
}

/** Makes a damaged or forged record count as missing, and throws any other error. */
export function ignoreDamage(error: unknown): undefined {
  if (!(error instanceof DamageError)) throw error;
}

/** The storage did not deliver what was asked for. */
export class StorageError extends Error {}
