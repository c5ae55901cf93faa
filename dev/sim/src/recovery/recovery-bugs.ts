/** Bugs that the simulator must catch. Each takes missing evidence for a proof, as we once did. */

import { type Archive, type Repair, UnmarkedError, type Uploader } from "@etcd-ts/recovery";

export const RECOVERY_BUGS = [
  /** A repair takes an unreadable index for a low one, a hole for the end, and any peer. */
  "unreadable-index-is-zero",
  /** A location that is not mounted counts as one without a backup. */
  "missing-location-is-empty",
  /** A member continues any timeline of its cluster ID that it has passed. */
  "cluster-id-is-proof",
  /** A member can use a consent again. */
  "consent-stays",
  /** A listing counts as complete. */
  "listing-is-complete",
] as const;

export type RecoveryBug = (typeof RECOVERY_BUGS)[number];

export function plantInRepair(bug: RecoveryBug | undefined, repair: Repair): void {
  if (bug !== "unreadable-index-is-zero") return;
  const { evidence } = repair;
  const databaseIndex = evidence.databaseIndex ?? evidence.snapshotIndex;
  Object.defineProperty(repair, "evidence", {
    value: { ...evidence, databaseIndex, hasBytesAfterEnd: false, otherVoters: [] },
  });
}

export function plantInArchive(bug: RecoveryBug | undefined, archive: Archive): void {
  const [catalogs, readRecord] = [archive.catalogs.bind(archive), archive.readRecord.bind(archive)];
  if (bug === "missing-location-is-empty")
    archive.catalogs = () =>
      catalogs().catch((error) => (error instanceof UnmarkedError ? [] : Promise.reject(error)));
  if (bug === "listing-is-complete") archive.catalogs = () => catalogs().then(() => archive.listCatalogs());
  if (bug === "consent-stays")
    archive.readRecord = async (path) => (path.includes("/restored-") ? undefined : readRecord(path));
}

export function plantInUploader(bug: RecoveryBug | undefined, uploader: Uploader): void {
  if (bug !== "cluster-id-is-proof") return;
  const real = Reflect.get(uploader, "fingerprintAt").bind(uploader);
  Reflect.set(uploader, "fingerprintAt", async (head: { fingerprint: string }) => {
    const own = await real(head);
    return own === "beyond" ? own : head.fingerprint;
  });
}
