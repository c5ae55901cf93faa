/**
 * Changes which keys are attached to leases, so that readers see a write whole or not at all,
 * although they run between its slices.
 *
 * A small write's changes wait for its end. That would be too long a turn for a large one, so it
 * changes copies as it goes, and readers keep the previous keys until it ends.
 */

import { assert, ClientIdMap } from "@etcd-ts/base";
import { AttachedKeys } from "./attached-keys.ts";
import type { Lease } from "./lease.ts";

interface Change {
  readonly lease: Lease;
  readonly key: string;
  readonly isAttached: boolean;
}

/** More than a txn of the default size makes, so that ordinary writes copy nothing. */
const DEFERRED_MAX = 256;

export class Attachments {
  private isWriting = false;
  private deferred: Change[] = [];
  /** The keys that leases had before the large write in progress. */
  private previous: ClientIdMap<{ readonly keys: AttachedKeys | undefined }> | undefined;

  /** The keys of the lease after the last complete write. Undefined if it has none. */
  keysOf(lease: Lease): AttachedKeys | undefined {
    return (this.previous?.get(lease.id) ?? lease).keys;
  }

  beginWrite(): void {
    assert(!this.isWriting, "writes come one at a time");
    this.isWriting = true;
  }

  /** Outside of a write, as at a start, the change is visible at once. */
  change(lease: Lease, key: string, isAttached: boolean): void {
    if (!this.isWriting) return applyChange({ lease, key, isAttached });
    this.deferred.push({ lease, key, isAttached });
    if (this.deferred.length <= DEFERRED_MAX) return;
    for (const change of this.deferred) this.keepPrevious(change.lease);
    this.applyDeferred();
  }

  endWrite(): void {
    if (this.deferred.length > 0) this.applyDeferred();
    this.previous = undefined;
    this.isWriting = false;
  }

  private keepPrevious(lease: Lease): void {
    this.previous ??= new ClientIdMap();
    if (this.previous.has(lease.id)) return;
    this.previous.set(lease.id, { keys: lease.keys });
    lease.keys = lease.keys?.copy();
  }

  private applyDeferred(): void {
    for (const change of this.deferred) applyChange(change);
    this.deferred = [];
  }
}

function applyChange({ lease, key, isAttached }: Change): void {
  if (isAttached) {
    lease.keys ??= new AttachedKeys();
    lease.keys.add(key);
    return;
  }
  lease.keys?.delete(key);
  if (lease.keys?.size === 0) lease.keys = undefined;
}
