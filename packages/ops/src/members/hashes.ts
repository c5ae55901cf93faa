/**
 * Decides whether members store the same data, for `doctor` and `member replace`. Equal hashes
 * prove that they do. Different hashes prove corruption only if nothing else explains them.
 */

import { ZERO } from "@etcd-ts/client/keyspace";
import { ERRORS, EtcdError } from "@etcd-ts/proto";
import { type Text, t } from "../text.ts";
import type { Metrics } from "./metrics.ts";
import { callTo, type Observer } from "./sample.ts";
import type { Contact } from "./survey.ts";

interface ComparedMember extends Contact {
  /** With the member's metrics, the observer needs no permission to count all keys. */
  readonly metrics?: Metrics | undefined;
}

interface Hash {
  readonly id: string;
  readonly revision: number;
  readonly compactRevision: number;
  readonly hash: number;
}

/** The hashes are in the order of the members. If `isTemporary`, a later comparison can succeed. */
export type HashComparison =
  | { readonly result: "equal" | "different"; readonly hashes: readonly Hash[] }
  | { readonly result: "unknown"; readonly reason: Text; readonly isTemporary: boolean };

/** A compaction in progress can make hashes differ, so a mismatch must occur in every attempt. */
const ATTEMPTS = 3;
const PAUSE_MS = 1000;

const OTHER_CLUSTER = t("the members differ in their cluster ID", "各成员的集群 ID 不同");
const OTHER_VERSION = t(
  "healthy members can have different hashes while they differ in their minor version",
  "次版本号不同时，健康成员的哈希值也可能不同",
);
const OTHER_COMPACTION = t("the members have compacted at different revisions", "各成员压缩到的修订版本不同");
const NO_KEYS = t(
  "healthy members can have different hashes while a compacted store has no keys",
  "压缩后的存储中没有键时，健康成员的哈希值也可能不同",
);

/**
 * Each member reads its whole database, for which it gets `hashMs` beyond the observer's timeout.
 * Rejects if a request fails.
 */
export async function compareHashes(
  observer: Observer,
  members: readonly ComparedMember[],
  hashMs: number,
): Promise<HashComparison> {
  for (let attempt = 1; ; attempt++) {
    const statuses = await Promise.all(
      members.map(({ endpoint }) => observer.raw.maintenance.status({}, callTo(observer, endpoint))),
    );
    if (!isUniform(statuses.map(({ header }) => header!.clusterId)))
      return { result: "unknown", reason: OTHER_CLUSTER, isTemporary: false };
    const revision = Math.min(...statuses.map(({ header }) => header!.revision));
    const hashes = await comparableHashes(observer, members, revision, hashMs);
    if (hashes === undefined) return { result: "unknown", reason: OTHER_COMPACTION, isTemporary: true };
    if (isUniform(hashes.map(({ hash }) => hash))) return { result: "equal", hashes };
    if (hashes[0]!.compactRevision > 0) {
      // One member that has lost all of its keys must not excuse the difference.
      const counts = await Promise.all(
        members.map((member) => keyCount(observer, member, hashes[0]!.revision)),
      );
      if (counts.every((count) => count === 0))
        return { result: "unknown", reason: NO_KEYS, isTemporary: true };
    }
    if (attempt === ATTEMPTS) {
      const isOneVersion = isUniform(statuses.map(({ version }) => version.split(".", 2).join(".")));
      return isOneVersion
        ? { result: "different", hashes }
        : { result: "unknown", reason: OTHER_VERSION, isTemporary: false };
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/** Returns hashes that cover the same revisions, or undefined if there are none at present. */
async function comparableHashes(
  observer: Observer,
  members: readonly Contact[],
  commonRevision: number,
  hashMs: number,
): Promise<Hash[] | undefined> {
  async function hashesAt(revision: number): Promise<Hash[] | undefined> {
    const hashes = await Promise.all(
      members.map(async ({ id, endpoint }) => {
        const call = callTo(observer, endpoint, hashMs);
        const { header, hash, compactRevision } = await observer.raw.maintenance.hashKv({ revision }, call);
        return { id, revision: revision || header!.revision, compactRevision, hash };
      }),
    );
    return isUniform(hashes.map((it) => `${it.compactRevision} to ${it.revision}`)) ? hashes : undefined;
  }
  const common = await hashesAt(commonRevision).catch((error) => {
    if (error instanceof EtcdError && error.row === ERRORS.compacted) return undefined;
    throw error;
  });
  // An idle or full cluster stays at the revision of its last compaction. etcd 3.5 rejects it.
  // Later versions respond with that compaction's hash, which a new or restarted member lacks.
  return common ?? (await hashesAt(0));
}

async function keyCount(
  observer: Observer,
  { endpoint, metrics }: ComparedMember,
  revision: number,
): Promise<number> {
  const reported = metrics?.get("etcd_debugging_mvcc_keys_total");
  if (reported !== undefined) return reported;
  const all = { key: ZERO, rangeEnd: ZERO, revision, countOnly: true, serializable: true };
  return (await observer.raw.kv.range(all, callTo(observer, endpoint))).count;
}

function isUniform(values: readonly unknown[]): boolean {
  return new Set(values).size === 1;
}
