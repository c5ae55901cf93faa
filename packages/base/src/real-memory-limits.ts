/** Default limits of the memory for values and for clients, as shares of the available memory. */

import { totalmem } from "node:os";

const MEGABYTE = 1024 * 1024;
/**
 * Memory that is not available for values: it holds the program, database pages, data on its way to
 * the disk, keys, and garbage that is not collected yet.
 */
const MEMORY_BESIDES_BYTES = 384 * MEGABYTE;
const VALUE_BYTES_MIN = 32 * MEGABYTE;
/**
 * This equals the default quota, so a database within the quota stays in memory. Beyond it, the
 * kernel's cache of the file serves values without a second copy, and gives way to other processes.
 */
const VALUE_BYTES_MAX = 2048 * MEGABYTE;

/**
 * The limit in bytes for a value of `--values-in-memory-megabytes`, on a machine with this much
 * memory.
 */
export function valueBytesOf(megabytes: number, memoryBytes: number): number {
  if (megabytes > 0) return megabytes * MEGABYTE;
  return Math.max(
    Math.min(VALUE_BYTES_MIN, bufferBytesOf(memoryBytes)),
    Math.min(Math.floor((memoryBytes - MEMORY_BESIDES_BYTES) / 2), VALUE_BYTES_MAX),
  );
}

/** The memory of Node and its threads, before the member holds any data. */
const RUNTIME_BYTES = 112 * MEGABYTE;

/** The limit in bytes of each cache and write buffer: 2 MiB of 128 MiB, and 256 MiB at most. */
export function bufferBytesOf(memoryBytes: number): number {
  return Math.min(Math.max(Math.floor((memoryBytes - RUNTIME_BYTES) / 8), 2 * MEGABYTE), 256 * MEGABYTE);
}

/**
 * The limit in bytes of the applied entries that stay in memory. It has no upper bound: with enough
 * memory, `--snapshot-catchup-entries` alone decides, as upstream.
 */
export function logBytesOf(memoryBytes: number): number {
  return Math.max(bufferBytesOf(memoryBytes), Math.floor((memoryBytes - 1024 * MEGABYTE) / 4));
}

/**
 * Whether there is memory to read and write checkpoints of the index. Their thread takes 15 MB,
 * and without them a start only takes longer.
 */
export function hasMemoryForCheckpoints(memoryBytes: number): boolean {
  return memoryBytes >= 192 * MEGABYTE;
}

const CLIENT_SHARE = 1 / 8;
const CLIENT_BYTES_MIN = 64 * MEGABYTE;

/**
 * Incomplete requests, unread responses and open watches hold memory for as long as the client
 * chooses. By default, all connections together get at most this much.
 */
const CLIENT_BYTES_MAX = 1024 * MEGABYTE;

/** The limit in bytes for a value of `--client-memory-megabytes`. */
export function clientBytesOf(megabytes: number, memoryBytes: number): number {
  if (megabytes > 0) return megabytes * MEGABYTE;
  const share = Math.floor(memoryBytes * CLIENT_SHARE);
  const bytesMin = Math.min(CLIENT_BYTES_MIN, 4 * bufferBytesOf(memoryBytes));
  return Math.min(Math.max(share, bytesMin), CLIENT_BYTES_MAX);
}

/** The memory that this process can use: that of the machine, or the limit of its control group. */
export function memoryOfProcess(): number {
  // If there is no limit, this is 0 or an impossibly large number.
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(limit, totalmem()) : totalmem();
}
