/**
 * Descriptors that belong to no single thread: listening sockets, and files passed between threads.
 *
 * When a worker ends, Node closes the descriptors that it opened through `node:fs`. Shared ones
 * would stay open and keep their port or lock. A worker and its descendants therefore record them
 * in a table, and the worker's owner closes what remains. Without a table nothing is recorded.
 */

import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { throughNativeGate } from "./real-native-gate.ts";
import { closeDescriptor, duplicate } from "./real-system-calls.ts";

const TABLE_KEY = "etcd-ts.shared-descriptors";
/** A slot is needed for each listening address, and for each WAL segment locked at the start. */
const TABLE_SLOTS = 16_384;
const FREE = -1;

export function createDescriptorTable(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(TABLE_SLOTS * Int32Array.BYTES_PER_ELEMENT)).fill(FREE);
}

/** Selects the table for this thread and for the threads that it starts. */
export function selectDescriptorTable(table: Int32Array): void {
  setEnvironmentData(TABLE_KEY, table);
}

/** Closes the remaining descriptors. All threads that used the table must have ended. */
export function closeDescriptorTable(table: Int32Array): void {
  for (const descriptor of table) if (descriptor !== FREE) closeDescriptor(descriptor);
}

/** Returns a duplicate that any thread can use, and close with {@link closeSharedDescriptor}. */
export function shareDescriptor(descriptor: number): number {
  return throughNativeGate(() => {
    const shared = duplicate(descriptor);
    const isRecorded = replaceSlot(FREE, shared);
    if (isRecorded) return shared;
    closeDescriptor(shared);
    throw Object.assign(new Error("too many shared descriptors"), { code: "EMFILE" });
  });
}

export function closeSharedDescriptor(descriptor: number): void {
  throughNativeGate(() => {
    // The record goes first: once closed, the number can name a file of the application.
    replaceSlot(descriptor, FREE);
    closeDescriptor(descriptor);
  });
}

function replaceSlot(from: number, to: number): boolean {
  const table = getEnvironmentData(TABLE_KEY) as Int32Array | undefined; // Only this module sets it.
  return table?.some((_, slot) => Atomics.compareExchange(table, slot, from, to) === from) ?? true;
}
