/**
 * Only a `DamageError` says that a backup is bad. Every other error, such as a full scratch
 * directory or a missing key, says nothing about it.
 */

/** A file was read completely, and is wrong; or a restore needs a file that does not exist. */
export class DamageError extends Error {}

/** The storage did not deliver what was asked for. */
export class StorageError extends Error {}
