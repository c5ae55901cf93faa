/**
 * Encodes elements into the bytes of a page, in bbolt's layout: elements, then keys and values in
 * order without gaps, then zeros, and our checksums. Elements whose bytes are contiguous in one
 * source are copied together.
 */

import { assert, setBytes } from "@etcd-ts/base";
import { CHECKSUM_BYTES, computeChecksum } from "./checksum.ts";
import type { ElementList } from "./element-list.ts";
import { ELEMENT_BYTES, FLAG_BRANCH, FLAG_LEAF, PAGE_HEADER_BYTES, writePageHeader } from "./page-layout.ts";

const SHORT_COPY_BYTES = 48;

/**
 * Writes the elements `[lo, hi)` of the list as the node of page `id` into `target[at, end)`, where
 * it must fit with its trailer. `view` is a DataView of the same bytes. `overflow` is the number of
 * pages after the first. Returns the checksum.
 */
export function encodeNode(
  list: ElementList,
  lo: number,
  hi: number,
  target: Uint8Array,
  view: DataView,
  at: number,
  end: number,
  id: number,
  overflow: number,
): number {
  writePageHeader(target, at, id, list.leaf ? FLAG_LEAF : FLAG_BRANCH, hi - lo, overflow);
  const dataEnd = writeElements(list, lo, hi, target, view, at + PAGE_HEADER_BYTES);
  const own = end - CHECKSUM_BYTES;
  const trailer = own - (hi - lo) * list.trailerBytesEach;
  assert(dataEnd <= trailer, "a node leaves room for its checksums");
  target.fill(0, dataEnd, trailer);
  for (let i = lo, slot = trailer; slot < own; i++, slot += CHECKSUM_BYTES)
    view.setUint32(slot, list.checksum[i]!, true);
  const checksum = computeChecksum(target, at, end);
  view.setUint32(own, checksum, true);
  return checksum;
}

/** Returns where the data ends. */
function writeElements(
  list: ElementList,
  lo: number,
  hi: number,
  target: Uint8Array,
  view: DataView,
  start: number,
): number {
  if (list.leaf) writeLeafElements(list, lo, hi, view, start);
  else writeBranchElements(list, lo, hi, view, start);
  return copyData(list, lo, hi, target, start + (hi - lo) * ELEMENT_BYTES);
}

function writeLeafElements(list: ElementList, lo: number, hi: number, view: DataView, start: number): void {
  const { keyBytes, valueBytes, flags } = list;
  let element = start;
  let data = start + (hi - lo) * ELEMENT_BYTES;
  for (let i = lo; i < hi; i++) {
    view.setUint32(element, flags[i]!, true);
    view.setUint32(element + 4, data - element, true);
    view.setUint32(element + 8, keyBytes[i]!, true);
    view.setUint32(element + 12, valueBytes[i]!, true);
    element += ELEMENT_BYTES;
    data += keyBytes[i]! + valueBytes[i]!;
  }
}

function writeBranchElements(list: ElementList, lo: number, hi: number, view: DataView, start: number): void {
  const { keyBytes, child } = list;
  let element = start;
  let data = start + (hi - lo) * ELEMENT_BYTES;
  for (let i = lo; i < hi; i++) {
    view.setUint32(element, data - element, true);
    view.setUint32(element + 4, keyBytes[i]!, true);
    view.setUint32(element + 8, child[i]! >>> 0, true);
    view.setUint32(element + 12, Math.floor(child[i]! / 2 ** 32), true);
    element += ELEMENT_BYTES;
    data += keyBytes[i]!;
  }
}

/** Copies keys and values of the elements. Returns where they end. */
function copyData(list: ElementList, lo: number, hi: number, target: Uint8Array, start: number): number {
  const { source, offset, keyBytes, valueBytes } = list;
  let at = start;
  for (let i = lo; i < hi; ) {
    const from = source[i]!;
    const runStart = offset[i]!;
    let runEnd = runStart;
    do {
      runEnd += keyBytes[i]! + valueBytes[i]!;
      i++;
    } while (i < hi && source[i] === from && offset[i] === runEnd);
    copyRun(list.sources[from]!, runStart, runEnd, target, at);
    at += runEnd - runStart;
  }
  return at;
}

function copyRun(bytes: Uint8Array, start: number, end: number, target: Uint8Array, at: number): void {
  if (end - start > SHORT_COPY_BYTES) {
    setBytes(target, bytes.subarray(start, end), at);
    return;
  }
  for (let i = start; i < end; i++) target[at + i - start] = bytes[i]!;
}

/** The image of a leaf without a page of its own, and without padding. */
export function encodeInlineLeaf(list: ElementList): Uint8Array {
  const image = new Uint8Array(list.nodeBytes);
  writePageHeader(image, 0, 0, FLAG_LEAF, list.count, 0);
  writeElements(list, 0, list.count, image, new DataView(image.buffer), PAGE_HEADER_BYTES);
  return image;
}
