/**
 * The version of the database's layout (`formats.md`). It follows the cluster version; for
 * this server only the stored mark changes. It is raised at once. It is lowered only when the log
 * has a snapshot after the decision, because a member of the lower version must not find entries of
 * the higher one. The mark tells operators that such a member can take over.
 */

import { utf8Bytes, utf8String } from "@etcd-ts/base";
import type { Backend, OpenedDatabase } from "@etcd-ts/storage";
import type { MemberLogger } from "../log/member-logger.ts";
import { isAbove, isBelow } from "../membership/version-order.ts";
import type { LogSnapshots } from "./log-snapshots.ts";

const META_STORAGE_VERSION = utf8Bytes("storageVersion");
/** Upstream's name for the layout before versions were stored. */
const OLDEST_STORAGE_VERSION = "3.5.0";

export class StorageLayout {
  /** The version is like `3.7.0`, or empty if the database does not show its release. */
  version: string;
  /** The version to change to, and the index that a snapshot must reach first. */
  private lowering: { readonly clusterVersion: string; readonly index: number } | undefined;
  /** The append with the record of that snapshot, or a later append. */
  private append: number | undefined;

  constructor(
    version: string,
    private readonly backend: Backend,
    private readonly snapshots: LogSnapshots,
    private readonly memberLogger: MemberLogger,
  ) {
    this.version = version;
  }

  /** `index`: that of the entry that decided the version, or of a later one. */
  follow(clusterVersion: string | undefined, index: number): void {
    this.lowering = undefined;
    this.append = undefined;
    const wanted = storedVersionFor(clusterVersion);
    if (wanted === undefined || clusterVersion === undefined) return;
    if (!isBelow(wanted.reported, this.version)) return this.moveTo(clusterVersion);
    this.lowering = { clusterVersion, index };
    this.snapshots.force();
  }

  /**
   * Called when the record of a snapshot is on its way into the log: in the append with this number
   * at the latest.
   */
  onSnapshotRecorded(index: number, append: number): void {
    if (this.lowering === undefined) return;
    if (index >= this.lowering.index) this.append ??= append;
    else this.snapshots.force();
  }

  /** Must be called regularly. The log is durable up to `append`. */
  onTick(append: number): void {
    if (this.lowering === undefined || this.append === undefined || append < this.append) return;
    this.moveTo(this.lowering.clusterVersion);
    this.lowering = undefined;
  }

  private moveTo(clusterVersion: string): void {
    const wanted = storedVersionFor(clusterVersion);
    if (wanted === undefined || wanted.reported === this.version) return;
    this.memberLogger.storageVersionBehind(wanted.reported, this.version || OLDEST_STORAGE_VERSION);
    if (wanted.stored) this.backend.put("meta", META_STORAGE_VERSION, utf8Bytes(wanted.reported));
    else this.backend.delete("meta", META_STORAGE_VERSION);
    this.version = wanted.reported;
    this.memberLogger.storageVersionSet(wanted.reported);
  }
}

// The version of the database's layout (`formats.md`). It is stored, or it follows from
// records that only some releases write.

/** The last release that did not store its version. It was the first to store the term. */
const VERSION_WITHOUT_KEY = "3.5.0";

/** Returns an empty text for a database of 3.4 or older. */
export function storageVersionOf(opened: OpenedDatabase): string {
  const stored = opened.small.find(
    ({ bucket, key }) => bucket === "meta" && utf8String(key) === "storageVersion",
  );
  if (stored !== undefined) return utf8String(stored.value);
  return opened.term > 0 ? VERSION_WITHOUT_KEY : "";
}

/**
 * The layout for a cluster version, as it is stored. Undefined if the stored version must not
 * change. Releases that store no version have none.
 */
function storedVersionFor(
  clusterVersion: string | undefined,
): { readonly reported: string; readonly stored: boolean } | undefined {
  if (clusterVersion === undefined || isAbove(VERSION_WITHOUT_KEY, clusterVersion)) return undefined;
  return { reported: clusterVersion, stored: isAbove(clusterVersion, VERSION_WITHOUT_KEY) };
}
