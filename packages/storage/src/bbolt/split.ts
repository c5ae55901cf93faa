/**
 * Where a run of elements is cut into nodes. The rule is bbolt's, so that the same history gives a
 * database of the same size as in upstream etcd, on which quotas depend. A node is cut if it is
 * larger than a page and has more than four elements: at the first element beyond `fill` of a page,
 * with at least two elements on each side. There are two differences: the checksums count toward a
 * node's size, and a large record gets its own node, so that its neighbours are not written and
 * read with it. That applies above four pages, and above one page if it costs no space.
 */

import { CHECKSUM_BYTES } from "./checksum.ts";
import type { ElementList } from "./element-list.ts";
import { ELEMENTS_MAX, PAGE_HEADER_BYTES } from "./page-layout.ts";

const ELEMENTS_EACH_SIDE = 2;
const LARGE_PAGES = 4;

/** `nodeBytes` is without the checksums. */
export type VisitNode = (lo: number, hi: number, nodeBytes: number) => void;

/** Visits in order the nodes `[lo, hi)` that the list is cut into. The list must not be empty. */
export function forEachNode(list: ElementList, pageBytes: number, fill: number, visit: VisitNode): void {
  if (!list.leaf || list.nodeBytes <= 2 * pageBytes) {
    splitRun(list, 0, list.count, list.nodeBytes, pageBytes, fill, visit);
    return;
  }
  let start = 0;
  let bytes = PAGE_HEADER_BYTES;
  for (let i = 0; i < list.count; i++) {
    const elementBytes = list.elementBytes(i);
    if (elementBytes > LARGE_PAGES * pageBytes || isFreeToIsolate(list, i, pageBytes)) {
      if (start < i) splitRun(list, start, i, bytes, pageBytes, fill, visit);
      visit(i, i + 1, PAGE_HEADER_BYTES + elementBytes);
      start = i + 1;
      bytes = PAGE_HEADER_BYTES;
    } else bytes += elementBytes;
  }
  if (start < list.count) splitRun(list, start, list.count, bytes, pageBytes, fill, visit);
}

/**
 * Among large neighbours, bbolt would put two records into a node. If each fills more than half of
 * its last page, two nodes take the same pages.
 */
function isFreeToIsolate(list: ElementList, index: number, pageBytes: number): boolean {
  const isLarge = (i: number) => i < 0 || i === list.count || list.elementBytes(i) > pageBytes;
  if (!isLarge(index) || !isLarge(index - 1) || !isLarge(index + 1)) return false;
  return (PAGE_HEADER_BYTES + list.elementBytes(index) + CHECKSUM_BYTES - 1) % pageBytes >= pageBytes / 2;
}

function splitRun(
  list: ElementList,
  lo: number,
  hi: number,
  nodeBytes: number,
  pageBytes: number,
  fill: number,
  visit: VisitNode,
): void {
  const room = pageBytes - CHECKSUM_BYTES;
  const threshold = Math.min(fill * pageBytes, room);
  const each = list.trailerBytesEach;
  let start = lo;
  let rest = nodeBytes;
  while (
    (rest + each * (hi - start) > room && hi - start > 2 * ELEMENTS_EACH_SIDE) ||
    hi - start > ELEMENTS_MAX
  ) {
    let bytes = PAGE_HEADER_BYTES;
    let i = start;
    for (; i < hi - ELEMENTS_EACH_SIDE && i - start < ELEMENTS_MAX; i++) {
      const elementBytes = list.elementBytes(i);
      if (i - start >= ELEMENTS_EACH_SIDE && bytes + elementBytes + each * (i + 1 - start) > threshold) break;
      bytes += elementBytes;
    }
    visit(start, i, bytes);
    start = i;
    rest -= bytes - PAGE_HEADER_BYTES;
  }
  visit(start, hi, rest);
}
