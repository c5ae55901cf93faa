/**
 * The names of users or roles in the order of their bytes, kept sorted, because a client can
 * request long lists repeatedly.
 */

import { compareBytes, firstIndex } from "@etcd-ts/base";
import { losslessBytes } from "@etcd-ts/proto";

export class SortedNames {
  private names: string[] = [];
  /** Whether callers still read the list, so that the next change must copy it. */
  private isShared = false;

  /** The returned list never changes. */
  list(): readonly string[] {
    this.isShared = true;
    return this.names;
  }

  /** The name must be new. */
  add(name: string): void {
    this.own().splice(insertionIndex(this.names, name), 0, name);
  }

  /** The name must be in the list. */
  delete(name: string): void {
    this.own().splice(insertionIndex(this.names, name), 1);
  }

  private own(): string[] {
    if (this.isShared) this.names = [...this.names];
    this.isShared = false;
    return this.names;
  }
}

/** Position of the first name that is not before this one. */
export function insertionIndex(names: readonly string[], name: string): number {
  const bytes = losslessBytes(name);
  const isReached = (at: number) => compareBytes(losslessBytes(names[at]!), bytes) >= 0;
  // At a start, names are added in their order.
  if (names.length > 0 && !isReached(names.length - 1)) return names.length;
  return firstIndex(names.length, isReached);
}
